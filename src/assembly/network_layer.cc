#include "assembly/network_layer.h"

#include "assembly/version.h"
#include "postgres_server/sessions.h"
#include "routes/routers.h"
#include "system/memory_report.h"
#include "system/stats.h"

namespace kalamdb::server {

std::string NetworkLayer::WriteProblem() const {
  if (runtime_.node != nullptr && runtime_.node->StoreHangs()) return "its store does not answer";
  std::string problem = data_.store->WriteProblem();
  // If the queue is full, the next question tries again.
  if (!problem.empty())
    (void)runtime_.workers->admin.TryRun("", [this] { data_.store->TryToRecover(); });
  return problem;
}

RouteDeps NetworkLayer::MakeRouteDeps() const {
  RouteDeps deps;
  deps.health = {std::string(kVersion), std::string(BuildDate()), runtime_.started_micros,
                 [this] { return WriteProblem(); }};
  deps.reports.memory = [this] {
    return system::MemoryJson(system::ReadMemoryReport(sql_.system_tables->sources()));
  };
  deps.reports.metrics = [this](PrometheusText* text) {
    sql_.metrics.AppendTo(text);
    const Status stats = system::AppendStats(sql_.system_tables->sources(), text);
    if (!stats.ok()) runtime_.log->Warn("stats", "/metrics: {}", stats.message());
  };
  deps.files = sql_.file_service.get();
  deps.topics = services_.broker.get();
  deps.copy = services_.copy.get();
#if KDB_LIVE
  deps.list_live = std::bind_front(&LiveDirectory::AnswerList, sql_.live_directory());
  deps.kill_live = std::bind_front(&LiveDirectory::AnswerKill, sql_.live_directory());
#endif
  return deps;
}

Status NetworkLayer::Open(ProcessParts* process, OpenSockets* sockets) {
  const ServerConfig& config = runtime_.config;
  if (config.logging.otlp.enabled && process->telemetry == nullptr) {
    process->telemetry =
        std::make_unique<Telemetry>(config.logging.otlp, &process->clock, runtime_.log);
  }
  if (!config.server.tls_cert.empty() && process->tls == nullptr) {
    KDB_ASSIGN_OR_RETURN(process->tls,
                         net::TlsEndpoint::Open(config.server.tls_cert, config.server.tls_key,
                                                &process->clock, runtime_.log));
  }
  if (process->clients == nullptr)
    process->clients = std::make_shared<ClientState>(config.rate_limit);
  ServerDeps deps;
  deps.clients = process->clients;
  deps.config = &runtime_.config;
  deps.telemetry = process->telemetry.get();
  deps.tls = process->tls.get();
  deps.clock = &runtime_.clock;
  deps.log = runtime_.log;
  deps.authenticator = services_.authenticator.get();
  deps.users = services_.users.get();
  deps.catalog = data_.catalog.get();
  deps.audit = services_.audit.get();
  deps.workers = runtime_.workers.get();
  deps.sql = sql_.engine.get();
#if KDB_LIVE
  deps.sessions = sql_.hub.get();
#endif
  if (config.postgres.port != 0)
    deps.postgres = std::make_shared<PostgresSessions>(config.postgres.max_session_memory_bytes);
  deps.activity = runtime_.activity.get();
  deps.request_memory = runtime_.request_memory;
  deps.send_memory = runtime_.send_memory.get();
  deps.memory_guard = runtime_.memory_guard.get();
  deps.stopping = &runtime_.stopping;
  deps.max_sockets = runtime_.files.sockets;
  const RouteDeps routes = MakeRouteDeps();
  if (runtime_.node == nullptr) {
    deps.router = MakeRouter(routes);
  } else {
    deps.cluster = &runtime_.node->gate();
    if (!runtime_.follows) deps.leader_router = MakeRouter(routes);
    deps.follows = runtime_.follows;
    forwarder = std::make_unique<Forwarder>(
        &runtime_.node->gate(), std::bind_front(&cluster::Node::Outcome, runtime_.node),
        runtime_.follows,
        std::chrono::seconds(runtime_.config.execution.handler_timeout_seconds == 0
                                 ? 3600
                                 : runtime_.config.execution.handler_timeout_seconds + 5));
    deps.router = MakeNodeRouter(routes, forwarder.get());
    if (runtime_.follows) {
      services_.authenticator->set_leader_refuses(
          [this](std::string_view token) { return forwarder->LeaderRefuses(token); });
    }
  }
  KDB_ASSIGN_OR_RETURN(http, HttpServer::Start(deps, sockets));
  runtime_.serving = http.get();
  runtime_.serving.notify_all();
  return {};
}

void NetworkLayer::Stop(OpenSockets* kept) {
  if (forwarder != nullptr)
    forwarder->Stop(kept != nullptr ? ServerPhase::kChangingRole : ServerPhase::kEnding);
  if (http != nullptr) http->Stop(kept);
}

}  // namespace kalamdb::server
