#include "engine/explain.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "admin/handmade_columns.h"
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

// Plans a SELECT for the engine of `options`, explains it, and runs it if that is wanted.
Result<PlanParts> ExplainSelect(const EngineDeps& deps, const sql::Select& select,
                                const query::RunContext& context, const query::PlanOptions& options,
                                bool analyze) {
  KDB_ASSIGN_OR_RETURN(const query::SelectPlanPtr plan,
                       query::PlanSelect(select, deps.sources, deps.analytics, options));
  query::Explanation explanation(deps.sources, context, deps.row_counts, analyze);
  KDB_RETURN_IF_ERROR(plan->Explain(&explanation));
  if (analyze && !explanation.ran) {
    CountedRows rows;
    const int64_t begun = deps.clock->MonotonicMicros();
    KDB_RETURN_IF_ERROR(plan->Run(context, rows, nullptr));
    const auto took = static_cast<double>(deps.clock->MonotonicMicros() - begun);
    explanation.AddPart("metrics",
                        fmt::format("Rows answered: {}\nTime: {:.3f} ms", rows.count, took / 1000));
  }
  return explanation.Take();
}

Result<PlanParts> ExplainWrite(const EngineDeps& deps, const StatementRunner& runner,
                               const sql::Statement& statement, const query::RunContext& context,
                               const query::PlanOptions& options) {
  KDB_ASSIGN_OR_RETURN(const query::DmlPlanPtr plan, runner.PlanDml(statement, options));
  query::Explanation explanation(deps.sources, context, deps.row_counts, false);
  KDB_RETURN_IF_ERROR(plan->Explain(&explanation));
  return explanation.Take();
}

// How `text` would run as `scope`.
Result<PlanParts> PartsOf(const EngineDeps& deps, const StatementRunner& runner, const Scope& scope,
                          std::string_view text, std::span<const Value> params,
                          const StopToken& stop, bool analyze) {
  KDB_ASSIGN_OR_RETURN(sql::Statement statement,
                       sql::ParseStatement(text, scope.role, scope.dialect));
  if (const Session& session = runner.session(); session.translator != nullptr) {
    KDB_RETURN_IF_ERROR(
        session.translator->Translate({params, session.declared}, &statement).status());
  }
  const auto* select = std::get_if<sql::SelectPtr>(&statement.body);
  if (select == nullptr && analyze) {
    return InvalidOperation(
        "EXPLAIN ANALYZE runs the statement, and is for SELECT only; EXPLAIN alone changes "
        "nothing");
  }
  WorkMeter work(&stop);
  query::RunContext context = runner.ContextFor(scope, params, &work);
  context.stop = &stop;
  const query::Sequences sequences = runner.SequencesFor(scope);
  context.sequences = &sequences;
  context.view = context.view.Fixed();
  query::PlanOptions options = runner.OptionsFor(scope, params, &work);

  Result<PlanParts> parts = select != nullptr
                                ? ExplainSelect(deps, **select, context, options, analyze)
                                : ExplainWrite(deps, runner, statement, context, options);
  // The sort outgrew the row engine, as it does when the statement itself runs.
  if (select != nullptr && query::FallBackToAnalytics(parts.code(), &options)) {
    parts = ExplainSelect(deps, **select, context, options, analyze);
  }
  return parts;
}

}  // namespace

Status Explain(const EngineDeps& deps, const StatementRunner& runner, const Scope& scope,
               const sql::Explain& s, std::span<const Value> params, const StopToken& stop,
               StatementRows& rows) {
  KDB_ASSIGN_OR_RETURN(const PlanParts parts,
                       PartsOf(deps, runner, scope, s.query, params, stop, s.analyze));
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
  Session session = SessionOf(request);
  const StatementRunner runner(deps, &session);
  StopToken stop;
  stop.LimitTime(deps.clock, kMostSeconds);
  stop.WatchServer(deps.stopping);
  const Result<PlanParts> parts =
      PartsOf(deps, runner, session.caller, texts->front(), request.params, stop, false);
  std::string plan;
  if (!parts.ok()) return plan;
  for (const query::Explanation::Part& part : *parts) {
    if (!plan.empty()) plan += '\n';
    plan += part.text;
  }
  return plan;
}

}  // namespace kalamdb::engine
