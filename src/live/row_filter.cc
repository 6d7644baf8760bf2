#include "live/row_filter.h"

#include <algorithm>

#include "scan/row_rules.h"

namespace kalamdb::live {
namespace {

// Evaluates the subscriber's filter. Call it only for a row that MaySee allows: an error of the
// filter could tell the values of a hidden row.
Result<bool> Passes(const SubscriptionQuery& query, const query::StoredRow& row, Arena* arena,
                    WorkMeter* work) {
  if (query.filter == nullptr) return true;
  arena->Reset();
  expr::EvalFrame frame;
  frame.row = &row;
  frame.arena = arena;
  frame.work = work;
  const bool passes = expr::EvalPredicate(*query.filter, frame);
  if (!frame.error.ok()) return frame.error;
  return passes;
}

query::RunContext ContextOf(const Guard& guard, WorkMeter* work, storage::SnapshotPtr snapshot) {
  query::RunContext context;
  context.user = guard.user;
  context.role = guard.role;
  context.now_micros = guard.sources.clock->WallMicros();
  context.view = storage::ReadView(guard.sources.store, std::move(snapshot));
  if (!guard.looked_up.empty()) context.view = context.view.Fixed();
  context.work = work;
  return context;
}

}  // namespace

Result<expr::ExprPtr> NarrowingOf(const SubscriptionQuery& query, query::Effort effort,
                                  WorkMeter* work, storage::SnapshotPtr snapshot) {
  if (query.guard == nullptr) return query.filter;
  const query::RunContext context = ContextOf(*query.guard, work, std::move(snapshot));
  KDB_ASSIGN_OR_RETURN(expr::ExprPtr seen,
                       query::RowGate(query.guard->sources, *query.table, context)
                           .Narrowing(query::RowAction::kSelect, effort));
  const Result<expr::ExprPtr> both = expr::Both(query.filter, seen);
  return both.ok() ? *both : seen;  // a filter may be as deep as expressions get
}

Result<bool> MaySee(const SubscriptionQuery& query, const query::StoredRow& row, WorkMeter* work,
                    storage::SnapshotPtr snapshot) {
  if (query.guard == nullptr) return true;
  const Guard& guard = *query.guard;
  const query::RunContext context = ContextOf(guard, work, std::move(snapshot));
  Result<bool> seen =
      query::RowGate(guard.sources, *query.table, context).Sees(query::RowAction::kSelect, row);
  if (seen.code() != ErrorCode::kRetry) return seen;
  // Policies that were replaced cannot judge by later rows. The Rebinder will ask the subscriber to
  // reload, so the row may be left out.
  const Result<catalog::TablePtr> current = guard.sources.catalog->FindTableById(query.table->id);
  if (current.ok() && (*current)->policies_millis != query.table->policies_millis) return false;
  return seen;
}

Result<bool> PassesOwnFilter(const SubscriptionQuery& query, const query::StoredRow& row,
                             Arena* arena, WorkMeter* run) {
  if (query.filter == nullptr) return true;
  WorkMeter work(nullptr, kFilterUnits, ErrorCode::kLimit,
                 "the filter of the subscription takes too much work on one row");
  Result<bool> passes = Passes(query, row, arena, &work);
  if (run != nullptr && !run->Spend(work.spent())) return run->status();
  return passes;
}

Result<bool> PassesFilterInline(const SubscriptionQuery& query, const query::StoredRow& row,
                                uint64_t* shared, Arena* arena) {
  if (query.filter == nullptr && query.guard == nullptr) return true;
  WorkMeter work(nullptr, kInlineFilterUnits, ErrorCode::kNeedsWorker);
  Result<bool> seen = MaySee(query, row, &work);
  // A looked-up table was replaced at this moment. The change is read from storage instead.
  if (seen.code() == ErrorCode::kRetry) return Status(ErrorCode::kNeedsWorker, "");
  if (!seen.ok() || !*seen) return seen;
  if (shared == nullptr) return Passes(query, row, arena, &work);
  WorkMeter share(nullptr, std::clamp(*shared, kFreeFilterUnits, kInlineFilterUnits),
                  ErrorCode::kNeedsWorker);
  Result<bool> passes = Passes(query, row, arena, &share);
  if (share.spent() > kFreeFilterUnits) *shared -= std::min(*shared, share.spent());
  return passes;
}

}  // namespace kalamdb::live
