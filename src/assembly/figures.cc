// Tells the system tables where the figures of each part are.
#include "assembly/cluster_control.h"
#include "assembly/sql_layer.h"
#include "assembly/version.h"
#include "query/view.h"
#include "server/http_server.h"

namespace kalamdb::server {

system::SystemSources SqlLayer::MakeSystemSources() {
  system::SystemSources s;
  s.store = data_.store.get();
  s.catalog = data_.catalog.get();
  s.users = services_.users.get();
  s.audit = services_.audit.get();
  s.jobs = services_.jobs.get();
  s.topics = services_.broker.get();
  s.row_counts = data_.row_counts.get();
  s.config = &runtime_.config;
  s.clock = &runtime_.clock;
  s.started_monotonic_micros = runtime_.started_micros;
  s.build.version = kVersion;
  s.build.date = BuildDate();
  s.build.git_branch = kGitBranch;
  s.build.git_commit = kGitCommit;
  s.node_id = runtime_.node_id();
  if (runtime_.node != nullptr)
    s.cluster = [this] { return ClusterStateOf(runtime_.node->gate()); };
  s.build.parts = {{"analytics", KDB_ANALYTICS != 0}, {"live", KDB_LIVE != 0}};
#if KDB_LIVE
  s.live = std::bind_front(&LiveDirectory::ForEach, live_directory());
#endif
  s.vectors = data_.vector_files.get();
  s.costs = &costs;
  s.running = &running;
  s.transactions = [this](const std::function<bool(const system::TransactionRow&)>& visit) {
    for (const engine::TransactionBook::Info& t : transactions->List()) {
      if (!visit({t.id, t.owner, t.lasting ? "SqlSession" : "SqlBatch", t.state, t.age_millis,
                  t.idle_millis, t.rows, t.bytes, t.tables, t.snapshot_seq}))
        break;
    }
  };
  s.writer = [this] {
    const shard::Pipeline::Stats stats = data_.executor->stats();
    return system::WriterCounters{stats.batches,           stats.rows,        stats.conflicts,
                                  stats.clock_regressions, stats.clock_leaps, stats.queued_bytes};
  };
  s.connections = [this] {
    system::ConnectionCounters c;
    if (const HttpServer* server = runtime_.serving.load(); server != nullptr) {
      const ServerStats stats = server->stats();
      c.connections = stats.connections;
      c.connections_peak = stats.connections_peak;
      c.websocket_sessions = stats.websockets;
      c.websocket_sessions_peak = stats.websockets_peak;
      c.slow_clients_closed = stats.slow_clients_closed;
      c.certificate_expires_seconds = stats.certificate_expires_seconds;
      c.live_delays = stats.live_delays.total;
      c.live_delay_p50_micros = stats.live_delays.Percentile(0.5);
      c.live_delay_p99_micros = stats.live_delays.Percentile(0.99);
    }
#if KDB_LIVE
    const live::HubCounters live = hub->counters();
    c.subscriptions = live.subscriptions;
    c.subscriptions_peak = live.subscriptions_peak;
    c.subscriptions_fell_behind = live.fell_behind;
    c.live_answers = live.answers;
    c.live_answer_runs = live.answer_runs;
#endif
    return c;
  };
  s.memory_parts = [this](const system::SystemSources::AddMemory& add) {
    add("accounts", "tokens", services_.authenticator->memory_bytes());
    if (engine != nullptr) add("statements", "plans", engine->cache().bytes());
    add("statements", "at_work", runtime_.statement_memory->taken());
    add("requests", "bodies", runtime_.request_memory->taken());
    if (const HttpServer* server = runtime_.serving.load(); server != nullptr) {
      const ServerStats stats = server->stats();
      add("requests", "connections", stats.connection_bytes);
      add("postgres", "sessions", stats.session_bytes);
    }
    add("history", "files", data_.storages->memory_bytes());
    add("topics", "consumers", services_.broker->memory_bytes());
    add("writes", "queue", data_.executor->stats().queued_bytes);
    if (runtime_.node != nullptr) add("cluster", "log", runtime_.node->memory_bytes());
#if KDB_LIVE
    const live::HubCounters live = hub->counters();
    add("live", "subscriptions", live.memory_bytes);
    add("live", "filters", runtime_.filter_memory->taken());
    add("live", "answers", live.answer_bytes);
    add("live", "unsent", runtime_.send_memory->used());
#endif
    if (analytics != nullptr) add("analytics", "duckdb", analytics->memory_bytes());
  };
  s.plan_view = [this](catalog::Catalog* catalog, const catalog::ViewInfo& view,
                       const query::PlanOptions& how) {
    query::Sources seen = sources;
    seen.catalog = catalog;
    return query::PlanView(view, seen, analytics.get(), how);
  };
  s.cached_plans = [this] { return engine == nullptr ? size_t{0} : engine->cache().entries(); };
  return s;
}

}  // namespace kalamdb::server
