#include "engine/describe.h"

#include "binder/parameter_types.h"
#include "engine/statement_actions.h"
#include "engine/statement_runner.h"
#include "sql/build.h"

namespace kalamdb::engine {

namespace {

// Takes the columns of a result, and ends its run with the first row.
class ColumnsOnly final : public Answer {
 public:
  void Start(Pace, StopToken*) override {}
  Status Begin(const std::vector<query::ResultColumn>& columns) override {
    columns_ = columns;
    return {};
  }
  Status Row(std::span<const Datum>) override { return {ErrorCode::kUnavailable, ""}; }
  void EndRows(std::string_view, bool) override {}
  void Changed(query::DmlKind, uint64_t, std::string_view) override {}
  void Message(const query::Report&, std::string_view) override {}
  void End(const Ending&) override {}
  void Fail(const Failure&, const Ending&) override {}
  [[nodiscard]] std::vector<query::ResultColumn>& columns() { return columns_; }

 private:
  std::vector<query::ResultColumn> columns_;
};

// Begins `rows` as the statement would. It first rewrites the statement so that no row is read or
// changed.
Status BeginRowsOf(const StatementSteps& steps, sql::Statement statement, StatementRows& rows) {
  if (auto* select = std::get_if<sql::SelectPtr>(&statement.body)) {
    // DuckDB knows the types only when it runs.
    (*select)->limit = sql::BuildLiteral(Datum::BigInt(0));
    (*select)->offset = nullptr;
    (*select)->with_ties = false;
    Findings findings;
    return RunStatement(steps, statement, &findings, rows).status();
  }
  if (TraitsOf(statement).has_plan()) {
    KDB_ASSIGN_OR_RETURN(const CachedStatement plan, steps.Plan(statement, steps.Options()));
    return rows.Begin(plan.dml->columns());
  }
  if (auto* explain = std::get_if<sql::Explain>(&statement.body)) explain->analyze = false;
  return DescribeAction(steps, statement, rows);
}

Result<std::vector<DataType>> ParametersOf(const StatementSteps& steps,
                                           const sql::Statement& statement) {
  const SqlRequest& request = steps.session().request;
  if (const auto* explain = std::get_if<sql::Explain>(&statement.body)) {
    KDB_ASSIGN_OR_RETURN(sql::Statement explained,
                         ParseAndTranslate(steps.deps(), request, explain->query,
                                           {steps.params(), request.declared}, /*memory=*/nullptr));
    explained.execute_as = statement.execute_as;
    return ParametersOf(steps, explained);
  }
  std::vector<DataType> known = request.declared;
  // A user id is a text wherever else the statement uses it: as a number, 007 would become user 7.
  if (statement.execute_as && statement.execute_as->parameter != 0) {
    const auto place = static_cast<size_t>(statement.execute_as->parameter) - 1;
    known.resize(std::max(known.size(), place + 1));
    if (known[place].kind == TypeKind::kNull) known[place] = DataType::Of(TypeKind::kText);
  }
  return query::ParameterTypes(statement, steps.deps().sources, steps.scope().ns,
                               steps.scope().role, std::move(known),
                               static_cast<size_t>(statement.max_param));
}

}  // namespace

Result<Description> DescribeStatement(const StatementSteps& steps, const sql::Statement& written) {
  const SqlRequest& request = steps.session().request;
  Description described;
  KDB_ASSIGN_OR_RETURN(described.parameters, ParametersOf(steps, written));
  if (request.purpose == SqlRequest::Purpose::kParameters) return described;
  std::vector<Value> params;
  for (const DataType& type : described.parameters) params.push_back(NullParameter(type));
  // A copy, translated as it will be when its parameters have these types.
  KDB_ASSIGN_OR_RETURN(sql::Statement statement,
                       ParseAndTranslate(steps.deps(), request, written.text,
                                         {params, described.parameters}, /*memory=*/nullptr));
  WorkMeter work(&steps.stop());
  const StatementSteps with_nulls(steps.deps(), &steps.session(), params, &work);
  ColumnsOnly taken;
  StatementRows rows(&taken, steps.scope().role);
  const Status status = BeginRowsOf(with_nulls, std::move(statement), rows);
  if (!status.ok() && taken.columns().empty()) return status;
  described.columns = std::move(taken.columns());
  return described;
}

}  // namespace kalamdb::engine
