#include "engine/describe.h"

#include "admin/cluster_statements.h"
#include "admin/show_statements.h"
#include "admin/storage_definitions.h"
#include "admin/topic_statements.h"
#include "binder/parameter_types.h"
#include "engine/statement_runner.h"
#include "engine/statement_traits.h"
#include "sql/build.h"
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
  void Message(const ddl::Report&, std::string_view) override {}
  void End(const Ending&) override {}
  void Fail(const Failure&, const Ending&) override {}
  [[nodiscard]] std::vector<query::ResultColumn>& columns() { return columns_; }

 private:
  std::vector<query::ResultColumn> columns_;
};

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

Value NullParameter(const DataType& type) {
  if (type.kind == TypeKind::kBoolean || type.kind == TypeKind::kBytes) {
    return Value(Datum::Null(type.kind));
  }
  if (IsInteger(type.kind)) return Value(Datum::Null(TypeKind::kBigInt));
  if (IsFloating(type.kind)) return Value(Datum::Null(TypeKind::kDouble));
  return Value(Datum::Null(TypeKind::kText));
}

Result<Description> DescribeStatement(const EngineDeps& deps, Session* session,
                                      const sql::Statement& written, const Scope& scope,
                                      const SqlRequest& request, const StopToken& stop) {
  Description described;
  StatementRunner runner(deps, session);
  described.parameters =
      query::ParameterTypes(written, runner.sources(), scope.ns, request.declared,
                            static_cast<size_t>(written.max_param));
  std::vector<Value> params;
  for (const DataType& type : described.parameters) params.push_back(NullParameter(type));
  // A copy, translated as it will be when its parameters have these types.
  KDB_ASSIGN_OR_RETURN(sql::Statement statement,
                       sql::ParseStatement(written.text, request.role, request.dialect));
  if (request.translator != nullptr) {
    KDB_RETURN_IF_ERROR(
        request.translator->Translate({params, described.parameters}, &statement).status());
  }
  sql::StatementVariant& body = statement.body;
  if (auto* select = std::get_if<sql::SelectPtr>(&body)) {
    (*select)->limit = sql::BuildLiteral(Datum::BigInt(0));
    (*select)->offset = nullptr;
    (*select)->with_ties = false;
    KDB_ASSIGN_OR_RETURN(described.columns, ColumnsOf(&runner, statement, scope, params, stop));
  } else if (std::holds_alternative<sql::Insert>(body) ||
             std::holds_alternative<sql::Update>(body) ||
             std::holds_alternative<sql::Delete>(body)) {
    WorkMeter work(&stop);
    KDB_ASSIGN_OR_RETURN(const query::DmlPlanPtr plan,
                         runner.PlanDml(statement, runner.OptionsFor(scope, params, &work)));
    described.columns = AnnouncedColumns(plan->columns(), scope.role);
  } else if (const auto* explain = std::get_if<sql::Explain>(&body)) {
    sql::Statement brief;
    brief.body = sql::Explain{false, explain->query};
    brief.text = statement.text;
    KDB_ASSIGN_OR_RETURN(described.columns, ColumnsOf(&runner, brief, scope, params, stop));
  } else if (std::holds_alternative<sql::Consume>(body)) {
    described.columns = admin::ConsumeColumns();
  } else if (std::holds_alternative<sql::Ack>(body)) {
    described.columns = admin::AckColumns();
  } else if (std::holds_alternative<sql::CheckStorage>(body)) {
    described.columns = admin::StorageCheckColumns();
  } else if (std::holds_alternative<sql::ClusterChange>(body)) {
    described.columns = admin::ClusterChangeColumns();
  } else if (std::holds_alternative<sql::SubscribeTo>(body)) {
    described.columns = admin::SubscribeColumns();
  } else if (TraitsOf(statement).only_shows) {
    KDB_ASSIGN_OR_RETURN(described.columns, ColumnsOf(&runner, statement, scope, params, stop));
  }
  return described;
}

}  // namespace kalamdb::engine
