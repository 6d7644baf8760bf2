#include "live_answers/answer_runner.h"

#include <algorithm>

#include "base/snowflake.h"
#include "catalog/conflicts.h"
#include "query/kept_groups.h"
#include "shard/shard_map.h"

namespace kalamdb::live {

AnswerRunner::AnswerRunner(const AnswerDeps* deps, const Question* question)
    : deps_(*deps), question_(*question) {}

AnswerRunner::~AnswerRunner() = default;

query::AnalyticalEngine* AnswerRunner::analytics() const {
  return deps_.analytics ? deps_.analytics() : nullptr;
}

size_t AnswerRunner::memory_bytes() const {
  return query_->memory_bytes + (groups_ != nullptr ? groups_->memory_bytes() : 0) +
         (plan_ != nullptr ? plan_->memory_bytes() : 0);
}

Result<bool> AnswerRunner::Bind(const StopToken& stop) {
  if (query_ != nullptr && !query_->IsStale(*deps_.sources.catalog)) return false;
  query_ = nullptr;
  groups_ = nullptr;
  WorkMeter work(&stop);
  KDB_ASSIGN_OR_RETURN(query_, BindAnswer(deps_.sources, analytics(), question_, &work));
  plan_ = query_->plan;
  return true;
}

Result<AnswerRunner::Outcome> AnswerRunner::Run(const Committed& committed, const Answer* previous,
                                                const StopToken& stop) {
  WorkMeter work(&stop);
  query::RunContext context;
  // The user is empty when several accounts may share the answer.
  context.user = question_.user;
  context.role = question_.role;
  context.now_micros = deps_.clock->WallMicros();
  context.work = &work;
  context.stop = &stop;
  AnswerBuilder builder(query_, question_);
  const Status computed = Compute(committed, &context, &builder);
  // If a table was changed during the run, the run may have used old columns or old rights.
  if (computed.code() == ErrorCode::kRetry || query_->IsStale(*deps_.sources.catalog)) {
    query_ = nullptr;
    return catalog::TableChanged();
  }
  KDB_RETURN_IF_ERROR(computed);

  Outcome outcome;
  KDB_ASSIGN_OR_RETURN(outcome.expires_millis, NextExpiry(context));
  const std::shared_ptr<Answer> next = builder.Finish(previous);
  outcome.anew = previous == nullptr || previous->columns != next->columns;
  if (outcome.anew) {
    BeginAnswer(seq_, previous != nullptr ? previous->seq : 0, next.get());
  } else {
    outcome.differences = ContinueAnswer(*previous, seq_, next.get());
    if (outcome.differences.empty() && previous->query == query_) return outcome;
  }
  outcome.answer = next;
  return outcome;
}

Status AnswerRunner::Compute(const Committed& committed, query::RunContext* context,
                             AnswerBuilder* builder) {
  if (plan_ == nullptr) {
    Status kept = UpdateGroups(committed, context);
    if (kept.ok()) kept = groups_->Emit(*context, *builder);
    if (!kept.ok()) groups_ = nullptr;
    if (kept.code() != ErrorCode::kNeedsAnalytics) return kept;
    KDB_ASSIGN_OR_RETURN(
        plan_, query::PlanSelect(*query_->select, deps_.sources, analytics(), query_->options));
  }
  KDB_RETURN_IF_ERROR(TakeSnapshot(context));
  return RunPlan(*context, builder);
}

Status AnswerRunner::TakeSnapshot(query::RunContext* context) {
  context->view = storage::ReadView(deps_.sources.store).Fixed();
  seq_ = 0;
  for (const catalog::TablePtr& table : query_->tables) {
    KDB_ASSIGN_OR_RETURN(const int64_t boundary,
                         shard::SnapshotBoundary(*deps_.sources.store, *context->view.snapshot(),
                                                 *table, question_.user));
    seq_ = std::max(seq_, boundary);
  }
  return {};
}

Status AnswerRunner::UpdateGroups(const Committed& committed, query::RunContext* context) {
  if (groups_ != nullptr && !committed.lost && ApplyToGroups(committed, *context)) return {};
  groups_ = nullptr;
  KDB_RETURN_IF_ERROR(TakeSnapshot(context));
  auto groups = std::make_unique<query::KeptGroups>(deps_.sources, query_->grouping);
  KDB_RETURN_IF_ERROR(groups->Load(*context));
  groups_ = std::move(groups);
  return {};
}

bool AnswerRunner::ApplyToGroups(const Committed& committed, const query::RunContext& context) {
  // An exception leaves no groups behind that are half changed.
  std::unique_ptr<query::KeptGroups> groups = std::move(groups_);
  for (const shard::ChangeSetPtr& set : committed.sets) {
    if (set->table->id != query_->grouping->scan.table->id) continue;
    for (const shard::RowChange& change : set->changes) {
      if (change.seq <= seq_) continue;  // the snapshot included this change
      // After an error the table is read again, because the row that caused it may be gone by now.
      const Result<bool> applied = groups->Apply(change, context);
      if (!applied.ok() || !*applied) return false;
      seq_ = change.seq;
    }
  }
  groups_ = std::move(groups);
  return true;
}

Status AnswerRunner::RunPlan(query::RunContext context, AnswerBuilder* builder) {
  const auto run = [&](const query::SelectPlan& plan) {
    *builder = AnswerBuilder(query_, question_);
    bool truncated = false;
    return plan.Run(context, *builder, &truncated);
  };
  Status ran = run(*plan_);
  query::PlanOptions options = query_->options;
  for (query::EngineFallback fallback; fallback.TryNext(&ran, &options, &context);) {
    const Result<query::SelectPlanPtr> other =
        query::PlanSelect(*query_->select, deps_.sources, analytics(), options);
    ran = other.ok() ? run(**other) : other.status();
  }
  return ran;
}

Result<std::optional<int64_t>> AnswerRunner::NextExpiry(const query::RunContext& context) const {
  std::optional<int64_t> next;
  for (const catalog::TablePtr& table : query_->tables) {
    const std::optional<int64_t> ttl = table->options.ttl_millis();
    if (table->kind != TableKind::kStream || !ttl) continue;
    query::ScanSpec events;
    events.table = table;
    KDB_RETURN_IF_ERROR(
        query::Scan(deps_.sources, events, context,
                    [&](std::string_view, const query::StoredRow& oldest) -> Result<bool> {
                      next = std::min(next.value_or(INT64_MAX),
                                      SnowflakeMillis(oldest.view().insert_seq()) + *ttl);
                      return false;
                    }));
  }
  return next;
}

}  // namespace kalamdb::live
