#include "engine/statement_actions.h"

#include <fmt/format.h>

#include <functional>
#include <type_traits>
#include <utility>
#include <variant>

#include "admin/cluster_statements.h"
#include "admin/show_statements.h"
#include "admin/storage_definitions.h"
#include "admin/storage_statements.h"
#include "admin/topic_statements.h"
#include "admin/user_statements.h"
#include "ddl/index_statements.h"
#include "ddl/reference_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/sequence_statements.h"
#include "ddl/table_statements.h"
#include "ddl/type_statements.h"
#include "ddl/view_statements.h"
#include "engine/explain.h"
#include "engine/transaction_statements.h"
#include "sql/names.h"

namespace kalamdb::engine {

namespace {

// The return type of an action says how its statement is answered, and how it is described.
//
// The outcome of a statement that gives no rows.
using Message = Result<Report>;
// The outcome of a statement that only shows rows. It changes nothing, so it is described by
// running it.
using Shown = Status;
// A statement that gives rows and may change something. It must name its columns without running.
struct Effect {
  std::vector<query::ResultColumn> (*columns)();
  std::function<Status()> run;
};

struct Actions {
  const StatementSteps& steps;
  const sql::Statement& statement;
  StatementRows& rows;
  const EngineDeps& d = steps.deps();
  Session& session = steps.session();
  const Scope& scope = steps.scope();
  const StopToken& stop = steps.stop();

  // --- DDL
  Message operator()(const sql::CreateNamespace& s) const {
    return ddl::CreateNamespace(d, scope, s);
  }
  Message operator()(const sql::DropNamespace& s) const {
    return ddl::DropNamespace(d, scope, s, stop);
  }
  Message operator()(const sql::AlterNamespace& s) const {
    return ddl::AlterNamespace(d, scope, s);
  }
  Message operator()(const sql::CreateTable& s) const { return ddl::CreateTable(d, scope, s); }
  Message operator()(const sql::CreateIndex& s) const {
    return ddl::CreateIndex(d, scope, s, stop);
  }
  Message operator()(const sql::AddCheck& s) const { return ddl::AddCheck(d, scope, s, stop); }
  Message operator()(const sql::CreatePolicy& s) const { return ddl::CreatePolicy(d, scope, s); }
  Message operator()(const sql::AlterPolicy& s) const { return ddl::AlterPolicy(d, scope, s); }
  Message operator()(const sql::DropPolicy& s) const { return ddl::DropPolicy(d, scope, s); }
  Message operator()(const sql::DropIndex& s) const { return ddl::DropIndex(d, scope, s, stop); }
  Message operator()(const sql::CreateView& s) const { return ddl::CreateView(d, scope, s); }
  Message operator()(const sql::DropView& s) const { return ddl::DropView(d, scope, s, stop); }
  Message operator()(const sql::CreateType& s) const { return ddl::CreateType(d, scope, s); }
  Message operator()(const sql::AlterType& s) const { return ddl::AlterType(d, scope, s); }
  Message operator()(const sql::DropType& s) const { return ddl::DropType(d, scope, s); }
  Message operator()(const sql::DropTable& s) const { return ddl::DropTable(d, scope, s, stop); }
  Message operator()(const sql::TruncateTable& s) const {
    return ddl::TruncateTable(d, scope, s, stop);
  }
  Message operator()(const sql::AlterTable& s) const { return ddl::AlterTable(d, scope, s, stop); }
  Message operator()(const sql::AlterSteps& s) const { return ddl::AlterSteps(d, scope, s, stop); }
  Message operator()(const sql::AddReference& s) const {
    return ddl::AddReference(d, scope, s, stop);
  }
  Message operator()(const sql::CreateSequence& s) const {
    return ddl::CreateSequence(d, scope, s, stop);
  }
  Message operator()(const sql::AlterSequence& s) const {
    return ddl::AlterSequence(d, scope, s, stop);
  }
  Message operator()(const sql::DropSequence& s) const {
    return ddl::DropSequence(d, scope, s, stop);
  }
  Message operator()(const sql::ChangeOwner& s) const {
    return ddl::ChangeOwner(d, scope, s, stop);
  }

  // --- accounts, storages, backups and topics
  Message operator()(const sql::CreateUser& s) const { return admin::CreateUser(d, scope, s); }
  Message operator()(const sql::AlterUser& s) const { return admin::AlterUser(d, scope, s); }
  Message operator()(const sql::DropUser& s) const { return admin::DropUser(d, scope, s); }
  Message operator()(const sql::CreateStorage& s) const {
    return admin::CreateStorage(d, scope, s, stop);
  }
  Message operator()(const sql::AlterStorage& s) const {
    return admin::AlterStorage(d, scope, s, stop);
  }
  Message operator()(const sql::DropStorage& s) const {
    return admin::DropStorage(d, scope, s, stop);
  }
  Message operator()(const sql::StorageTable& s) const {
    return admin::FlushOrCompactTable(d, scope, s);
  }
  Message operator()(const sql::StorageAll& s) const {
    return admin::FlushOrCompactAll(d, scope, s);
  }
  Message operator()(const sql::BackupDatabase& s) const {
    return admin::BackupDatabase(d, scope, s);
  }
  Message operator()(const sql::ExportUserData&) const { return admin::ExportUserData(d, scope); }
  Message operator()(const sql::RestoreDatabase& s) const {
    return admin::RestoreDatabase(d, scope, s);
  }
  Message operator()(const sql::CreateTopic& s) const { return admin::CreateTopic(d, scope, s); }
  Message operator()(const sql::AlterTopic& s) const { return admin::AlterTopic(d, scope, s); }
  Message operator()(const sql::ChangeTopicSource& s) const {
    return admin::ChangeTopicSource(d, scope, s);
  }
  Message operator()(const sql::ClearTopic& s) const { return admin::ClearTopic(d, scope, s); }
  Message operator()(const sql::ResetGroup& s) const { return admin::ResetGroup(d, scope, s); }
  Message operator()(const sql::DropGroup& s) const { return admin::DropGroup(d, scope, s); }

  // --- transactions and namespaces of the session
  Message operator()(const sql::Begin& s) const {
    Message begun = BeginTransaction(d, &session, /*lasting=*/false);
    if (begun.ok()) session.transaction->read_only = s.read_only;
    return begun;
  }
  Message operator()(const sql::Commit&) const { return CommitTransaction(d, &session, stop); }
  Message operator()(const sql::Rollback&) const { return RollbackTransaction(&session); }
  Message operator()(const sql::SetSavepoint& s) const { return SetSavepoint(&session, s); }
  Message operator()(const sql::RollbackTo& s) const { return RollbackToSavepoint(&session, s); }
  Message operator()(const sql::ReleaseSavepoint& s) const { return ReleaseSavepoint(&session, s); }
  Message operator()(const sql::UseNamespace& s) const {
    KDB_ASSIGN_OR_RETURN(const auto found, d.sources.catalog->FindNamespace(s.name));
    if (!found && !sql::IsSystemNamespace(s.name)) {
      return NotFound(fmt::format("Namespace '{}' does not exist", s.name),
                      Reason::kUndefinedNamespace);
    }
    session.caller.ns = s.name;
    return Report{.message = fmt::format("Namespace switched to '{}'", s.name),
                  .namespace_id = s.name};
  }

  // --- KILL
  Message operator()(const sql::KillTransaction& s) const { return KillTransaction(d, scope, s); }
  Message operator()(const sql::KillStatement& s) const { return KillStatement(d, scope, s); }
  Message operator()(const sql::KillLiveQuery& s) const {
    if (!IsAdmin(scope.role)) return Unauthorized("KILL LIVE QUERY requires DBA or System role");
    if (!d.kill_live_query) return NotImplemented("this build has no live queries");
    KDB_RETURN_IF_ERROR(d.kill_live_query(s.live_id));
    RecordAudit(d, MakeAuditEntry(scope, "KILL_LIVE_QUERY", s.live_id));
    return Report{fmt::format("Live query killed: {}", s.live_id)};
  }
  Message operator()(const sql::KillJob& s) const {
    KDB_RETURN_IF_ERROR(d.jobs->Kill(s.job_id));
    RecordAudit(d, MakeAuditEntry(scope, "KILL_JOB", s.job_id));
    return Report{fmt::format("Job {} killed: cancelled", s.job_id)};
  }

  // --- SHOW, DESCRIBE and EXPLAIN
  Shown operator()(const sql::DescribeTable& s) const {
    return admin::DescribeTable(d, scope, s, rows);
  }
  Shown operator()(const sql::ShowCreateTable& s) const {
    return admin::ShowCreateTable(d, scope, s, rows);
  }
  Shown operator()(const sql::ShowTables& s) const {
    return admin::ShowTables(d, scope, s, stop, rows);
  }
  Shown operator()(const sql::ShowNamespaces&) const {
    return admin::ShowNamespaces(d, scope, stop, rows);
  }
  Shown operator()(const sql::ShowStorages&) const {
    return admin::ShowStorages(d, scope, stop, rows);
  }
  Shown operator()(const sql::ShowManifest&) const {
    return admin::ShowManifest(d, scope, stop, rows);
  }
  Shown operator()(const sql::ShowStats& s) const {
    return admin::ShowStats(d, scope, s, stop, rows);
  }
  Shown operator()(const sql::ShowColumns& s) const {
    return admin::ShowColumns(d, scope, s, stop, rows);
  }
  Shown operator()(const sql::DescribeColumns& s) const {
    return admin::DescribeColumns(d, scope, s, rows);
  }
  Shown operator()(const sql::ShowAll&) const { return admin::ShowAll(d, scope, stop, rows); }
  Shown operator()(const sql::ShowExport&) const { return admin::ShowExport(d, scope, rows); }
  Shown operator()(const sql::Explain& s) const {
    return Explain(steps, s, rows).Shifted(statement.text.find(s.query));
  }

  // --- rows with an effect
  Effect operator()(const sql::SubscribeTo& s) const {
    return {admin::SubscribeColumns, [&] { return admin::SubscribeTo(d, scope, s, rows); }};
  }
  Effect operator()(const sql::ClusterChange& s) const {
    return {admin::ClusterChangeColumns, [&] { return admin::ChangeCluster(d, scope, s, rows); }};
  }
  Effect operator()(const sql::CheckStorage& s) const {
    return {admin::StorageCheckColumns, [&] { return admin::CheckStorage(d, s, stop, rows); }};
  }
  Effect operator()(const sql::Consume& s) const {
    return {admin::ConsumeColumns, [&] { return admin::Consume(d, scope, s, rows); }};
  }
  Effect operator()(const sql::Ack& s) const {
    shard::Transaction* const open =
        session.transaction ? session.transaction->work.get() : nullptr;
    return {admin::AckColumns,
            [this, &s, open] { return admin::Ack(d, scope, s, open, &session.took_effect, rows); }};
  }

  // --- refused
  Message operator()(const sql::SetOption& s) const {
    return NotImplemented(
        fmt::format("SET {}: this server has no settings that a request can change", s.name));
  }
  Message operator()(const sql::Unsupported& s) const {
    return NotImplemented(fmt::format("{} is not supported yet", s.what));
  }
  Message operator()(const sql::SelectPtr&) const { return HasPlan(); }
  Message operator()(const sql::Insert&) const { return HasPlan(); }
  Message operator()(const sql::Update&) const { return HasPlan(); }
  Message operator()(const sql::Delete&) const { return HasPlan(); }
  static Status HasPlan() { return InternalError("a statement with a plan is no action"); }
};

Result<StatementResult> ResultOf(Message message) {
  KDB_RETURN_IF_ERROR(message.status());
  return StatementResult(message.Take());
}
Result<StatementResult> ResultOf(const Shown& shown) {
  KDB_RETURN_IF_ERROR(shown);
  return StatementResult(RowsGiven{});
}
Result<StatementResult> ResultOf(const Effect& effect) { return ResultOf(effect.run()); }

}  // namespace

Result<StatementResult> RunAction(const StatementSteps& steps, const sql::Statement& statement,
                                  StatementRows& rows) {
  const StatementTraits traits = TraitsOf(statement);
  Session& session = steps.session();
  if (session.transaction && traits.changes_tables) {
    OpenTransaction& t = *session.transaction;
    if (t.ddl == nullptr)
      t.ddl = std::make_unique<TransactionDdl>(steps.deps(), steps.scope().actor_role, t.work.get(),
                                               t.memory.get());
    t.work->SealSavepoints();
  }
  // An exception may come after the action's commit, so this is noted ahead.
  const bool may_commit = std::holds_alternative<sql::Commit>(statement.body) ||
                          !(traits.fits_transactions || traits.changes_nothing);
  session.took_effect = session.took_effect || may_commit;
  const Actions actions{steps, statement, rows};
  return std::visit([&](const auto& s) { return ResultOf(actions(s)); }, statement.body);
}

Status DescribeAction(const StatementSteps& steps, const sql::Statement& statement,
                      StatementRows& rows) {
  const StatementTraits traits = TraitsOf(statement);
  const Actions actions{steps, statement, rows};
  const auto describe = [&](const auto& s) -> Status {
    using Gives = decltype(actions(s));
    if constexpr (std::is_same_v<Gives, Effect>) {
      return rows.Begin(actions(s).columns());
    } else if constexpr (std::is_same_v<Gives, Shown>) {
      if (!traits.changes_nothing) return InternalError("the statement has to be an Effect");
      KDB_RETURN_IF_ERROR(steps.Admit(traits));
      return actions(s);
    } else {
      return {};
    }
  };
  return std::visit(describe, statement.body);
}

}  // namespace kalamdb::engine
