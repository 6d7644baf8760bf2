#include "engine/statement_runner.h"

#include <fmt/format.h>

#include "admin/cluster_statements.h"
#include "admin/show_statements.h"
#include "admin/storage_definitions.h"
#include "admin/storage_statements.h"
#include "admin/topic_statements.h"
#include "admin/user_statements.h"
#include "binder/sequences.h"
#include "ddl/index_statements.h"
#include "ddl/reference_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/sequence_statements.h"
#include "ddl/table_statements.h"
#include "ddl/type_statements.h"
#include "ddl/view_statements.h"
#include "engine/dml_steps.h"
#include "engine/explain.h"
#include "engine/statement_traits.h"
#include "engine/transaction_statements.h"
#include "scan/scan.h"
#include "sql/names.h"

namespace kalamdb::engine {

namespace {

// How often a statement selects its rows again because others changed them first.
constexpr int kMaxAttempts = 32;

template <typename... Ts>
struct Overloaded : Ts... {
  using Ts::operator()...;
};
template <typename... Ts>
Overloaded(Ts...) -> Overloaded<Ts...>;

Result<StatementResult> Message(Result<Report> report) {
  KDB_RETURN_IF_ERROR(report.status());
  StatementResult r;
  r.kind = StatementResult::Kind::kMessage;
  r.report = report.Take();
  return r;
}

Result<StatementResult> Rows(Status status, const StatementRows& rows) {
  KDB_RETURN_IF_ERROR(status);
  StatementResult r;
  r.kind = StatementResult::Kind::kRows;
  r.count = rows.rows();
  return r;
}

Status AdminOnly(const Scope& scope, std::string_view what) {
  if (IsAdmin(scope.role)) return {};
  return Unauthorized(fmt::format("{} requires DBA or System role", what));
}

}  // namespace

void StatementRunner::BeginWith(const Call& call) {
  // Another request may have changed the transaction's tables while this one waited.
  if (call.planned != nullptr && &deps() == &deps_) {
    select_ = call.planned->select;
    dml_ = call.planned->dml;
  }
  if (call.needs_analytics) engine_ = query::EngineChoice::kAnalyticsOnly;
  decide_before_submit_ = call.decide_before_submit;
}

const EngineDeps& StatementRunner::deps() const {
  const TransactionLease& t = session_.transaction;
  return t && t->ddl != nullptr ? t->ddl->deps : deps_;
}

query::PlanOptions StatementRunner::OptionsFor(const Scope& scope, std::span<const Value> params,
                                               WorkMeter* work) const {
  query::PlanOptions options;
  options.default_ns = scope.ns;
  options.params = params;
  options.default_limit = deps_.config->limits.default_query_limit;
  options.max_limit = deps_.config->limits.max_query_limit;
  options.work = work;
  options.dialect = scope.dialect;
  options.declared_columns = scope.dialect == sql::Dialect::kPostgres;
  options.reader = scope.actor_role;
  return options;
}

query::RunContext StatementRunner::ContextFor(const Scope& scope, std::span<const Value> params,
                                              WorkMeter* work) const {
  query::RunContext context;
  context.user = scope.user;
  context.role = scope.role;
  context.params = params;
  context.now_micros = deps_.clock->WallMicros();
  context.work = work;
  context.max_write_bytes = deps_.config->execution.max_write_bytes;
  context.max_writes = MostWritesOf(deps_, scope);
  if (session_.transaction) {
    context.view = session_.transaction->work->view();
    context.catalog = sources().catalog;
  } else {
    context.view = storage::ReadView(deps_.sources.store);
  }
  return context;
}

Result<query::DmlPlanPtr> StatementRunner::PlanDml(const sql::Statement& statement,
                                                   const query::PlanOptions& options) const {
  Result<query::DmlPlanPtr> plan = InternalError("not a DML statement");
  if (const auto* insert = std::get_if<sql::Insert>(&statement.body)) {
    plan = query::PlanInsert(*insert, deps().sources, deps_.analytics, options);
  } else if (const auto* update = std::get_if<sql::Update>(&statement.body)) {
    plan = query::PlanUpdate(*update, deps().sources, deps_.analytics, options);
  } else if (const auto* del = std::get_if<sql::Delete>(&statement.body)) {
    plan = query::PlanDelete(*del, deps().sources, deps_.analytics, options);
  }
  return plan;
}

Result<StatementResult> StatementRunner::RunSelect(const sql::Select& select, const Scope& scope,
                                                   std::span<const Value> params,
                                                   StatementRows& rows, bool* truncated,
                                                   const StopToken& stop) {
  WorkMeter unbounded(&stop);
  WorkMeter* const work = budget_ != nullptr ? budget_ : &unbounded;
  query::RunContext context = ContextFor(scope, params, work);
  context.stop = &stop;
  const query::Sequences sequences = SequencesFor(scope);
  context.sequences = &sequences;
  const storage::ReadView newest = context.view;
  query::PlanOptions options = OptionsFor(scope, params, work);
  options.engine = engine_;
  for (int attempt = 0;; ++attempt) {
    if (select_ == nullptr) {
      KDB_ASSIGN_OR_RETURN(select_,
                           query::PlanSelect(select, deps().sources, deps_.analytics, options));
    }
    context.view = newest.Fixed();
    Status status = select_->Run(context, rows, truncated);
    // A table changed between planning and running. Nothing was sent yet, or there is no second
    // try.
    if (status.code() == ErrorCode::kRetry && !rows.begun() && attempt < kMaxAttempts) {
      select_ = nullptr;
      continue;
    }
    // A sort outgrew the row engine: the analytical one spills to disk.
    if (!rows.begun() && query::FallBackToAnalytics(status.code(), &options)) {
      select_ = nullptr;
      continue;
    }
    // DuckDB sorts segments to give their rows in the order of keys, which needs more memory than a
    // small limit has. The row engine is slower, and needs none for that.
    if (!rows.begun() && status.reason() == Reason::kQueryMemory) {
      options.engine = query::EngineChoice::kRowOnly;
      context.walks_segments = true;
      const auto plan = query::PlanSelect(select, deps().sources, deps_.analytics, options);
      Status walked = plan.ok() ? (*plan)->Run(context, rows, truncated) : plan.status();
      if (rows.begun()) status = std::move(walked);
    }
    return Rows(std::move(status), rows);
  }
}

shard::CommandOutcome StatementRunner::Write(std::vector<shard::RowCommand> rows, WorkMeter* work) {
  if (session_.transaction) {
    OpenTransaction& t = *session_.transaction;
    shard::CommandOutcome outcome = t.work->Write(std::move(rows), work);
    if (outcome.status.code() == ErrorCode::kLimit) {
      t.end = OpenTransaction::End::kKilled;
      outcome.status = InvalidOperation(
          fmt::format("transaction '{}' {} and was aborted", t.id, outcome.status.message()));
    }
    if (outcome.status.code() == ErrorCode::kUnavailable && t.lasting) {
      outcome.status = Status(ErrorCode::kUnavailable,
                              "the transactions that are open hold too much memory "
                              "(execution.memory_limit): commit them, "
                              "roll them back, or retry");
    }
    return outcome;
  }
  shard::Command command;
  command.rows = std::move(rows);
  const WorkerPool::Pause pause(kPausedByCommits);
  shard::CommandOutcome outcome = deps_.executor->Execute(std::move(command));
  session_.took_effect = session_.took_effect || outcome.status.ok();
  return outcome;
}

Result<StatementResult> StatementRunner::RunDml(const sql::Statement& statement, const Scope& scope,
                                                std::span<const Value> params, StatementRows& rows,
                                                const StopToken& stop) {
  WorkMeter unbounded(&stop);
  WorkMeter* const work = budget_ != nullptr ? budget_ : &unbounded;
  query::RunContext context = ContextFor(scope, params, work);
  context.stop = &stop;
  const query::Sequences sequences(sources(), scope.ns);
  context.sequences = &sequences;
  context.decide_before_submit = decide_before_submit_;
  query::PlanOptions options = OptionsFor(scope, params, work);
  options.engine = engine_;
  Status last;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    if (dml_ == nullptr || dml_->stale()) {
      KDB_ASSIGN_OR_RETURN(dml_, PlanDml(statement, options));
    }
    context.sent_back = attempt > 0;
    Result<query::PreparedDml> prepared = PrepareDml(*dml_, scope, session_, context);
    if (prepared.code() == ErrorCode::kRetry) {
      last = prepared.status();
      dml_ = nullptr;  // its SELECT may be the one that no longer fits
      continue;
    }
    // The SELECT of an INSERT ... SELECT outgrew the row engine.
    if (query::FallBackToAnalytics(prepared.code(), &options)) {
      dml_ = nullptr;
      continue;
    }
    KDB_RETURN_IF_ERROR(prepared.status());
    shard::CommandOutcome outcome;
    if (!prepared->rows.empty()) {
      if (budget_ == nullptr) KDB_RETURN_IF_ERROR(ddl::CheckActor(deps_, scope));
      KDB_RETURN_IF_ERROR(stop.Check());  // the last chance: from here on it is done and answered
      outcome = Write(std::move(prepared->rows), work);
      if (outcome.status.code() == ErrorCode::kRetry) {
        WorkerPool::AwaitShare();
        last = outcome.status;
        continue;
      }
      if (outcome.status.code() == ErrorCode::kNeedsPool && !context.decide_before_submit) {
        context.decide_before_submit = true;
        last = outcome.status;
        continue;
      }
      KDB_RETURN_IF_ERROR(outcome.status);
      if (!session_.transaction) {
        query::RecordDeadRange(deps_.sources, dml_->table(), context, outcome.deleted);
      }
    }
    return ReportDml(*prepared, outcome, session_, context, rows);
  }
  return Status(
      ErrorCode::kConflict,
      fmt::format("rows kept changing while the statement ran ({}); retry", last.message()));
}

Result<StatementResult> StatementRunner::Run(const sql::Statement& statement, Scope* scope,
                                             std::span<const Value> params, StatementRows& rows,
                                             bool* truncated, const StopToken& stop) {
  KDB_RETURN_IF_ERROR(stop.Check());
  KDB_RETURN_IF_ERROR(CheckTransaction(session_, statement));
  const StatementTraits traits = TraitsOf(statement);
  if (session_.transaction && traits.changes_tables) {
    OpenTransaction& t = *session_.transaction;
    if (t.ddl == nullptr)
      t.ddl = std::make_unique<TransactionDdl>(deps_, t.work.get(), t.memory.get());
    t.work->SealSavepoints();
  }
  session_.took_effect = session_.took_effect || !traits.fits_transactions;
  const EngineDeps& d = deps();
  return std::visit(
      Overloaded{
          [&](const sql::SelectPtr& s) -> Result<StatementResult> {
            KDB_RETURN_IF_ERROR(CheckParams(*d.config, params, scope->dialect));
            return RunSelect(*s, *scope, params, rows, truncated, stop);
          },
          [&](const sql::Insert&) -> Result<StatementResult> {
            KDB_RETURN_IF_ERROR(CheckParams(*d.config, params, scope->dialect));
            return RunDml(statement, *scope, params, rows, stop);
          },
          [&](const sql::Update&) -> Result<StatementResult> {
            KDB_RETURN_IF_ERROR(CheckParams(*d.config, params, scope->dialect));
            return RunDml(statement, *scope, params, rows, stop);
          },
          [&](const sql::Delete&) -> Result<StatementResult> {
            KDB_RETURN_IF_ERROR(CheckParams(*d.config, params, scope->dialect));
            return RunDml(statement, *scope, params, rows, stop);
          },
          [&](const sql::CreateNamespace& s) {
            return Message(ddl::CreateNamespace(d, *scope, s));
          },
          [&](const sql::DropNamespace& s) { return Message(ddl::DropNamespace(d, *scope, s)); },
          [&](const sql::AlterNamespace& s) { return Message(ddl::AlterNamespace(d, *scope, s)); },
          [&](const sql::UseNamespace& s) -> Result<StatementResult> {
            KDB_ASSIGN_OR_RETURN(const auto found, d.sources.catalog->FindNamespace(s.name));
            if (!found && !sql::IsSystemNamespace(s.name)) {
              return NotFound(fmt::format("Namespace '{}' does not exist", s.name),
                              Reason::kUndefinedNamespace);
            }
            scope->ns = s.name;
            return Message(Report{.message = fmt::format("Namespace switched to '{}'", s.name),
                                  .namespace_id = s.name});
          },
          [&](const sql::CreateTable& s) { return Message(ddl::CreateTable(d, *scope, s)); },
          [&](const sql::CreateIndex& s) { return Message(ddl::CreateIndex(d, *scope, s, stop)); },
          [&](const sql::AddCheck& s) { return Message(ddl::AddCheck(d, *scope, s, stop)); },
          [&](const sql::CreatePolicy& s) { return Message(ddl::CreatePolicy(d, *scope, s)); },
          [&](const sql::AlterPolicy& s) { return Message(ddl::AlterPolicy(d, *scope, s)); },
          [&](const sql::DropPolicy& s) { return Message(ddl::DropPolicy(d, *scope, s)); },
          [&](const sql::DropIndex& s) { return Message(ddl::DropIndex(d, *scope, s)); },
          [&](const sql::CreateView& s) { return Message(ddl::CreateView(d, *scope, s)); },
          [&](const sql::DropView& s) { return Message(ddl::DropView(d, *scope, s, stop)); },
          [&](const sql::CreateType& s) { return Message(ddl::CreateType(d, *scope, s)); },
          [&](const sql::AlterType& s) { return Message(ddl::AlterType(d, *scope, s)); },
          [&](const sql::DropType& s) { return Message(ddl::DropType(d, *scope, s)); },
          [&](const sql::DropTable& s) { return Message(ddl::DropTable(d, *scope, s, stop)); },
          [&](const sql::TruncateTable& s) {
            return Message(ddl::TruncateTable(d, *scope, s, stop));
          },
          [&](const sql::AlterTable& s) { return Message(ddl::AlterTable(d, *scope, s, stop)); },
          [&](const sql::AlterSteps& s) { return Message(ddl::AlterSteps(d, *scope, s, stop)); },
          [&](const sql::AddReference& s) {
            return Message(ddl::AddReference(d, *scope, s, stop));
          },
          [&](const sql::CreateSequence& s) {
            return Message(ddl::CreateSequence(d, *scope, s, stop));
          },
          [&](const sql::AlterSequence& s) {
            return Message(ddl::AlterSequence(d, *scope, s, stop));
          },
          [&](const sql::DropSequence& s) {
            return Message(ddl::DropSequence(d, *scope, s, stop));
          },
          [&](const sql::ChangeOwner& s) { return Message(ddl::ChangeOwner(d, *scope, s, stop)); },
          [&](const sql::DescribeTable& s) {
            return Rows(admin::DescribeTable(d, *scope, s, rows), rows);
          },
          [&](const sql::ShowCreateTable& s) {
            return Rows(admin::ShowCreateTable(d, *scope, s, rows), rows);
          },
          [&](const sql::ShowTables& s) {
            return Rows(admin::ShowTables(d, *scope, s, rows), rows);
          },
          [&](const sql::ShowNamespaces&) { return Rows(admin::ShowNamespaces(d, rows), rows); },
          [&](const sql::ShowStorages&) {
            return Rows(admin::ShowStorages(d, *scope, rows), rows);
          },
          [&](const sql::ShowManifest&) {
            return Rows(admin::ShowManifest(d, *scope, rows), rows);
          },
          [&](const sql::ShowStats& s) {
            return Rows(admin::ShowStats(d, *scope, s, stop, rows), rows);
          },
          [&](const sql::ShowColumns& s) {
            return Rows(admin::ShowColumns(d, *scope, s, rows), rows);
          },
          [&](const sql::DescribeColumns& s) {
            return Rows(admin::DescribeColumns(d, *scope, s, rows), rows);
          },
          [&](const sql::ShowAll&) { return Rows(admin::ShowAll(d, rows), rows); },
          [&](const sql::SetOption& s) -> Result<StatementResult> {
            return NotImplemented(fmt::format(
                "SET {}: this server has no settings that a request can change", s.name));
          },
          [&](const sql::Explain& s) -> Result<StatementResult> {
            KDB_RETURN_IF_ERROR(CheckParams(*d.config, params, scope->dialect));
            Status explained = Explain(d, *this, *scope, s, params, stop, rows);
            return Rows(std::move(explained).Shifted(statement.text.find(s.query)), rows);
          },
          [&](const sql::CreateUser& s) { return Message(admin::CreateUser(d, *scope, s)); },
          [&](const sql::AlterUser& s) { return Message(admin::AlterUser(d, *scope, s)); },
          [&](const sql::DropUser& s) { return Message(admin::DropUser(d, *scope, s)); },
          [&](const sql::Begin& s) {
            Result<Report> begun = BeginTransaction(deps_, &session_, false);
            if (begun.ok()) session_.transaction->read_only = s.read_only;
            return Message(std::move(begun));
          },
          [&](const sql::Commit&) { return Message(CommitTransaction(deps_, &session_, stop)); },
          [&](const sql::Rollback&) { return Message(RollbackTransaction(&session_)); },
          [&](const sql::SetSavepoint& s) { return Message(SetSavepoint(&session_, s)); },
          [&](const sql::RollbackTo& s) { return Message(RollbackToSavepoint(&session_, s)); },
          [&](const sql::ReleaseSavepoint& s) { return Message(ReleaseSavepoint(&session_, s)); },
          [&](const sql::KillTransaction& s) { return Message(KillTransaction(d, *scope, s)); },
          [&](const sql::KillStatement& s) { return Message(KillStatement(d, *scope, s)); },
          [&](const sql::SubscribeTo& s) {
            return Rows(admin::SubscribeTo(d, *scope, s, rows), rows);
          },
          [&](const sql::KillLiveQuery& s) -> Result<StatementResult> {
            KDB_RETURN_IF_ERROR(AdminOnly(*scope, "KILL LIVE QUERY"));
            if (!d.kill_live_query) return NotImplemented("this build has no live queries");
            KDB_RETURN_IF_ERROR(d.kill_live_query(s.live_id));
            RecordAudit(d, MakeAuditEntry(*scope, "KILL_LIVE_QUERY", s.live_id), "KILL LIVE QUERY");
            return Message(Report{fmt::format("Live query killed: {}", s.live_id)});
          },
          [&](const sql::KillJob& s) -> Result<StatementResult> {
            KDB_RETURN_IF_ERROR(d.jobs->Kill(s.job_id));
            RecordAudit(d, MakeAuditEntry(*scope, "KILL_JOB", s.job_id), "KILL JOB");
            return Message(Report{fmt::format("Job {} killed: cancelled", s.job_id)});
          },
          [&](const sql::ClusterChange& s) {
            return Rows(admin::ChangeCluster(d, *scope, s, rows), rows);
          },
          [&](const sql::CreateStorage& s) {
            return Message(admin::CreateStorage(d, *scope, s, stop));
          },
          [&](const sql::AlterStorage& s) {
            return Message(admin::AlterStorage(d, *scope, s, stop));
          },
          [&](const sql::DropStorage& s) {
            return Message(admin::DropStorage(d, *scope, s, stop));
          },
          [&](const sql::CheckStorage& s) {
            return Rows(admin::CheckStorage(d, s, stop, rows), rows);
          },
          [&](const sql::StorageTable& s) { return Message(admin::FlushOrCompactTable(d, s)); },
          [&](const sql::StorageAll& s) { return Message(admin::FlushOrCompactAll(d, *scope, s)); },
          [&](const sql::BackupDatabase& s) {
            return Message(admin::BackupDatabase(d, *scope, s));
          },
          [&](const sql::ExportUserData&) { return Message(admin::ExportUserData(d, *scope)); },
          [&](const sql::ShowExport&) { return Rows(admin::ShowExport(d, *scope, rows), rows); },
          [&](const sql::RestoreDatabase& s) {
            return Message(admin::RestoreDatabase(d, *scope, s));
          },
          [&](const sql::CreateTopic& s) { return Message(admin::CreateTopic(d, *scope, s)); },
          [&](const sql::AlterTopic& s) { return Message(admin::AlterTopic(d, *scope, s)); },
          [&](const sql::ChangeTopicSource& s) {
            return Message(admin::ChangeTopicSource(d, *scope, s));
          },
          [&](const sql::ClearTopic& s) { return Message(admin::ClearTopic(d, *scope, s)); },
          [&](const sql::ResetGroup& s) { return Message(admin::ResetGroup(d, *scope, s)); },
          [&](const sql::DropGroup& s) { return Message(admin::DropGroup(d, *scope, s)); },
          [&](const sql::Consume& s) { return Rows(admin::Consume(d, *scope, s, rows), rows); },
          [&](const sql::Ack& s) {
            shard::Transaction* const open =
                session_.transaction ? session_.transaction->work.get() : nullptr;
            return Rows(admin::Ack(d, *scope, s, open, &session_.took_effect, rows), rows);
          },
          [&](const sql::Unsupported& s) -> Result<StatementResult> {
            return NotImplemented(fmt::format("{} is not supported yet", s.what));
          },
      },
      statement.body);
}

}  // namespace kalamdb::engine
