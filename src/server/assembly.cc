#include "server/assembly.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>

#include "auth/audit.h"
#include "auth/authenticator.h"
#include "auth/users.h"
#include "base/alarm.h"
#include "base/bytes.h"
#include "base/id_source.h"
#include "base/memory_guard.h"
#include "base/process_memory.h"
#include "base/secret_file.h"
#include "base/stop_token.h"
#include "catalog/meta_keys.h"
#include "cluster/file_entry.h"
#include "cold/backup_jobs.h"
#include "cold/flush_job.h"
#include "cold/segment_remover.h"
#include "cold/user_export.h"
#include "engine/engine.h"
#include "engine/file_service.h"
#include "engine/index_statements.h"
#include "engine/user_erasure.h"
#include "jobs/cleanup.h"
#include "jobs/eviction.h"
#include "jobs/jobs.h"
#include "jobs/purge.h"
#include "query/index_terms.h"
#include "query/view.h"
#include "server/client_address.h"
#include "server/cluster_control.h"
#include "server/features.h"
#include "server/file_budget.h"
#include "server/forwarder.h"
#include "server/http_server.h"
#include "server/telemetry.h"
#include "server/version.h"
#include "shard/counters.h"
#include "shard/local_executor.h"
#include "storage/format_file.h"
#include "system/dba_stats.h"
#include "system/dba_tables.h"
#include "system/memory_report.h"
#include "system/retention.h"
#include "system/stats.h"
#include "system/system_tables.h"
#include "topics/broker.h"
#include "topics/retention.h"
#include "vectors/index_files.h"

#if KDB_ANALYTICS
#include "cold/segment_reader.h"
#include "query/parquet_files.h"
#endif
#if KDB_LIVE
#include "live/hub.h"
#include "shard/counters.h"
#endif

namespace kalamdb::server {

namespace {

constexpr std::string_view kSnowflakeCounter = "snowflake";
constexpr std::string_view kRestoredCounter = "restored";  // HubDeps::restored_millis
constexpr int kSegmentBitsOfTerm = 24;
constexpr int64_t kStatsPeriodMicros = 30'000'000;
// Memtables below this stay: a flush would cost more than it gives back.
constexpr size_t kFlushWorthBytes = 32 << 10;
// How much larger than its text an INSERT of many short rows is while it is parsed and bound.
constexpr uint64_t kParsedSizeFactor = 16;

Result<int64_t> ReadCounter(const storage::HotStore& store, std::string_view name) {
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found, store.Get(storage::Family::kMeta,
                                                   catalog::CounterKey(name), nullptr, &value));
  if (!found) return int64_t{0};
  if (value.size() != sizeof(int64_t))
    return Corruption(fmt::format("counter {} is damaged", name));
  return LoadFixed<int64_t>(value.data());
}

Status MakeDirectories(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return StorageError(fmt::format("cannot create {}: {}", path, error.message()));
  return {};
}

// What an earlier run left of spilled queries and batches.
void CleanTemporary(const std::string& path) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(path, error))
    std::filesystem::remove_all(entry, error);
}

storage::StoreOptions StoreOptionsOf(const ServerConfig& config) {
  const RocksDbSection& r = config.storage.rocksdb;
  storage::StoreOptions o;
  o.sync_writes = r.sync_writes;
  o.block_cache_bytes = r.block_cache_size;
  o.max_background_jobs = r.max_background_jobs;
  std::copy(std::begin(config.memory.write_buffer_bytes),
            std::end(config.memory.write_buffer_bytes), std::begin(o.write_buffer_bytes));
  o.accept_lost_writes = r.accept_lost_writes;
  return o;
}

shard::RetentionRules RetentionRulesOf(const ServerConfig& config) {
  shard::RetentionRules rules;
  rules.default_retention_hours = config.retention.default_deleted_retention_hours;
  rules.flush_check_millis = static_cast<int64_t>(config.flush.check_interval_seconds) * 1000;
  rules.eviction_interval_millis =
      static_cast<int64_t>(config.stream.eviction_interval_seconds) * 1000;
  return rules;
}

}  // namespace

// Members in order of dependency: destroyed from the last to the first.
struct Assembly::Impl {
  ServerConfig config;
  Logger* log = nullptr;
  cluster::Node* node = nullptr;  // null: this server is alone
  bool follows = false;           // another node decides
  Succession* next = nullptr;     // see StopForNext
  SystemClock clock;
  std::unique_ptr<ActivityMonitor> activity;
  std::unique_ptr<Alarm> job_alarm;
  int64_t started_micros = 0;
  std::atomic<bool> stopping{false};
  std::atomic<const char*> stops{"connections"};  // what Stop waits for, besides statements
  StopToken server_stop;                          // of reads that nobody gave a token
  FileBudget files;
  std::unique_ptr<storage::HotStore> store;
  std::unique_ptr<catalog::Catalog> catalog;
  std::unique_ptr<cold::FileReplicas> file_replicas;  // null: this server is alone
  std::unique_ptr<cold::Storages> storages;
  std::unique_ptr<vectors::IndexFiles> vector_files;
  std::unique_ptr<shard::LocalExecutor> executor;
  std::unique_ptr<shard::Counters> counters;
  std::unique_ptr<jobs::Jobs> jobs;
  // Set before the first request.
  std::unique_ptr<cold::Uploads> uploads;
  jobs::RecurringWork* purge = nullptr;
  std::unique_ptr<engine::TransactionBook> transactions;
  jobs::RecurringWork* transaction_timeouts = nullptr;
  jobs::RecurringWork* eviction = nullptr;  // null: old events stay
  jobs::RecurringWork* topic_retention = nullptr;
  std::unique_ptr<topics::Broker> broker;
  std::unique_ptr<shard::RowCounts> row_counts;
  std::unique_ptr<IdSource> ids;
  std::unique_ptr<auth::Users> users;
  std::unique_ptr<auth::AuditLog> audit;
  std::unique_ptr<auth::Authenticator> authenticator;
  std::unique_ptr<MemoryGuard> memory_guard;  // null: the process has no budget
  std::unique_ptr<MemoryBudget> statement_memory;
  std::shared_ptr<MemoryBudget> request_memory;
  query::Sources sources;
  std::unique_ptr<query::AnalyticalEngine> analytics;
#if KDB_ANALYTICS
  std::unique_ptr<query::ParquetFiles> segment_files;
  std::unique_ptr<cold::SegmentReader> segment_reader;
#endif
  std::unique_ptr<cold::FlushJobs> flush_jobs;  // null: nothing writes segments
#if KDB_LIVE
  std::unique_ptr<live::Hub> hub;
#endif
  std::unique_ptr<system::SystemTables> system_tables;
  engine::StatementMetrics metrics;
  system::CostBook costs;
  system::RunningStatements running{&clock};
  std::unique_ptr<engine::Engine> engine;
  std::unique_ptr<engine::FileService> file_service;
  std::unique_ptr<Telemetry> telemetry;  // null: not configured
  std::unique_ptr<cluster::CopySource> copy;
  std::unique_ptr<Forwarder> forwarder;
  std::unique_ptr<HttpServer> http;
  // `http` once it serves: its threads ask for it while Open still has not returned.
  std::atomic<HttpServer*> serving{nullptr};
  std::unique_ptr<engine::Workers> workers;
  // dba.stats is written while the server works, not while it is idle: snapshots of idleness would
  // be its only activity.
  int64_t next_stats_micros = 0;

  ~Impl() { Stop(); }
  void Stop();
  void RecordStatsIfDue(int64_t now);
  Status Open(OpenSockets* sockets);
  bool restored = false;  // a backup took the data's place
  Status OpenFiles();
  Status OpenStore();
  Status OpenRooms();
  Status WriteCounter(std::string_view name, int64_t number);
  void ReserveIds(int64_t mark);
  // Gives back what only saves time.
  void ShedCaches();
  Status OpenJobs();
  cold::Storages::StorageOfUser StorageOfUser();
  void OpenTopics();
  system::SystemSources MakeSystemSources();
  engine::EngineDeps MakeEngineDeps();
};

Status Assembly::Impl::OpenFiles() {
  const std::string& data = config.storage.data_path;
  if (node != nullptr && cold::IsRestoreStaged(data)) {
    return InvalidOperation(
        "a backup waits to take the place of the data: start once without [cluster]");
  }
  KDB_ASSIGN_OR_RETURN(restored, cold::AdoptRestored(data));
  if (restored) log->Warn("storage", "a backup was restored; what was there is in before-restore/");
  KDB_RETURN_IF_ERROR(MakeDirectories(data + "/tmp"));
  KDB_RETURN_IF_ERROR(MakeDirectories(data + "/storage"));
  const shard::ShardMap shards;
  KDB_RETURN_IF_ERROR(
      storage::CheckOrCreateFormat(data, shards.user_shards, [&](int earlier) -> Status {
        KDB_ASSIGN_OR_RETURN(
            const std::string kept,
            cold::KeepData(data, fmt::format("before-format-{}", storage::kFormatVersion)));
        log->Warn("storage", "the data was of format {} and becomes {}; what was there is in {}/",
                  earlier, storage::kFormatVersion, kept);
        return {};
      }));
  storage::StoreOptions options = StoreOptionsOf(config);
  options.max_open_files = files.store;
  options.log = log;
  auto opened = storage::HotStore::Open(data + "/rocksdb", options);
  if (opened.code() == ErrorCode::kCorruption) {
    return Corruption(
        fmt::format("{}. Restore the data directory from a backup, or start once with "
                    "--accept-lost-writes to go on without what is lost",
                    opened.status().message()));
  }
  KDB_RETURN_IF_ERROR(opened.status());
  store = opened.Take();
  return {};
}

Status Assembly::Impl::OpenStore() {
  const std::string& data = config.storage.data_path;
  if (store == nullptr) KDB_RETURN_IF_ERROR(OpenFiles());
  const shard::ShardMap shards;
  CleanTemporary(data + "/tmp");
  if (node != nullptr) KDB_RETURN_IF_ERROR(node->Open(store.get()));
  catalog = std::make_unique<catalog::Catalog>(store.get());
  catalog->set_term_binder(query::BindIndexTerms);
  cold::StorageOptions storage_options;
  storage_options.data_path = data;
  if (node != nullptr) {
    file_replicas = std::make_unique<cluster::FileEntryWriter>(
        data, [this](std::string entry) { return node->AgreeOnFiles(std::move(entry)); });
  }
  storage_options.replicas = file_replicas.get();
  storage_options.shared_directories = config.cluster.shared_directories;
  storage_options.cache_bytes = config.storage.remote_cache_bytes;
  storage_options.connect_seconds = config.storage.connect_timeout_secs;
  storage_options.stall_seconds = config.storage.request_timeout_secs;
  storages = std::make_unique<cold::Storages>(catalog.get(), storage_options);
  workers = std::make_unique<engine::Workers>(config, log);
  server_stop.WatchServer(&stopping);
  // Within the store's directory: a restore or a copy from another node then takes them away.
  vector_files = std::make_unique<vectors::IndexFiles>(
      vectors::IndexFilesDeps{store.get(), data + "/rocksdb/vectors",
                              node == nullptr && config.storage.rocksdb.sync_writes, &clock, log,
                              &server_stop,
                              [this](std::function<void()> run) {
                                return workers->jobs.TryRun("vectors", std::move(run));
                              }},
      config.storage.rocksdb.accept_lost_writes);
  shard::PipelineOptions pipeline;
  pipeline.shards = shards;
  pipeline.catalog = catalog.get();
  pipeline.retention = RetentionRulesOf(config);
  pipeline.max_queued_bytes = config.memory.write_queue_bytes;
  pipeline.max_added_bytes = config.execution.max_write_bytes;
  pipeline.log = node;
  pipeline.follows = follows;
  if (node != nullptr) pipeline.worker_id = static_cast<int>(config.cluster.node_id);
  pipeline.on_record = [this](const shard::CommitRecord& record) {
    if (row_counts != nullptr) row_counts->Add(record);
    if (record.changes_meta()) vector_files->OnCommit(record.writes());
    if (follows) activity->Touch();  // otherwise requests do
  };
  pipeline.on_topics = [this](std::span<const shard::TopicEvent> events) {
    broker->OnCommit(events);
    topic_retention->DueBy(clock.WallMillis() + config.topics.retention_check_millis());
  };
  pipeline.on_eviction_due = [this](int64_t due_millis) {
    if (eviction != nullptr) eviction->DueBy(due_millis);
  };
  pipeline.on_flush_due = [this](int64_t due_millis) {
    if (flush_jobs != nullptr) flush_jobs->DueBy(due_millis);
  };
  pipeline.on_files_released = [this] {
    if (uploads != nullptr) uploads->CollectSoon();
  };
  pipeline.on_purge_due = [this](int64_t due_millis) {
    if (purge != nullptr) purge->DueBy(due_millis);
  };
  KDB_ASSIGN_OR_RETURN(executor, shard::LocalExecutor::Open(store.get(), &clock, log, pipeline));
  if (!follows) {
    KDB_ASSIGN_OR_RETURN(
        catalog::MetaChange first_records,
        catalog->PrepareFirstRecords({data + "/storage", config.storage.shared_tables_template,
                                      config.storage.user_tables_template},
                                     clock.WallMillis()));
    shard::Command seed;
    seed.meta = std::move(first_records);
    KDB_RETURN_IF_ERROR(executor->Execute(std::move(seed)).status);
  }
  KDB_ASSIGN_OR_RETURN(row_counts, shard::RowCounts::Open(store.get(), executor.get(), shards));
  if (restored) KDB_RETURN_IF_ERROR(WriteCounter(kRestoredCounter, clock.WallMillis()));
  KDB_ASSIGN_OR_RETURN(int64_t mark, ReadCounter(*store, kSnowflakeCounter));
  // What was there before the restore has given ids that the backup does not know of.
  if (restored)
    mark = std::max(mark, SnowflakeFloor(clock.WallMillis() + IdSource::kMostAheadMillis));
  ids = std::make_unique<IdSource>(&clock, pipeline.worker_id, mark,
                                   [this](int64_t next) { ReserveIds(next); });
  return {};
}

Status Assembly::Impl::WriteCounter(std::string_view name, int64_t number) {
  std::string value;
  AppendFixed<int64_t>(&value, number);
  catalog::MetaChange change;
  change.batch.Put(storage::Family::kMeta, catalog::CounterKey(name), value);
  return executor->Execute(std::move(change));
}

void Assembly::Impl::ReserveIds(int64_t mark) {
  std::string value;
  AppendFixed<int64_t>(&value, mark);
  shard::Command command;
  command.meta.emplace().batch.Put(storage::Family::kMeta, catalog::CounterKey(kSnowflakeCounter),
                                   value);
  command.done = [this](const shard::CommandOutcome& outcome) {
    if (outcome.status.ok()) return;
    log->Error("ids", "cannot reserve ids: {}", outcome.status.message());
    ids->ReserveFailed();
  };
  executor->Submit(std::move(command));
}

cold::Storages::StorageOfUser Assembly::Impl::StorageOfUser() {
  return [this](const std::string& id) -> Result<std::string> {
    KDB_ASSIGN_OR_RETURN(const auth::UserPtr user, users->Find(id));
    return user == nullptr ? std::string() : user->storage_id;
  };
}

Status Assembly::Impl::OpenJobs() {
  KDB_ASSIGN_OR_RETURN(job_alarm, Alarm::Create());
  jobs::JobsDeps d;
  d.store = store.get();
  d.executor = executor.get();
  d.clock = &clock;
  d.log = log;
  d.run_on_worker = [this](std::string_view what, std::function<void()> run) {
    engine::Job job;
    job.account = "system";
    job.what = what;
    job.run = std::move(run);
    return workers->jobs.Submit(std::move(job)) == engine::WorkerPool::Admission::kTaken;
  };
  d.set_timer = [this](int64_t micros) { job_alarm->Set(micros); };
  d.max_concurrent = config.jobs.max_concurrent;
  d.max_retries = config.jobs.max_retries;
  d.retry_backoff_ms = config.jobs.retry_backoff_ms;
  KDB_ASSIGN_OR_RETURN(jobs, jobs::Jobs::Open(d));
  uploads = std::make_unique<cold::Uploads>(
      cold::UploadDeps{store.get(), catalog.get(), storages.get(), executor.get(), ids.get(),
                       &clock, executor->shards(), StorageOfUser(),
                       config.files.max_files_per_folder},
      jobs.get());
  const auto remove_files = [this](TableId first, TableId last, const StopToken& stop) {
    std::unique_lock<cold::TurnMutex> working;
    if (flush_jobs != nullptr) working = std::unique_lock(*flush_jobs->working());
    // A backup that began before the drop has ended now, and later ones do not copy these uploads.
    // Deleting them may take long, so flushes go on meanwhile.
    if (working.mutex() != nullptr) working.unlock();
    for (TableId id = first; id <= last; ++id) {
      KDB_RETURN_IF_ERROR(uploads->RemoveFiles(storage::TablePrefix(id), stop));
    }
    if (working.mutex() != nullptr) working.lock();
    for (TableId id = first; id <= last; ++id) {
      KDB_RETURN_IF_ERROR(uploads->RemoveAll(storage::TablePrefix(id), stop));
    }
    return cold::RemoveSegments(*store, storages.get(), executor.get(), storage::TablePrefix(first),
                                storage::TablePrefix(last + 1));
  };
  jobs->Register(jobs::CleanupType(store.get(), remove_files));
  purge = jobs->Register(jobs::PurgeType(store.get(), catalog.get(), executor.get(), &clock,
                                         RetentionRulesOf(config)));
  if (config.stream.eviction_interval_seconds != 0) {
    eviction = jobs->Register(
        jobs::EvictionType(store.get(), catalog.get(), executor.get(), &clock,
                           static_cast<int64_t>(config.stream.eviction_interval_seconds) * 1000));
  }
  return {};
}

void Assembly::Impl::OpenTopics() {
  topics::BrokerDeps d;
  d.store = store.get();
  d.catalog = catalog.get();
  d.executor = executor.get();
  d.clock = &clock;
  d.visibility_millis = static_cast<int64_t>(config.topics.visibility_timeout_secs) * 1000;
  d.run_on_worker = [this](std::function<void()> run) {
    return workers->topics.TryRun("", std::move(run));
  };
  d.call_after = [this](int64_t millis, std::function<void()> call) {
    serving.wait(nullptr);  // a request may come before Open has ended
    serving.load()->loop(0)->CallAfter(millis, std::move(call));
  };
  broker = std::make_unique<topics::Broker>(std::move(d));
  executor->AddMetaListener(broker.get());
  jobs->Register(topics::TopicCleanupType(store.get()));
  topic_retention = jobs->Register(topics::RetentionType(
      store.get(), catalog.get(), executor.get(), &clock, config.topics.retention_check_millis()));
}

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
    s.cluster = [this] { return ClusterStateOf(*node); };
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
    transactions->ForEach([&](const engine::TransactionBook::Info& t) {
      return visit({t.id, t.owner, t.lasting ? "SqlSession" : "SqlBatch", t.state, t.age_millis,
                    t.idle_millis, t.rows, t.bytes, t.tables, t.snapshot_seq});
    });
  };
  s.writer = [this] {
    const shard::LocalExecutor::Stats stats = executor->stats();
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
#endif
    if (analytics != nullptr) add("analytics", "duckdb", analytics->memory_bytes());
  };
  s.plan_view = [this](const catalog::ViewInfo& view, const query::PlanOptions& how) {
    return query::PlanView(view, sources, analytics.get(), how);
  };
  s.cached_plans = [this] { return engine == nullptr ? size_t{0} : engine->cache().entries(); };
  return s;
}

engine::EngineDeps Assembly::Impl::MakeEngineDeps() {
  engine::EngineDeps d;
  d.config = &config;
  d.clock = &clock;
  d.log = log;
  d.sources = sources;
  d.analytics = analytics.get();
  d.executor = executor.get();
  d.row_counts = row_counts.get();
  d.users = users.get();
  d.authenticator = authenticator.get();
  d.audit = audit.get();
  d.jobs = jobs.get();
  d.flush_jobs = flush_jobs.get();
  d.uploads = uploads.get();
  d.topics = broker.get();
  d.topic_retention = topic_retention;
  d.transactions = transactions.get();
  d.workers = workers.get();
  d.metrics = &metrics;
  d.costs = &costs;
  d.running = &running;
  d.memory_guard = memory_guard.get();
  d.activity = activity.get();
  d.stopping = &stopping;
#if KDB_LIVE
  d.kill_live_query = [this](std::string_view id) { return hub->Kill(id); };
#endif
  if (node != nullptr) {
    d.change_cluster = [this](const sql::ClusterChange& change) {
      return ChangeCluster(node, store.get(), change);
    };
  }
  return d;
}

Status Assembly::Impl::OpenRooms() {
  users = std::make_unique<auth::Users>(store.get(), executor.get(), &clock);
  audit = std::make_unique<auth::AuditLog>(store.get(), executor.get(), &clock);
  KDB_RETURN_IF_ERROR(OpenJobs());
  OpenTopics();
  if (config.auth.jwt_secret.empty()) {
    KDB_ASSIGN_OR_RETURN(config.auth.jwt_secret,
                         ReadOrCreateSecret(config.storage.data_path + "/signing-key"));
  }
  authenticator = std::make_unique<auth::Authenticator>(
      config.auth, users.get(), &clock,
      [this](std::function<void()> run) { return workers->admin.TryRun("", std::move(run)); },
      config.rate_limit.max_auth_requests_per_ip_per_sec, log);
  sources.store = store.get();
  sources.catalog = catalog.get();
  sources.storages = storages.get();
  sources.ids = ids.get();
  counters = std::make_unique<shard::Counters>(store.get(), executor.get());
  sources.counters = counters.get();
  sources.vectors = vector_files.get();
  sources.stop = &server_stop;
  if (config.memory.budget != 0) {
    memory_guard = std::make_unique<MemoryGuard>(config.memory.budget, [this](bool caches) {
      (void)workers->admin.TryRun("", [this, caches] { caches ? ShedCaches() : ReturnFreeHeap(); });
    });
  }
  statement_memory = std::make_unique<MemoryBudget>(config.execution.memory_limit);
  sources.memory = statement_memory.get();
  request_memory = std::make_shared<MemoryBudget>(config.performance.max_request_memory_bytes);

  engine::TransactionDeps transaction_deps;
  transaction_deps.config = &config;
  transaction_deps.clock = &clock;
  transaction_deps.store = store.get();
  transaction_deps.shards = executor->shards();
  transaction_deps.ids = ids.get();
  transaction_deps.memory = statement_memory.get();
  transaction_deps.expire_by = [this](int64_t unix_millis) {
    transaction_timeouts->DueBy(unix_millis);
  };
  transactions = std::make_unique<engine::TransactionBook>(transaction_deps);
  transaction_timeouts = jobs->Register(engine::TransactionTimeouts(transactions.get()));

#if KDB_LIVE
  live::HubDeps hub_deps;
  hub_deps.config = &config;
  hub_deps.clock = &clock;
  hub_deps.log = log;
  hub_deps.sources = sources;
  hub_deps.shards = executor->shards();
  KDB_ASSIGN_OR_RETURN(hub_deps.restored_millis, ReadCounter(*store, kRestoredCounter));
  hub_deps.authenticator = authenticator.get();
  if (!follows) hub_deps.topics = broker.get();
  hub_deps.run_blocking = [this](const std::string& user, std::function<void()> run) {
    return workers->pages.TryRun(user, std::move(run));
  };
  hub_deps.run_answer = [this](const std::string& queue, std::function<void()> run) {
    return workers->answers.TryRun(queue, std::move(run));
  };
  hub_deps.analytics = [this] { return analytics.get(); };
  hub_deps.run_for_issuer = [this](const std::string& client, std::function<void()> run) {
    const std::optional<IpAddress> address = IpAddress::Parse(client);
    return workers->identities.TryRun(address ? address->Network().ToString() : client,
                                      std::move(run));
  };
  hub_deps.when_worker_free = [this](std::function<void()> f) {
    return workers->pages.WhenRoom(std::move(f));
  };
  hub_deps.on_activity = [this] { activity->Touch(); };
  hub = std::make_unique<live::Hub>(hub_deps);
  executor->set_listener(hub.get());
  catalog->set_on_view_changed([this] { hub->OnViewChanged(); });
  users->set_on_rights_changed([this](std::string_view user) { hub->OnRightsChanged(user); });
#endif
  catalog->set_on_table_changed(
      [this](const catalog::TableInfo& old, const catalog::TablePtr& current) {
        if (current == nullptr || current->id != old.id) row_counts->Forget(old.id);
        if (old.schema->has_files()) uploads->CollectSoon();  // such a column may be gone
#if KDB_LIVE
        hub->OnTableChanged(old, current);
#endif
      });

  system_tables = std::make_unique<system::SystemTables>(MakeSystemSources());
  sources.virtual_tables = system_tables.get();
  system::RegisterRetention(system_tables->sources(), executor.get(), jobs.get());
#if KDB_ANALYTICS
  query::AnalyticsOptions analytics_options;
  analytics_options.memory_limit_bytes = config.datafusion.memory_limit;
  analytics_options.beside_limit_bytes = config.memory.beside_analytics_bytes;
  analytics_options.temp_directory = config.storage.data_path + "/tmp";
  analytics_options.threads = static_cast<int>(config.datafusion.query_parallelism);
  analytics_options.memory_elsewhere = [this] {
    return statement_memory->taken() + kParsedSizeFactor * request_memory->taken() +
           store->MemtableBytes();
  };
  analytics_options.directories = storages->Directories();
  analytics_options.directories.push_back(config.storage.data_path + "/exports");
  analytics = std::make_unique<query::AnalyticalEngine>(sources, analytics_options);
  segment_files = std::make_unique<query::ParquetFiles>(analytics.get(), &sources);
  segment_reader = std::make_unique<cold::SegmentReader>(store.get(), catalog.get(), storages.get(),
                                                         segment_files.get());
  store->set_cold_rows(segment_reader.get());
  cold::FlushDeps flush_deps;
  flush_deps.store = store.get();
  flush_deps.catalog = catalog.get();
  flush_deps.executor = executor.get();
  flush_deps.storages = storages.get();
  flush_deps.files = segment_files.get();
  flush_deps.reader = segment_reader.get();
  flush_deps.clock = &clock;
  flush_deps.shards = executor->shards();
  flush_deps.storage_of_user = StorageOfUser();
  flush_deps.first_number = cold::FirstSegmentNumber(config.storage.data_path);
  if (node != nullptr) {
    // One that led before may still write files: each term has names of its own.
    flush_deps.first_number =
        std::max(flush_deps.first_number, node->leads_in() << kSegmentBitsOfTerm);
  }
  auto segment_jobs = std::make_unique<cold::FlushJobs>(flush_deps, config.flush.max_segments);
  segment_jobs->Register(jobs.get(), catalog.get());
  cold::RegisterBackupJobs(
      jobs.get(), {store.get(), catalog.get(), storages.get(), &clock, config.storage.data_path},
      segment_jobs->working());
  cold::RegisterExportJobs(jobs.get(),
                           {store.get(), catalog.get(), segment_files.get(), &clock,
                            config.storage.data_path, file_replicas.get(), storages.get()},
                           segment_jobs->working());
  flush_jobs = std::move(segment_jobs);
#endif
  engine = std::make_unique<engine::Engine>(MakeEngineDeps());
  file_service = std::make_unique<engine::FileService>(MakeEngineDeps());
  jobs->Register(engine::ErasureType(MakeEngineDeps()));
  jobs->Register(engine::IndexType(MakeEngineDeps()));

  authenticator->issuers().set_stopping(&stopping);
  if (follows) return {};  // the leader has done the rest
  KDB_RETURN_IF_ERROR(authenticator->EnsureRoot(config.auth.root_password));
  KDB_RETURN_IF_ERROR(users->LinkOldAccounts());
  KDB_RETURN_IF_ERROR(system::EnsureDbaTables(catalog.get(), executor.get(), clock.WallMillis()));
  if (config.postgres.port == 0) return {};
  return system::EnsurePublicNamespace(catalog.get(), executor.get(), clock.WallMillis());
}

Status Assembly::Impl::Open(OpenSockets* sockets) {
  started_micros = clock.MonotonicMicros();
  KDB_ASSIGN_OR_RETURN(activity, ActivityMonitor::Create());
  KDB_ASSIGN_OR_RETURN(files, ShareOutFiles(RaiseOpenFileLimit(), config));
  KDB_RETURN_IF_ERROR(OpenStore());
  KDB_RETURN_IF_ERROR(OpenRooms());
  if (config.logging.otlp.enabled) {
    telemetry = std::make_unique<Telemetry>(config.logging.otlp, &clock, log);
  }
  ServerDeps deps;
  deps.config = &config;
  deps.telemetry = telemetry.get();
  deps.clock = &clock;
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
    // Refused by a full queue: the next one who asks does it.
    (void)workers->admin.TryRun("", [this] { store->TryToRecover(); });
  };
  deps.request_memory = request_memory;
  deps.memory_report = [this] {
    return system::MemoryJson(system::ReadMemoryReport(system_tables->sources()));
  };
  deps.metrics = [this](PrometheusText* text) {
    metrics.AppendTo(text);
    const Status stats = system::AppendStats(system_tables->sources(), text);
    if (!stats.ok()) log->Warn("stats", "/metrics: {}", stats.message());
  };
  deps.max_sockets = files.sockets;
  if (node != nullptr) {
    copy = std::make_unique<cluster::CopySource>(node, store.get(), config.storage.data_path);
    deps.cluster = node;
    deps.copy = copy.get();
    deps.forwards = &workers->forwards;
    deps.follows = follows;
    forwarder = std::make_unique<Forwarder>(
        node, follows,
        std::chrono::seconds(config.execution.handler_timeout_seconds == 0
                                 ? 3600
                                 : config.execution.handler_timeout_seconds + 5));
    deps.forwarder = forwarder.get();
  }
  deps.version = kVersion;
  deps.build_date = BuildDate();
  KDB_ASSIGN_OR_RETURN(http, HttpServer::Start(deps, sockets));
  serving = http.get();
  serving.notify_all();
  if (!follows) jobs->Start(restored);
  return {};
}

Assembly::Assembly(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<Assembly>> Assembly::Open(ServerConfig config, Logger* log,
                                                 cluster::Node* node, Succession* before) {
  auto impl = std::make_unique<Impl>();
  impl->store = std::move(before->store);
  impl->node = node;
  impl->follows = node != nullptr && node->Begin() != cluster::Duty::kLead;
  impl->config = std::move(config);
  impl->log = log;
  KDB_RETURN_IF_ERROR(impl->Open(&before->sockets));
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
  if (broker != nullptr) broker->Stop();
  if (forwarder != nullptr) forwarder->Stop(keeps_store);
  if (http != nullptr) http->Stop(keeps_store ? &next->sockets : nullptr);
  if (jobs != nullptr) jobs->Stop();
  if (store != nullptr) keeps_store ? store->EndWaits() : store->PrepareToClose();
  if (workers != nullptr) workers->Stop();
  stops = "commits";
  if (executor != nullptr) {
    // What was submitted may still need ids, and is counted.
    const bool done = executor->Execute(shard::Command()).status.ok();
    if (done && row_counts != nullptr && (node == nullptr || node->MayRead())) {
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

void Assembly::StopForNext(Succession* next) {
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
  // What the server does by itself is no reason to write more.
  if (follows || now < next_stats_micros || !activity->touched()) return;
  const bool first = next_stats_micros == 0;
  next_stats_micros = now + kStatsPeriodMicros;
  if (!first && !config.retention.enable_dba_stats) return;
  auto record = [this] {
    const Status status = system::RecordStatsSnapshot(system_tables->sources(), executor.get());
    if (!status.ok()) log->Warn("stats", "dba.stats: {}", status.message());
  };
  // Refused by a full queue is no loss: the next period brings another.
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
  broker->ReleaseMemory();
  if (HttpServer* const server = serving.load(); server != nullptr) server->ReleaseMemory();
  if (store->MemtableBytes() > kFlushWorthBytes) {
    if (const Status flushed = store->FlushMemtables(); !flushed.ok()) {
      log->Warn("storage", "cannot flush: {}", flushed.message());
    }
  }
  ReturnFreeHeap();
}

void Assembly::BecomeQuiet() {
  impl_->ShedCaches();
  impl_->vector_files->ReleaseMemory();
  impl_->store->ReleaseMemory();
  impl_->executor->ReleaseMemory();
  ReleaseThreadMemory();
  ReleaseIdleMemory();
}

}  // namespace kalamdb::server
