#include "assembly/network_layer.h"

#include "assembly/version.h"
#include "routes/routers.h"
#include "system/memory_report.h"
#include "system/stats.h"

namespace kalamdb::server {

Status NetworkLayer::Open(OpenSockets* sockets) {
  if (runtime_.config.logging.otlp.enabled) {
    telemetry =
        std::make_unique<Telemetry>(runtime_.config.logging.otlp, &runtime_.clock, runtime_.log);
  }
  ServerDeps deps;
  deps.config = &runtime_.config;
  deps.telemetry = telemetry.get();
  deps.clock = &runtime_.clock;
  deps.started_micros = runtime_.started_micros;
  deps.log = runtime_.log;
  deps.authenticator = services_.authenticator.get();
  deps.users = services_.users.get();
  deps.catalog = data_.catalog.get();
  deps.audit = services_.audit.get();
  deps.workers = runtime_.workers.get();
  deps.sql = sql_.engine.get();
  deps.files = sql_.file_service.get();
  deps.topics = services_.broker.get();
#if KDB_LIVE
  deps.sessions = sql_.hub.get();
#endif
  deps.activity = runtime_.activity.get();
  deps.store = data_.store.get();
  deps.recover_store = [this] {
    // If the queue is full, the next request tries again.
    (void)runtime_.workers->admin.TryRun("", [this] { data_.store->TryToRecover(); });
  };
  deps.request_memory = runtime_.request_memory;
  deps.send_memory = runtime_.send_memory.get();
  deps.memory_guard = runtime_.memory_guard.get();
  deps.memory_report = [this] {
    return system::MemoryJson(system::ReadMemoryReport(sql_.system_tables->sources()));
  };
  deps.metrics = [this](PrometheusText* text) {
    sql_.metrics.AppendTo(text);
    const Status stats = system::AppendStats(sql_.system_tables->sources(), text);
    if (!stats.ok()) runtime_.log->Warn("stats", "/metrics: {}", stats.message());
  };
  deps.max_sockets = runtime_.files.sockets;
  if (runtime_.node == nullptr) {
    deps.router = MakeRouter();
  } else {
    deps.cluster = &runtime_.node->gate();
    deps.store_hangs = [this] { return runtime_.node->StoreHangs(); };
    if (!runtime_.follows) deps.leader_router = MakeRouter();
    deps.copy = services_.copy.get();
    deps.follows = runtime_.follows;
    forwarder = std::make_unique<Forwarder>(
        &runtime_.node->gate(), std::bind_front(&cluster::Node::Outcome, runtime_.node),
        runtime_.follows,
        std::chrono::seconds(runtime_.config.execution.handler_timeout_seconds == 0
                                 ? 3600
                                 : runtime_.config.execution.handler_timeout_seconds + 5));
    deps.router = MakeNodeRouter(forwarder.get());
    if (runtime_.follows) {
      services_.authenticator->set_leader_refuses(
          [this](std::string_view token) { return forwarder->LeaderRefuses(token); });
    }
  }
  deps.version = kVersion;
  deps.build_date = BuildDate();
  KDB_ASSIGN_OR_RETURN(http, HttpServer::Start(deps, sockets));
  runtime_.serving = http.get();
  runtime_.serving.notify_all();
  return {};
}

void NetworkLayer::Stop(OpenSockets* kept) {
  if (forwarder != nullptr) forwarder->Stop(/*has_successor=*/kept != nullptr);
  if (http != nullptr) http->Stop(kept);
}

}  // namespace kalamdb::server
