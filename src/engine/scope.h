// Who a statement runs for, and what the engine's parts share.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <string_view>

#include "auth/audit.h"
#include "auth/authenticator.h"
#include "auth/users.h"
#include "base/activity.h"
#include "base/clock.h"
#include "base/logging.h"
#include "base/memory_guard.h"
#include "catalog/catalog.h"
#include "config/config.h"
#include "engine/statement_metrics.h"
#include "engine/workers.h"
#include "jobs/jobs.h"
#include "query/analytics.h"
#include "query/context.h"
#include "shard/executor.h"
#include "shard/row_counts.h"
#include "sql/dialect.h"
#include "system/cost_book.h"
#include "system/running_statements.h"

namespace kalamdb::sql {
struct ClusterChange;
}
namespace kalamdb::topics {
class Broker;
}
namespace kalamdb::cold {
class FlushJobs;
class Uploads;
}  // namespace kalamdb::cold

namespace kalamdb::engine {

class TransactionBook;
class TransactionTables;

// The rooms below, as the engine calls them. Not owned; all outlive the engine.
struct EngineDeps {
  const ServerConfig* config = nullptr;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  query::Sources sources;
  query::AnalyticalEngine* analytics = nullptr;  // null in a minimal build
  shard::CommandExecutor* executor = nullptr;
  shard::RowCounts* row_counts = nullptr;
  auth::Users* users = nullptr;
  auth::Authenticator* authenticator = nullptr;
  auth::AuditLog* audit = nullptr;
  jobs::Jobs* jobs = nullptr;
  cold::FlushJobs* flush_jobs = nullptr;  // null in a minimal build
  cold::Uploads* uploads = nullptr;       // null in some tests
  topics::Broker* topics = nullptr;
  jobs::RecurringWork* topic_retention = nullptr;
  TransactionBook* transactions = nullptr;
  TransactionTables* transaction_tables =
      nullptr;  // of the statement's transaction; null: DDL commits by itself
  Workers* workers = nullptr;
  StatementMetrics* metrics = nullptr;           // null: nobody counts
  system::RunningStatements* running = nullptr;  // null: they are not listed
  system::CostBook* costs = nullptr;             // likewise
  MemoryGuard* memory_guard = nullptr;           // null: the process has no budget
  ActivityMonitor* activity = nullptr;           // touched by every request; may be null
  // Set once the server ends: statements that run do so too. May be null.
  const std::atomic<bool>* stopping = nullptr;
  // Ends a live query by its id; errors as KILL LIVE QUERY reports them. Null without live queries.
  std::function<Status(std::string_view live_id)> kill_live_query;
  // Returns the index of the log that a snapshot or purge has reached. Empty: the server is alone.
  std::function<Result<uint64_t>(const sql::ClusterChange& change)> change_cluster;
};

// One statement's identity. `actor` asked; `user` with `role` is who it runs as (EXECUTE AS USER).
struct Scope {
  std::string user;
  Role role = Role::kAnonymous;
  std::string actor;
  Role actor_role = Role::kAnonymous;
  std::string ns;  // of unqualified names
  std::string client_ip;
  [[nodiscard]] bool impersonating() const { return as_other; }
  bool as_other = false;
  sql::Dialect dialect = sql::Dialect::kKalam;
  TableId upload_table = 0;  // see SqlRequest
};

// What the actor may write at once (execution.max_user_writes); 0: no limit.
inline uint64_t MostWritesOf(const EngineDeps& deps, const Scope& scope) {
  return scope.actor_role < Role::kService ? deps.config->execution.max_user_writes : 0;
}

// Whose open jobs are counted; empty: an administrator's are not.
std::string CountedAccount(const Scope& scope);

// What `scope`'s actor did, for the audit log.
auth::AuditEntry MakeAuditEntry(const Scope& scope, std::string action, std::string target,
                                std::string details = {});

// Commits `change` together with its entry in the audit log, and waits for that.
Status CommitAudited(const EngineDeps& deps, const Scope& scope, catalog::MetaChange change,
                     std::string action, std::string target, std::string details = {});

// Records what needs no commit of its own to go with, without waiting. `what` was done; the log
// names it should the record fail.
void RecordAudit(const EngineDeps& deps, auth::AuditEntry entry, std::string what);

}  // namespace kalamdb::engine
