#include "engine/explain.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "admin/handmade_columns.h"
#include "engine/execute_as.h"
#include "engine/replanning.h"
#include "query/explanation.h"
#include "sql/parser.h"

namespace kalamdb::engine {

namespace {

using PlanParts = std::vector<query::Explanation::Part>;

class CountedRows final : public query::ResultSink {
 public:
  Status Begin(const std::vector<query::ResultColumn>&) override { return {}; }
  Status Row(std::span<const Datum>) override {
    ++count;
    return {};
  }
  uint64_t count = 0;
};

// Explaining evaluates some expressions, such as a LIMIT, and must not move a sequence by that.
class UnmovedSequences final : public expr::SequenceSource {
 public:
  explicit UnmovedSequences(const expr::SequenceSource* real) : real_(real) {}
  Result<int64_t> Next(const expr::EvalFrame&, std::string_view) const override {
    return Refusal();
  }
  Status Set(const expr::EvalFrame&, std::string_view, int64_t, bool) const override {
    return Refusal();
  }
  Result<std::string> OwnedBy(const expr::EvalFrame& frame, std::string_view table,
                              std::string_view column) const override {
    return real_->OwnedBy(frame, table, column);
  }

 private:
  static Status Refusal() {
    return InvalidOperation("this plan depends on a sequence, and EXPLAIN does not move one");
  }
  const expr::SequenceSource* const real_;
};

// Plans the statement for the engine of `options`, explains it, and runs it if that is wanted.
Result<PlanParts> ExplainPlan(const StatementSteps& steps, const sql::Statement& statement,
                              const query::RunContext& context, const query::PlanOptions& options,
                              bool analyze) {
  const EngineDeps& deps = steps.deps();
  KDB_ASSIGN_OR_RETURN(const CachedStatement plan, steps.Plan(statement, options));
  if (analyze) KDB_RETURN_IF_ERROR(CheckTablesFit(plan.select.get(), context));
  query::Explanation explanation(deps.sources, context, deps.row_counts, analyze);
  KDB_RETURN_IF_ERROR(plan.select ? plan.select->Explain(&explanation)
                                  : plan.dml->Explain(&explanation));
  if (analyze && !explanation.ran) {
    CountedRows rows;
    const int64_t begun = deps.clock->MonotonicMicros();
    KDB_RETURN_IF_ERROR(plan.select->Run(context, rows, nullptr));
    const auto took = static_cast<double>(deps.clock->MonotonicMicros() - begun);
    explanation.AddPart("metrics",
                        fmt::format("Rows answered: {}\nTime: {:.3f} ms", rows.count, took / 1000));
  }
  return explanation.Take();
}

Result<sql::Statement> ParseExplained(const EngineDeps& deps, const SqlRequest& request,
                                      std::span<const Value> params, std::string_view text) {
  // The EXPLAIN around it has claimed the memory for these tokens.
  return ParseAndTranslate(deps, request, text, {params, request.declared}, nullptr);
}

// How `statement` would run.
Result<PlanParts> PartsOf(const StatementSteps& steps, const sql::Statement& statement,
                          bool analyze) {
  if (analyze && !std::holds_alternative<sql::SelectPtr>(statement.body)) {
    return InvalidOperation(
        "EXPLAIN ANALYZE runs the statement, and is for SELECT only; EXPLAIN alone changes "
        "nothing");
  }
  query::RunContext context = steps.Context();
  const UnmovedSequences unmoved(context.sequences);
  if (!analyze) context.sequences = &unmoved;
  const storage::ReadView newest = context.view;
  query::PlanOptions options = steps.Options();
  for (Replanning replanning;;) {
    context.view = newest.Fixed();
    Result<PlanParts> parts = ExplainPlan(steps, statement, context, options, analyze);
    if (parts.ok()) return parts;
    Status failed = parts.status();
    if (!replanning.IsDue(&failed, &options, &context)) return failed;
  }
}

}  // namespace

Status Explain(const StatementSteps& steps, const sql::Explain& s, StatementRows& rows) {
  KDB_ASSIGN_OR_RETURN(
      const sql::Statement statement,
      ParseExplained(steps.deps(), steps.session().request, steps.params(), s.query));
  KDB_ASSIGN_OR_RETURN(const PlanParts parts, PartsOf(steps, statement, s.analyze));
  static constexpr admin::HandmadeColumn kColumns[] = {{"plan_type", TypeKind::kText},
                                                       {"plan", TypeKind::kText}};
  KDB_RETURN_IF_ERROR(rows.Begin(admin::HandmadeColumns(kColumns)));
  for (const query::Explanation::Part& part : parts) {
    const Datum cells[] = {Datum::Text(part.type), Datum::Text(part.text)};
    KDB_RETURN_IF_ERROR(rows.Row(cells));
  }
  return {};
}

std::string PlanOf(const EngineDeps& deps, const SqlRequest& request) {
  constexpr uint64_t kMostSeconds = 2;
  const Result<std::vector<std::string_view>> texts = sql::SplitBatch(request.sql);
  if (!texts.ok() || texts->size() != 1) return {};
  const Result<sql::Statement> statement =
      ParseExplained(deps, request, request.params, texts->front());
  if (!statement.ok()) return {};
  Session session(request);
  if (statement->execute_as) {
    const Result<std::string> target = TargetOf(*statement->execute_as, request.params);
    Result<Scope> scope =
        target.ok() ? ImpersonatedScopeAhead(deps, session.caller, *target) : target.status();
    if (!scope.ok()) return {};
    session.impersonated = std::make_unique<const Scope>(scope.Take());
  }
  StopToken stop;
  stop.LimitTime(deps.clock, kMostSeconds);
  stop.WatchServer(deps.stopping);
  WorkMeter work(&stop);
  const StatementSteps steps(deps, &session, request.params, &work);
  const Result<PlanParts> parts = PartsOf(steps, *statement, /*analyze=*/false);
  std::string plan;
  if (!parts.ok()) return plan;
  for (const query::Explanation::Part& part : *parts) {
    if (!plan.empty()) plan += '\n';
    plan += part.text;
  }
  return plan;
}

}  // namespace kalamdb::engine
