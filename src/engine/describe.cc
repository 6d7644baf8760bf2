#include "engine/describe.h"

#include <fmt/format.h>

#include "engine/statement_runner.h"
#include "engine/transaction_statements.h"
#include "query/parameter_types.h"
#include "sql/parameters.h"
#include "sql/parser.h"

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
  void Message(std::string_view, std::string_view) override {}
  void End(const Ending&) override {}
  void Fail(const Failure&, const Ending&) override {}
  [[nodiscard]] std::vector<query::ResultColumn>& columns() { return columns_; }

 private:
  std::vector<query::ResultColumn> columns_;
};

// A NULL of the kind in which a value of such a parameter comes.
Value ValueOfNobody(const DataType& type) {
  if (type.kind == TypeKind::kBoolean || type.kind == TypeKind::kBytes) {
    return Value(Datum::Null(type.kind));
  }
  if (IsInteger(type.kind)) return Value(Datum::Null(TypeKind::kBigInt));
  if (IsFloating(type.kind)) return Value(Datum::Null(TypeKind::kDouble));
  return Value(Datum::Null(TypeKind::kText));
}

// Of a SELECT and of all that shows something.
Result<std::vector<query::ResultColumn>> ColumnsOf(StatementRunner* runner,
                                                   const sql::Statement& statement, Scope scope,
                                                   std::span<const Value> params,
                                                   const StopToken& stop) {
  ColumnsOnly taken;
  StatementRows rows(&taken, scope.role);
  bool truncated = false;
  const Result<StatementResult> result =
      runner->Run(statement, &scope, params, rows, &truncated, stop);
  if (!result.ok() && taken.columns().empty()) return result.status();
  return std::move(taken.columns());
}

}  // namespace

Result<Description> DescribeStatement(const EngineDeps& deps, Session* session,
                                      const sql::Statement& written, const Scope& scope,
                                      const std::vector<DataType>& declared,
                                      const StopToken& stop) {
  Description described;
  sql::Statement other;
  StatementRunner runner(deps, session);
  described.parameters = query::ParameterTypes(written, runner.sources(), scope.ns, declared,
                                               static_cast<size_t>(written.max_param));
  std::vector<Value> params;
  bool lists = false;
  for (const DataType& type : described.parameters) {
    params.push_back(ValueOfNobody(type));
    lists = lists || type.kind == TypeKind::kList;
  }
  if (lists) {
    // The engine has no arrays as parameters; whoever does writes them into the text.
    const std::string text =
        sql::ReplaceParameters(written.text, [&](size_t i) -> std::optional<std::string> {
          if (described.parameters[i].kind != TypeKind::kList) return std::nullopt;
          return fmt::format("CAST(NULL AS {}[])", SqlTypeName(described.parameters[i].element()));
        });
    KDB_ASSIGN_OR_RETURN(other, sql::ParseStatement(text, scope.role));
  }
  const sql::Statement& statement = lists ? other : written;
  const sql::StatementVariant& body = statement.body;
  if (std::holds_alternative<sql::SelectPtr>(body)) {
    // Its own copy, of which no row is asked for.
    KDB_ASSIGN_OR_RETURN(sql::Statement brief, sql::ParseStatement(statement.text, scope.role));
    auto* select = std::get_if<sql::SelectPtr>(&brief.body);
    if (select == nullptr) return InternalError("a SELECT is no SELECT any more");
    (*select)->limit = std::make_unique<sql::Expr>();
    (*select)->limit->value = Datum::BigInt(0);
    (*select)->offset = nullptr;
    (*select)->with_ties = false;
    KDB_ASSIGN_OR_RETURN(described.columns, ColumnsOf(&runner, brief, scope, params, stop));
  } else if (std::holds_alternative<sql::Insert>(body) ||
             std::holds_alternative<sql::Update>(body) ||
             std::holds_alternative<sql::Delete>(body)) {
    WorkMeter work(&stop);
    KDB_ASSIGN_OR_RETURN(const query::DmlPlanPtr plan,
                         runner.PlanDml(statement, runner.OptionsFor(scope, params, &work)));
    described.columns = plan->columns();
  } else if (const auto* explain = std::get_if<sql::Explain>(&body)) {
    sql::Statement brief;
    brief.body = sql::Explain{false, explain->query};
    brief.text = statement.text;
    KDB_ASSIGN_OR_RETURN(described.columns, ColumnsOf(&runner, brief, scope, params, stop));
  } else if (OnlyShows(statement)) {
    KDB_ASSIGN_OR_RETURN(described.columns, ColumnsOf(&runner, statement, scope, params, stop));
  }
  return described;
}

}  // namespace kalamdb::engine
