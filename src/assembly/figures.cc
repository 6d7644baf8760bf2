// Tells the system tables where the figures of each part are.
#include "assembly/parts.h"
#include "assembly/version.h"
#include "query/view.h"

namespace kalamdb::server {

system::SystemSources Assembly::Impl::MakeSystemSources() {
  system::SystemSources s;
  s.store = store.get();
  s.catalog = catalog.get();
  s.users = users.get();
  s.audit = audit.get();
  s.jobs = jobs.get();
  s.topics = broker.get();
  s.row_counts = row_counts.get();
  s.config = &config;
  s.clock = &clock;
  s.started_monotonic_micros = started_micros;
  s.build.version = kVersion;
  s.build.date = BuildDate();
  s.build.git_branch = kGitBranch;
  s.build.git_commit = kGitCommit;
  if (node != nullptr) {
    s.node_id = static_cast<int64_t>(node->options().id);
    s.cluster = [this] { return ClusterStateOf(node->gate()); };
  }
  s.build.parts = {{"analytics", KDB_ANALYTICS != 0}, {"live", KDB_LIVE != 0}};
#if KDB_LIVE
  s.live = [this](const std::function<bool(const system::LiveRow&)>& visit) -> Status {
    for (live::LiveInfo& i : hub->List()) {
      system::LiveRow row;
      row.user = std::move(i.user);
      row.connection_id = std::move(i.connection_id);
      row.subscription_id = std::move(i.subscription_id);
      row.ns = std::move(i.ns);
      row.table = std::move(i.table);
      row.query = std::move(i.query);
      row.options_json = std::move(i.options_json);
      row.created_millis = i.created_millis;
      row.last_update_millis = i.last_update_millis;
      row.last_ping_millis = i.last_ping_millis;
      row.changes = i.changes;
      if (!visit(row)) break;
    }
    return {};
  };
#endif
  s.vectors = vector_files.get();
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
    const shard::Pipeline::Stats stats = executor->stats();
    return system::WriterCounters{stats.batches,           stats.rows,        stats.conflicts,
                                  stats.clock_regressions, stats.clock_leaps, stats.queued_bytes};
  };
  s.connections = [this] {
    system::ConnectionCounters c;
    if (const HttpServer* server = serving.load(); server != nullptr) {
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
    add("accounts", "tokens", authenticator->memory_bytes());
    if (engine != nullptr) add("statements", "plans", engine->cache().bytes());
    add("statements", "at_work", statement_memory->taken());
    add("requests", "bodies", request_memory->taken());
    if (const HttpServer* server = serving.load(); server != nullptr) {
      add("requests", "connections", server->stats().connection_bytes);
    }
    add("topics", "consumers", broker->memory_bytes());
    add("writes", "queue", executor->stats().queued_bytes);
#if KDB_LIVE
    const live::HubCounters live = hub->counters();
    add("live", "subscriptions", live.memory_bytes);
    add("live", "answers", live.answer_bytes);
    add("live", "unsent", send_memory->used());
#endif
    if (analytics != nullptr) add("analytics", "duckdb", analytics->memory_bytes());
  };
  s.plan_view = [this](const catalog::ViewInfo& view, const query::PlanOptions& how) {
    return query::PlanView(view, sources, analytics.get(), how);
  };
  s.cached_plans = [this] { return engine == nullptr ? size_t{0} : engine->cache().entries(); };
  return s;
}

}  // namespace kalamdb::server
