// What the system tables read. Every pointer may be null and every function empty where a program
// has no such part: the tables that show it are then empty, and counts are 0. Nothing here is
// owned.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "auth/audit.h"
#include "auth/users.h"
#include "base/clock.h"
#include "catalog/catalog.h"
#include "config/config.h"
#include "jobs/jobs.h"
#include "query/select.h"
#include "shard/row_counts.h"
#include "storage/hot_store.h"
#include "system/cost_book.h"
#include "system/process_metrics.h"
#include "system/running_statements.h"

namespace kalamdb::topics {
class Broker;
}

namespace kalamdb::vectors {
class IndexFiles;
}

namespace kalamdb::system {

// One subscription, as system.live shows it. Times are Unix milliseconds.
struct LiveRow {
  std::string user, connection_id, subscription_id;
  std::string ns, table;
  std::string query;
  std::string options_json;  // empty: NULL
  std::string status = "active";
  int64_t created_millis = 0, last_update_millis = 0, last_ping_millis = 0;
  int64_t changes = 0;  // notifications sent
  int64_t node_id = 0;
};
// Calls `visit` for each subscription of all nodes until it returns false. On worker threads.
using LiveView = std::function<Status(const std::function<bool(const LiveRow&)>& visit)>;

// One open transaction, as system.transactions shows it.
struct TransactionRow {
  std::string_view id, owner, origin, state;
  int64_t age_millis = 0, idle_millis = 0;
  size_t rows = 0, bytes = 0, tables = 0;
  int64_t snapshot_seq = 0;
};
using TransactionView =
    std::function<void(const std::function<bool(const TransactionRow&)>& visit)>;

struct ConnectionCounters {
  uint64_t connections = 0, connections_peak = 0;  // HTTP and WebSocket together
  uint64_t websocket_sessions = 0, websocket_sessions_peak = 0;
  uint64_t subscriptions = 0, subscriptions_peak = 0;
  uint64_t subscriptions_fell_behind = 0;  // since the start, each time counted
  uint64_t live_answers = 0;         // different ones, of live queries that join, group or order
  uint64_t live_answer_runs = 0;     // since the start
  uint64_t slow_clients_closed = 0;  // since the start
  int64_t certificate_expires_seconds = 0;  // Unix time; 0: connections are not encrypted
  // From a commit to the return of the write() that took the last byte of its changes for a
  // subscriber's socket, over the last one to two minutes; sockets that were full do not count.
  uint64_t live_delays = 0, live_delay_p50_micros = 0, live_delay_p99_micros = 0;
};

// Of the commit thread, since the start.
struct WriterCounters {
  uint64_t commits = 0, rows = 0, conflicts = 0;
  uint64_t clock_regressions = 0;  // times that the wall clock went back
  uint64_t clock_leaps = 0;        // and that it jumped ahead
  uint64_t queued_bytes = 0;       // now
};

struct BuildInfo {
  std::string version = "0.1.0";
  std::string date = "unknown";
  std::string git_branch = "unknown";
  std::string git_commit = "unknown";
  // Optional parts and whether this build has them; the last rows of system.settings.
  std::vector<std::pair<std::string, bool>> parts;
};

struct ClusterState {
  struct Member {
    int64_t id;
    std::string address;
    std::string_view role, status;  // static texts
    int64_t match;                  // how far its log is known to agree
    int64_t applied;                // how far its store is known to be
    std::string version = {};       // of its program; empty: not known
  };
  std::string id;
  int64_t term = 0, leader = 0, last = 0, committed = 0, applied = 0, base = 0;
  int64_t millis_since_quorum = -1;
  std::vector<Member> members;
};

struct SystemSources {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  auth::Users* users = nullptr;
  auth::AuditLog* audit = nullptr;
  jobs::Jobs* jobs = nullptr;
  const topics::Broker* topics = nullptr;
  const vectors::IndexFiles* vectors = nullptr;
  shard::RowCounts* row_counts = nullptr;
  const ServerConfig* config = nullptr;
  const Clock* clock = nullptr;          // required
  int64_t started_monotonic_micros = 0;  // when the server began, by the clock
  int64_t node_id = 1;
  std::function<ClusterState()> cluster;  // empty: this server is alone
  BuildInfo build;
  LiveView live;
  TransactionView transactions;
  std::function<ConnectionCounters()> connections;
  std::function<WriterCounters()> writer;
  const CostBook* costs = nullptr;
  const RunningStatements* running = nullptr;
  std::function<size_t()> cached_plans;
  // query::PlanView, with the catalog as a statement sees it; may be empty.
  std::function<Result<query::SelectPlanPtr>(catalog::Catalog*, const catalog::ViewInfo&,
                                             const query::PlanOptions&)>
      plan_view;
  // Calls `add` for the memory held by rooms that this room does not know.
  using AddMemory =
      std::function<void(std::string_view subsystem, std::string_view part, uint64_t bytes)>;
  std::function<void(const AddMemory& add)> memory_parts;
  // Remembers the last sample of the process's CPU time.
  std::shared_ptr<CpuMeter> cpu = std::make_shared<CpuMeter>();

  [[nodiscard]] int64_t uptime_seconds() const {
    return (clock->MonotonicMicros() - started_monotonic_micros) / 1'000'000;
  }
};

}  // namespace kalamdb::system
