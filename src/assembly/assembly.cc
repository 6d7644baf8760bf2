// Starts serving when the parts are open, looks after them, and stops them in order.
#include "assembly/assembly.h"

#include "assembly/parts.h"
#include "assembly/version.h"
#include "base/process_memory.h"
#include "cold/backup.h"
#include "routes/routers.h"
#include "system/dba_stats.h"
#include "system/memory_report.h"
#include "system/stats.h"

namespace kalamdb::server {

namespace {

constexpr int64_t kStatsPeriodMicros = 30'000'000;
}  // namespace

Status Assembly::Impl::Open(OpenSockets* sockets) {
  KDB_ASSIGN_OR_RETURN(activity, ActivityMonitor::Create());
  KDB_ASSIGN_OR_RETURN(files, ShareOutFiles(RaiseOpenFileLimit(), config));
  KDB_RETURN_IF_ERROR(OpenStore());
  KDB_RETURN_IF_ERROR(OpenRooms());
  if (follows) follower->Start();
  if (config.logging.otlp.enabled) {
    telemetry = std::make_unique<Telemetry>(config.logging.otlp, &clock, log);
  }
  ServerDeps deps;
  deps.config = &config;
  deps.telemetry = telemetry.get();
  deps.clock = &clock;
  deps.started_micros = started_micros;
  deps.log = log;
  deps.authenticator = authenticator.get();
  deps.users = users.get();
  deps.catalog = catalog.get();
  deps.audit = audit.get();
  deps.passwords = &workers->passwords;
  deps.known_passwords = &workers->known_passwords;
  deps.identities = &workers->identities;
  deps.chores = &workers->admin;
  deps.bodies = &workers->statements;
  deps.downloads = &workers->downloads;
  deps.uploads = &workers->uploads;
  deps.sql = engine.get();
  deps.files = file_service.get();
  deps.topics = broker.get();
#if KDB_LIVE
  deps.sessions = hub.get();
#endif
  deps.activity = activity.get();
  deps.store = store.get();
  deps.recover_store = [this] {
    // If the queue is full, the next request tries again.
    (void)workers->admin.TryRun("", [this] { store->TryToRecover(); });
  };
  deps.request_memory = request_memory;
  deps.send_memory = send_memory.get();
  deps.memory_guard = memory_guard.get();
  deps.memory_report = [this] {
    return system::MemoryJson(system::ReadMemoryReport(system_tables->sources()));
  };
  deps.metrics = [this](PrometheusText* text) {
    metrics.AppendTo(text);
    const Status stats = system::AppendStats(system_tables->sources(), text);
    if (!stats.ok()) log->Warn("stats", "/metrics: {}", stats.message());
  };
  deps.max_sockets = files.sockets;
  deps.router = node == nullptr ? MakeRouter() : MakeNodeRouter();
  if (node != nullptr) {
    deps.cluster = &node->gate();
    deps.store_hangs = [this] { return node->StoreHangs(); };
    if (!follows) deps.leader_router = MakeRouter();
    deps.copy = copy.get();
    deps.forwards = &workers->forwards;
    deps.follows = follows;
    forwarder = std::make_unique<Forwarder>(
        &node->gate(), std::bind_front(&cluster::Node::Outcome, node), follows,
        std::chrono::seconds(config.execution.handler_timeout_seconds == 0
                                 ? 3600
                                 : config.execution.handler_timeout_seconds + 5));
    deps.forwarder = forwarder.get();
    if (follows) {
      authenticator->set_leader_refuses(
          [this](std::string_view token) { return forwarder->LeaderRefuses(token); });
    }
  }
  deps.version = kVersion;
  deps.build_date = BuildDate();
  KDB_ASSIGN_OR_RETURN(http, HttpServer::Start(deps, sockets));
  serving = http.get();
  serving.notify_all();
  if (reclaimer != nullptr) reclaimer->Start();
  if (restored) {
    // If this fails, the next start acts as after another restore, but keeps the data.
    const Status finished = cold::FinishRestore(config.storage.data_path);
    if (!finished.ok()) log->Warn("storage", "{}", finished.message());
  }
  if (!follows) jobs->Start(restored);
  return {};
}

Assembly::Assembly(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<Assembly>> Assembly::Open(ServerConfig config, Logger* log,
                                                 cluster::Node* node, Succession* before) {
  auto impl = std::make_unique<Impl>();
  impl->store = std::move(before->store);
  impl->started_micros = before->started_micros;
  impl->node = node;
  impl->follows = node != nullptr && node->Begin() != cluster::Duty::kLead;
  impl->config = std::move(config);
  impl->log = log;
  KDB_RETURN_IF_ERROR(impl->Open(&before->sockets));
  if (node != nullptr) node->OnServing();
  return std::unique_ptr<Assembly>(new Assembly(std::move(impl)));
}

Assembly::~Assembly() = default;

// Threads end before anything that they call: those that take requests, those that work on them,
// and last the one that commits, whose callbacks reach into every room (answers, catalog, accounts,
// live queries). What a callback still hands to the loops or the pool is refused there, which is
// why both outlive it.
void Assembly::Impl::Stop() {
  stopping = true;  // statements that run look at it and answer while connections still wait
  const bool keeps_store = next != nullptr;
  if (reclaimer != nullptr) reclaimer->Stop();
  if (broker != nullptr) broker->Stop();
  if (forwarder != nullptr) forwarder->Stop(keeps_store);
  if (http != nullptr) http->Stop(keeps_store ? &next->sockets : nullptr);
  if (jobs != nullptr) jobs->Stop();
  if (store != nullptr) keeps_store ? store->EndWaits() : store->PrepareToClose();
  if (workers != nullptr) workers->Stop();
  stops = "commits";
  if (executor != nullptr) {
    // What was submitted may still need ids, and is counted.
    shard::Command barrier;
    barrier.is_barrier = true;
    const bool done = executor->Execute(std::move(barrier)).status.ok();
    if (done && row_counts != nullptr && (node == nullptr || node->gate().HoldsLeaderLease())) {
      const Status saved = row_counts->Save();
      if (!saved.ok()) log->Warn("shard", "row counts are not saved: {}", saved.message());
    }
    if (done && counters != nullptr) {
      const Status returned = counters->ReturnReserves();
      if (!returned.ok()) log->Info("shard", "sequences will have gaps: {}", returned.message());
    }
    if (done && ids != nullptr) ids->ReturnReserve();
    executor->Stop();
  }
  stops = "nothing";
}

void Assembly::Stop() { impl_->Stop(); }

// Stopping waits for the commit thread. While that hangs, the server keeps taking the messages of
// other nodes, because they may need this node's log for their majority.
void Assembly::Impl::WaitForHungStore() {
  constexpr std::chrono::milliseconds kUsualStep{250};
  if (node->WaitForStep(kUsualStep)) return;
  log->Warn("cluster", "this node waits for its store before it takes up its next duty");
  http->EndSessions();
  jobs->Stop();
  stops = "commits";
  while (!node->WaitForStep(std::chrono::hours(1))) {
  }
}

void Assembly::StopForNext(Succession* next) {
  impl_->WaitForHungStore();
  impl_->next = next;
  impl_->Stop();
  impl_->store->set_cold_rows(nullptr);
  impl_->store->Resume();
  next->store = std::move(impl_->store);
}

std::string Assembly::Unfinished() const {
  const std::string statements = impl_->workers->Unfinished();
  return statements.empty() ? impl_->stops.load() : statements;
}

ActivityMonitor& Assembly::activity() { return *impl_->activity; }
int Assembly::job_alarm() const { return impl_->job_alarm->fd(); }

void Assembly::BeginDueJobs() {
  impl_->job_alarm->Clear();
  impl_->jobs->OnTimer();
}

uint16_t Assembly::port() const { return impl_->http->port(); }

void Assembly::Impl::RecordStatsIfDue(int64_t now) {
  // The server's own background work does not justify another record.
  if (follows || now < next_stats_micros || !activity->touched()) return;
  const bool first = next_stats_micros == 0;
  next_stats_micros = now + kStatsPeriodMicros;
  if (!first && !config.retention.enable_dba_stats) return;
  auto record = [this] {
    const Status status = system::RecordStatsSnapshot(system_tables->sources(), executor.get());
    if (!status.ok()) log->Warn("stats", "dba.stats: {}", status.message());
  };
  // A full queue does no harm: the next period writes another record.
  (void)workers->admin.TryRun("", std::move(record));
}

bool Assembly::Tick() {
  Impl& s = *impl_;
  const int64_t now = s.clock.MonotonicMicros();
  s.RecordStatsIfDue(now);
  s.engine->cache().Trim(now, false);
  const bool analytics_open = s.analytics != nullptr && s.analytics->ReleaseIfIdle(now) > 0;
  // A thread that ends brings back pages of code that BecomeQuiet has given away.
  return !analytics_open && s.workers->threads() == 0;
}

void Assembly::Impl::ShedCaches() {
  // Plans lie scattered over the heap and keep whole pages of it: making them again costs less.
  engine->cache().Trim(0, true);
  catalog->TrimCache();
  authenticator->TrimCache();
  users->TrimCache();
  broker->ReleaseMemory();
  store->ClearKeyCache();
  if (HttpServer* const server = serving.load(); server != nullptr) server->ReleaseMemory();
  if (store->IsWorthFlushing()) {
    ReturnFreeHeap();  // the buffer of the next log then has no pages until it is used
    if (const Status flushed = store->FlushMemtables(); !flushed.ok()) {
      log->Warn("storage", "cannot flush: {}", flushed.message());
    }
  }
  ReturnFreeHeap();
}

void Assembly::BecomeQuiet() {
  if (impl_->node != nullptr) impl_->node->ReleaseMemory();
  impl_->ShedCaches();
  impl_->vector_files->ReleaseMemory();
  impl_->store->ReleaseMemory();
  impl_->executor->ReleaseMemory();
  ReleaseThreadMemory();
  ReleaseIdleMemory();
}

}  // namespace kalamdb::server
