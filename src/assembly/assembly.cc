// Starts serving when the layers are open, looks after them, and stops them in order.
#include "assembly/assembly.h"

#include "assembly/network_layer.h"
#include "base/characters.h"
#include "base/process_memory.h"
#include "sql/redact.h"
#include "system/dba_stats.h"

namespace kalamdb::server {

namespace {

constexpr int64_t kStatsPeriodMicros = 30'000'000;

}  // namespace

// Each layer is made from those before it, and is destroyed before them. A layer reaches those
// above it only through this class, through their listeners, or through Runtime::serving.
struct Assembly::Impl final : shard::CommitObserver {
  Impl(ServerConfig config, Logger* log, ProcessParts* parts, cluster::Node* node, bool follows)
      : process(*parts), runtime{std::move(config), log, node, follows, parts->started_micros} {}
  // Threads run through all layers, so they end before any layer does, also after a failed Open.
  ~Impl() override { Stop(); }

  Status Open(Succession* before);
  void Stop();
  void WaitForHungStore();
  void RecordStatsIfDue(int64_t now);
  void MergeRowFilesIfDue();
  void ShedCaches();
  void OnApplied(const shard::CommitRecord& record) override { data.OnApplied(record); }
  void OnDecided(const shard::DueWork& due,
                 std::span<const shard::TopicEvent> topic_events) override {
    services.OnDecided(due, topic_events);
    sql.OnDecided(due);
  }

  ProcessParts& process;
  Runtime runtime;
  DataLayer data{&runtime};
  ServiceLayer services{&runtime, &data};
  SqlLayer sql{&runtime, &data, &services};
  NetworkLayer network{&runtime, &data, &services, &sql};

  Succession* next = nullptr;                     // see StopForNext
  std::atomic<const char*> stops{"connections"};  // what Stop waits for, besides the jobs of pools
  bool has_stopped = false;
  // dba.stats is written while the server works, not while it is idle: snapshots of idleness would
  // be its only activity.
  int64_t next_stats_micros = 0;
};

Status Assembly::Impl::Open(Succession* before) {
  KDB_RETURN_IF_ERROR(runtime.Open([this] { ShedCaches(); }));
  KDB_RETURN_IF_ERROR(data.Open(std::move(before->store), this));
  KDB_RETURN_IF_ERROR(services.Open());
  services.authenticator->issuers().Adopt(process.issuer_keys);
  KDB_RETURN_IF_ERROR(sql.Open());
  services.users->set_on_rights_changed([this](std::string_view user) {
    sql.OnRightsChanged(user);
    if (HttpServer* const server = runtime.serving.load()) server->OnRightsChanged(user);
  });
  if (!runtime.follows) KDB_RETURN_IF_ERROR(services.EnsureRecords());
  data.StartFollowing();
  KDB_RETURN_IF_ERROR(network.Open(&process, &before->sockets));
  services.StartWork();
  return {};
}

Assembly::Assembly(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<Assembly>> Assembly::Open(ServerConfig config, Logger* log,
                                                 ProcessParts* process, cluster::Node* node,
                                                 Succession* before) {
  const bool follows = node != nullptr && node->Begin() != cluster::Duty::kLead;
  auto impl = std::make_unique<Impl>(std::move(config), log, process, node, follows);
  KDB_RETURN_IF_ERROR(impl->Open(before));
  if (node != nullptr) node->OnServing();
  return std::unique_ptr<Assembly>(new Assembly(std::move(impl)));
}

Assembly::~Assembly() = default;

// Threads end before anything that they call: those that take requests, those that work on them,
// and last the one that commits, whose callbacks reach into every room (answers, catalog, accounts,
// live queries). What a callback still hands to the loops or the pool is refused there, which is
// why both outlive it.
void Assembly::Impl::Stop() {
  // Running statements check this flag, and so answer before their connections close.
  runtime.stopping = true;
  const bool keeps_store = next != nullptr;
  if (services.reclaimer != nullptr) services.reclaimer->Stop();
  if (services.broker != nullptr) services.broker->Stop();
  network.Stop(keeps_store ? &next->sockets : nullptr);
  stops = "workers";
  if (services.jobs != nullptr) services.jobs->Stop();
  if (data.store != nullptr) keeps_store ? data.store->EndWaits() : data.store->PrepareToClose();
  if (runtime.workers != nullptr) runtime.workers->Stop();
  stops = "commits";
  if (!std::exchange(has_stopped, true) && services.authenticator != nullptr && runtime.Leads()) {
    const Status saved = services.authenticator->SaveLogins();
    if (!saved.ok()) runtime.log->Warn("auth", "logins are not saved: {}", saved.message());
  }
  data.StopCommits();
  stops = "nothing";
}

void Assembly::Stop() { impl_->Stop(); }

// Stopping waits for the commit thread. While that hangs, the server keeps taking the messages of
// other nodes, because they may need this node's log for their majority.
void Assembly::Impl::WaitForHungStore() {
  constexpr std::chrono::milliseconds kUsualStep{250};
  if (runtime.node->WaitForStep(kUsualStep)) return;
  runtime.log->Warn("cluster", "this node waits for its store before it takes up its next duty");
  network.http->EndSessions();
  services.jobs->Stop();
  stops = "commits";
  while (!runtime.node->WaitForStep(std::chrono::hours(1))) {
  }
}

void Assembly::StopForNext(Succession* next) {
  impl_->WaitForHungStore();
  impl_->next = next;
  impl_->Stop();
  impl_->data.store->set_cold_rows(nullptr);
  impl_->data.store->set_memory_guard(nullptr);
  impl_->data.store->Resume();
  next->store = std::move(impl_->data.store);
  impl_->process.issuer_keys = impl_->services.authenticator->issuers().cache();
}

std::string Assembly::Unfinished() const {
  constexpr size_t kLoggedTextBytes = 300;
  std::string text = impl_->stops.load();
  for (const workers::RunningJob& job : impl_->runtime.workers->Unfinished()) {
    text += fmt::format("; {} for {} s in {}", job.account, job.seconds, job.pool);
    if (!job.what.empty())
      text += ": " + sql::RedactSecrets(CutAtCharacter(job.what, kLoggedTextBytes));
  }
  return text;
}

ActivityMonitor& Assembly::activity() { return *impl_->runtime.activity; }
int Assembly::job_alarm() const { return impl_->services.job_alarm->fd(); }

void Assembly::BeginDueJobs() {
  impl_->services.job_alarm->Clear();
  impl_->services.jobs->OnTimer();
}

uint16_t Assembly::port() const { return impl_->network.http->port(); }

void Assembly::Impl::RecordStatsIfDue(int64_t now) {
  // The server's own background work does not justify another record.
  if (runtime.follows || now < next_stats_micros || !runtime.activity->touched()) return;
  const bool first = next_stats_micros == 0;
  next_stats_micros = now + kStatsPeriodMicros;
  if (!first && !runtime.config.retention.enable_dba_stats) return;
  auto record = [this] {
    const Status status =
        system::RecordStatsSnapshot(sql.system_tables->sources(), data.executor.get());
    if (!status.ok()) runtime.log->Warn("stats", "dba.stats: {}", status.message());
  };
  // A full queue does no harm: the next period writes another record.
  (void)runtime.workers->admin.TryRun("", std::move(record));
}

// Each node of a cluster has files of its own, so this is no job.
void Assembly::Impl::MergeRowFilesIfDue() {
  if (!data.store->IsWorthMergingRowFiles()) return;
  (void)runtime.workers->jobs.TryRun("row files", [this] {
    constexpr int kMostRuns = 4;  // jobs may wait for this thread
    for (int run = 0; run < kMostRuns && data.store->IsWorthMergingRowFiles(); ++run)
      data.store->MergeRowFiles(&runtime.stopping);
  });
}

bool Assembly::Tick() {
  Impl& s = *impl_;
  const int64_t now = s.runtime.clock.MonotonicMicros();
  s.RecordStatsIfDue(now);
  s.MergeRowFilesIfDue();
  s.sql.engine->cache().Trim(now, false);
  const bool analytics_open = s.sql.analytics != nullptr && s.sql.analytics->ReleaseIfIdle(now) > 0;
  // A thread that ends brings back pages of code that BecomeQuiet has given away.
  return !analytics_open && s.runtime.workers->threads() == 0;
}

void Assembly::Impl::ShedCaches() {
  // Plans lie scattered over the heap and keep whole pages of it: making them again costs less.
  sql.engine->cache().Trim(0, true);
  data.catalog->TrimCache();
  services.authenticator->TrimCache();
  services.users->TrimCache();
  services.broker->ReleaseMemory();
  data.store->ClearKeyCache();
  if (HttpServer* const server = runtime.serving.load(); server != nullptr) server->ReleaseMemory();
  if (data.store->IsWorthFlushing()) {
    ReturnFreeHeap();  // the buffer of the next log then has no pages until it is used
    if (const Status flushed = data.store->FlushMemtables(); !flushed.ok()) {
      runtime.log->Warn("storage", "cannot flush: {}", flushed.message());
    }
  }
  ReturnFreeHeap();
}

void Assembly::BecomeQuiet() {
  if (impl_->runtime.node != nullptr) impl_->runtime.node->ReleaseMemory();
  impl_->ShedCaches();
  impl_->data.vector_files->ReleaseMemory();
  impl_->data.store->MergeSmallFiles();
  impl_->data.store->ReleaseMemory();
  impl_->data.executor->ReleaseMemory();
  ReleaseThreadMemory();
  ReleaseIdleMemory();
}

}  // namespace kalamdb::server
