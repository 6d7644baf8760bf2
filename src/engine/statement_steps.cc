#include "engine/statement_steps.h"

#include <fmt/format.h>

#include <utility>

#include "base/withheld_errors.h"
#include "catalog/conflicts.h"
#include "engine/transaction_statements.h"

namespace kalamdb::engine {
namespace {

// execution.max_parameters and max_parameter_size_bytes
Status CheckParams(const ServerConfig& config, std::span<const Value> params,
                   sql::Dialect dialect) {
  const uint32_t max_count = config.execution.max_parameters;
  if (params.size() > max_count && RulesOf(dialect).restricts_parameters) {
    return {ErrorCode::kParameterBinding,
            fmt::format("Parameter count exceeded: maximum {} parameters allowed, got {}",
                        max_count, params.size())};
  }
  for (size_t i = 0; i < params.size(); ++i) {
    const Datum& d = params[i].datum();
    if (d.has_bytes() && d.s.size > config.execution.max_parameter_size_bytes) {
      return {
          ErrorCode::kParameterBinding,
          fmt::format("Parameter size exceeded: parameter at index {} is {} bytes (max {} bytes)",
                      i, d.s.size, config.execution.max_parameter_size_bytes)};
    }
  }
  return {};
}

// A short statement that reads one key, or no row at all, saves the snapshot.
void FixView(bool needs_snapshot, query::RunContext* context) {
  if (needs_snapshot || !context->must_be_short()) context->view = context->view.Fixed();
}

// A run without a snapshot may have read a row that was committed together with a change of its
// table. Its result, even an error, then does not count.
template <typename Plan>
Status CheckReadAsPlanned(const Plan& plan, const query::RunContext& context,
                          const storage::HotStore& store) {
  if (context.view.snapshot() != nullptr) return {};
  store.AwaitAnnouncement();
  return plan.stale() ? catalog::TableChanged() : Status();
}

Status CheckTableFits(const catalog::TableInfo& table, const query::RunContext& context) {
  if (!context.view.of_transaction()) return {};
  return context.catalog->CheckNamesMeantTheSame(table, *context.view.snapshot(), context.work);
}

// The error for a RETURNING that fails after the commit. Every other error means "not written".
Status WrittenWithoutAnswer(const Status& why, Role reader) {
  return {ErrorCode::kOutcomeUnknown,
          fmt::format("the rows were written, but RETURNING failed: {}", MessageFor(why, reader))};
}

}  // namespace

Status CheckTablesFit(const query::SelectPlan* plan, const query::RunContext& context) {
  Status status;
  if (plan == nullptr || !context.view.of_transaction()) return status;
  plan->ForEachTable([&](const catalog::TableInfo& table) {
    if (status.ok()) status = CheckTableFits(table, context);
  });
  return status;
}

StatementSteps::StatementSteps(const EngineDeps& deps, Session* session,
                               std::span<const Value> params, WorkMeter* work)
    : committed_(deps),
      session_(*session),
      params_(params),
      work_(work),
      sequences_(this->deps().sources, deps.sources.catalog, scope(), session->read_only(),
                 [this] { return ddl::CheckActor(this->deps(), scope()); }) {}

Status StatementSteps::Admit(const StatementTraits& traits) const {
  if (session_.read_only() && !traits.changes_nothing) {
    return InvalidOperation("a read-only transaction cannot change anything",
                            Reason::kReadOnlyTransaction);
  }
  if (work_->stop() != nullptr) KDB_RETURN_IF_ERROR(stop().Check());
  if (session_.transaction) KDB_RETURN_IF_ERROR(CheckTransaction(*session_.transaction, traits));
  if (!traits.takes_parameters) return {};
  return CheckParams(*committed_.config, params_, scope().dialect);
}

query::PlanOptions StatementSteps::Options() const {
  query::PlanOptions options;
  options.default_ns = scope().ns;
  options.params = expr::ParamShapes(params_);
  options.default_limit = committed_.config->limits.default_query_limit;
  options.max_limit = committed_.config->limits.max_query_limit;
  if (work_->bounded()) options.engine = query::EngineChoice::kRowOnly;
  options.work = work_;
  options.dialect = scope().dialect;
  options.declared_columns = !RulesOf(scope().dialect).star_has_system_columns;
  options.reader = scope().actor_role;
  return options;
}

Result<CachedStatement> StatementSteps::Plan(const sql::Statement& statement,
                                             const query::PlanOptions& options) const {
  const query::Sources& sources = deps().sources;
  query::AnalyticalEngine* const analytics = committed_.analytics;
  CachedStatement plan{.traits = TraitsOf(statement), .execute_as = statement.execute_as};
  if (const auto* select = std::get_if<sql::SelectPtr>(&statement.body)) {
    KDB_ASSIGN_OR_RETURN(plan.select, query::PlanSelect(**select, sources, analytics, options));
  } else if (const auto* insert = std::get_if<sql::Insert>(&statement.body)) {
    KDB_ASSIGN_OR_RETURN(plan.dml, query::PlanInsert(*insert, sources, analytics, options));
  } else if (const auto* update = std::get_if<sql::Update>(&statement.body)) {
    KDB_ASSIGN_OR_RETURN(plan.dml, query::PlanUpdate(*update, sources, analytics, options));
  } else if (const auto* del = std::get_if<sql::Delete>(&statement.body)) {
    KDB_ASSIGN_OR_RETURN(plan.dml, query::PlanDelete(*del, sources, analytics, options));
  } else {
    return InternalError("the statement has no plan");
  }
  return plan;
}

query::RunContext StatementSteps::Context() const {
  query::RunContext context;
  context.user = scope().user;
  context.role = scope().role;
  context.params = params_;
  context.now_micros = committed_.clock->WallMicros();
  context.work = work_;
  context.stop = work_->stop();
  context.sequences = &sequences_;
  context.taken_values = &session_.taken_values;
  context.max_write_bytes = committed_.config->execution.max_write_bytes;
  context.max_writes = MostWritesOf(committed_, scope());
  if (session_.transaction) {
    context.view = session_.transaction->work->view();
    context.references = session_.transaction->work->references();
    context.catalog = deps().sources.catalog;
  } else {
    context.view = storage::ReadView(committed_.sources.store);
  }
  return context;
}

Status StatementSteps::Read(const CachedStatement& plan, query::RunContext context,
                            StatementRows& rows) const {
  KDB_RETURN_IF_ERROR(CheckTablesFit(plan.select.get(), context));
  FixView(plan.select->needs_snapshot(), &context);
  rows.set_encoded_columns(plan.encoded_columns.get());
  Status status = plan.select->Run(context, rows, rows.truncated());
  KDB_RETURN_IF_ERROR(CheckReadAsPlanned(plan, context, *committed_.sources.store));
  return status;
}

Result<query::PreparedDml> StatementSteps::Prepare(const query::DmlPlan& plan,
                                                   query::RunContext context) const {
  const bool in_transaction = static_cast<bool>(session_.transaction);
  KDB_RETURN_IF_ERROR(CheckWriteTarget(scope(), *plan.table(), in_transaction));
  // A transaction decides mutations here, so that its next statement sees their result.
  context.decide_before_submit |= in_transaction;
  if (in_transaction) session_.transaction->work->NoteWritingStatement();
  // COMMIT checks the keys of inserted rows again.
  if (plan.reads_target()) KDB_RETURN_IF_ERROR(CheckTableFits(*plan.table(), context));
  KDB_RETURN_IF_ERROR(CheckTablesFit(plan.source(), context));
  const bool has_files = plan.table()->schema->has_files();
  FixView(plan.needs_snapshot() || has_files, &context);
  Result<query::PreparedDml> prepared = plan.Prepare(context);
  if (has_files && !in_transaction && prepared.ok() && !prepared->rows.empty())
    prepared->rows.front().computed_from = context.view;
  // The writer checks the table of rows that are submitted.
  if (!prepared.ok() || prepared->rows.empty()) {
    KDB_RETURN_IF_ERROR(CheckReadAsPlanned(plan, context, *committed_.sources.store));
  }
  return prepared;
}

shard::CommandOutcome StatementSteps::Stage(std::vector<shard::RowCommand> rows) const {
  OpenTransaction& t = *session_.transaction;
  shard::CommandOutcome outcome = t.work->Write(std::move(rows), work_);
  if (outcome.status.code() == ErrorCode::kLimit) {
    t.end = OpenTransaction::End::kKilled;
    outcome.status =
        InvalidOperation(fmt::format("transaction '{}' {} and was aborted "
                                     "(execution.max_write_bytes, max_transaction_buffer_bytes)",
                                     t.id, outcome.status.message()));
  }
  if (outcome.status.code() == ErrorCode::kUnavailable && t.lasting) {
    outcome.status = Status(ErrorCode::kUnavailable,
                            "the transactions that are open hold too much memory "
                            "(execution.memory_limit): commit them, "
                            "roll them back, or retry");
  }
  return outcome;
}

Result<StatementResult> StatementSteps::Finish(const query::PreparedDml& prepared,
                                               const shard::CommandOutcome& outcome,
                                               const query::RunContext& context,
                                               StatementRows& rows) const {
  if (!prepared.returning())
    return StatementResult(RowsChanged{prepared.kind, prepared.ChangedRows(outcome)});
  if (Status bad = prepared.EmitRows(context, outcome.rows, rows); !bad.ok()) {
    return session_.transaction || outcome.rows.empty()
               ? bad
               : WrittenWithoutAnswer(bad, session_.request.role);
  }
  return StatementResult(RowsGiven{});
}

Status CheckWriteTarget(const Scope& scope, const catalog::TableInfo& table, bool in_transaction) {
  if (in_transaction && table.kind == TableKind::kStream) {
    return InvalidOperation("stream tables are not supported inside explicit transactions",
                            Reason::kActiveTransaction);
  }
  // Files are kept under the table's id, which TRUNCATE changes.
  if (scope.upload_table != 0 && scope.upload_table != table.id) {
    return {ErrorCode::kConflict,
            fmt::format("{} was emptied or made anew during the upload; retry", table.qualified())};
  }
  if (!scope.impersonating() || table.kind != TableKind::kShared) return {};
  return InvalidOperation(
      fmt::format("EXECUTE AS USER is not allowed on SHARED tables (table '{}:{}'). AS USER "
                  "impersonation is only "
                  "supported for USER and STREAM tables.",
                  table.ns, table.name));
}

}  // namespace kalamdb::engine
