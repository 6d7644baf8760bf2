// The second step of a start: the rooms above the store, and their jobs.
#include "admin/user_erasure.h"
#include "analytics/parquet_files.h"
#include "assembly/parts.h"
#include "base/process_memory.h"
#include "base/secret_file.h"
#include "cold/backup_jobs.h"
#include "cold/segment_remover.h"
#include "cold/user_export.h"
#include "ddl/constraint_validation.h"
#include "ddl/index_statements.h"
#include "jobs/cleanup.h"
#include "jobs/eviction.h"
#include "jobs/purge.h"
#include "net/client_address.h"
#include "system/dba_tables.h"
#include "system/retention.h"
#include "topics/retention.h"

namespace kalamdb::server {

cold::Storages::StorageOfUser Assembly::Impl::StorageOfUser() {
  return [this](const std::string& id) -> Result<std::string> {
    KDB_ASSIGN_OR_RETURN(const auth::UserPtr user, users->Find(id));
    return user == nullptr ? std::string() : user->storage_id;
  };
}

void Assembly::Impl::CallAfter(int64_t millis, std::function<void()> call) {
  serving.wait(nullptr);  // a request may come before Open has ended
  serving.load()->loop(0)->CallAfter(millis, std::move(call));
}

void Assembly::Impl::OpenReclaimer() {
  cluster::ReclaimerDeps d{node, copy.get(), store.get(), executor.get(), &clock, log};
  d.storages = storages.get();
  d.erasure_delay_millis = int64_t{config.cluster.erasure_delay_secs} * 1000;
  d.run_on_worker = [this](std::function<void()> run) {
    activity->Touch();  // so that a quiet step follows
    return workers->jobs.TryRun("system", std::move(run));
  };
  d.call_after = std::bind_front(&Impl::CallAfter, this);
  reclaimer = std::make_unique<cluster::Reclaimer>(std::move(d));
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
  if (reclaimer != nullptr)
    d.reclaim_on_replicas = std::bind_front(&cluster::Reclaimer::Order, reclaimer.get());
  d.max_concurrent = config.jobs.max_concurrent;
  d.max_retries = config.jobs.max_retries;
  d.retry_backoff_ms = config.jobs.retry_backoff_ms;
  KDB_ASSIGN_OR_RETURN(jobs, jobs::Jobs::Open(d));
  uploads = std::make_unique<cold::Uploads>(
      cold::UploadDeps{store.get(), catalog.get(), storages.get(), executor.get(), ids.get(),
                       &clock, executor->shards(), StorageOfUser(),
                       config.files.max_files_per_folder},
      jobs.get());
  const auto remove_files = [this](TableId first, TableId last,
                                   const jobs::JobContext& job) -> Result<bool> {
    std::vector<std::string> tables;
    for (TableId id = first; id <= last; ++id) tables.push_back(storage::TablePrefix(id));
    KDB_ASSIGN_OR_RETURN(const bool done, uploads->RemoveParts(tables, job.files, job.stop));
    if (!done) return false;
    KDB_RETURN_IF_ERROR(cold::RemoveSegments(*store, storages.get(), executor.get(),
                                             storage::TablePrefix(first),
                                             storage::TablePrefix(last + 1)));
    return true;
  };
  jobs->Register(jobs::CleanupType(store.get(), remove_files));
  purge = jobs->Register(
      jobs::PurgeType(store.get(), catalog.get(), executor.get(), &clock, RetentionRules()));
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
  d.call_after = std::bind_front(&Impl::CallAfter, this);
  broker = std::make_unique<topics::Broker>(std::move(d));
  executor->AddMetaListener(broker.get());
  jobs->Register(topics::TopicCleanupType(store.get()));
  topic_retention = jobs->Register(topics::RetentionType(
      store.get(), catalog.get(), executor.get(), &clock, config.topics.retention_check_millis()));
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

void Assembly::Impl::OpenLive() {
#if KDB_LIVE
  live::HubDeps hub_deps;
  hub_deps.config = &config;
  hub_deps.clock = &clock;
  hub_deps.log = log;
  hub_deps.sources = sources;
  hub_deps.send_memory = send_memory.get();
  hub_deps.shards = executor->shards();
  hub_deps.restored_millis = restored_millis;
  hub_deps.authenticator = authenticator.get();
  if (!follows) hub_deps.topics = broker.get();
  if (node != nullptr) {
    hub_deps.when_all_applied = [this](std::function<void(bool)> f) {
      if (follows) return node->WhenAllApplied(std::bind_front(std::move(f), true));
      // A follower may have applied the record that the commit thread is still writing here.
      shard::Command nothing;
      nothing.done = [f = std::move(f)](const shard::CommandOutcome& o) { f(o.status.ok()); };
      executor->Submit(std::move(nothing));
    };
  }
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
}

void Assembly::Impl::OpenAnalytics() {
#if KDB_ANALYTICS
  analytics::AnalyticsOptions analytics_options;
  analytics_options.memory_limit_bytes = config.datafusion.memory_limit;
  analytics_options.beside_limit_bytes = config.memory.beside_analytics_bytes;
  analytics_options.spill_prefix = config.storage.data_path + "/tmp/spill";
  analytics_options.threads = static_cast<int>(config.datafusion.query_parallelism);
  analytics_options.memory_elsewhere = [this] {
    return statement_memory->taken() + kParsedSizeFactor * request_memory->taken() +
           store->MemtableBytes();
  };
  analytics_options.directories = storages->Directories();
  analytics_options.directories.push_back(config.storage.data_path + "/exports");
  auto duckdb = std::make_unique<analytics::DuckDbEngine>(sources, analytics_options);
  segment_files = std::make_unique<analytics::ParquetFiles>(duckdb.get(), &sources);
  analytics = std::move(duckdb);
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
    std::string random(6, '\0');
    RandomBytes(random.data(), random.size());
    flush_deps.writer = HexEncode(random);
  }
  auto segment_jobs = std::make_unique<cold::FlushJobs>(flush_deps, config.flush.max_segments);
  segment_jobs->Register(jobs.get(), catalog.get());
  cold::RegisterBackupJobs(
      jobs.get(), {store.get(), catalog.get(), storages.get(), &clock, config.storage.data_path});
  cold::RegisterExportJobs(jobs.get(),
                           {store.get(), catalog.get(), segment_files.get(), &clock,
                            config.storage.data_path, file_replicas.get(), storages.get()});
  flush_jobs = std::move(segment_jobs);
#endif
}

Status Assembly::Impl::OpenRooms() {
  users = std::make_unique<auth::Users>(store.get(), executor.get(), &clock,
                                        config.memory.account_cache_bytes);
  audit = std::make_unique<auth::AuditLog>(store.get(), executor.get(), &clock);
  if (node != nullptr) {
    copy = std::make_unique<cluster::CopySource>(node, store.get(), config.storage.data_path);
    OpenReclaimer();
  }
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
  authenticator->set_audit(audit.get());
  sources.store = store.get();
  sources.catalog = catalog.get();
  sources.storages = storages.get();
  sources.ids = ids.get();
  sources.clock = &clock;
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
  if (memory_guard != nullptr) sources.syntax_memory = sources.memory;
  filter_memory = std::make_unique<MemoryBudget>(config.memory.live_filter_bytes);
  sources.filter_memory = filter_memory.get();
  send_memory = std::make_unique<SendMemory>(config.websocket.max_unsent_bytes);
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

  OpenLive();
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
  OpenAnalytics();
  engine = std::make_unique<engine::Engine>(MakeEngineDeps());
  file_service = std::make_unique<engine::FileService>(MakeEngineDeps());
  jobs->Register(admin::ErasureType(MakeEngineDeps()));
  jobs->Register(ddl::IndexType(MakeEngineDeps()));
  jobs->Register(ddl::ValidationType(MakeEngineDeps()));

  authenticator->issuers().set_stopping(&stopping);
  if (follows) return {};  // the leader has done the rest
  KDB_RETURN_IF_ERROR(authenticator->EnsureRoot(config.auth.root_password));
  KDB_RETURN_IF_ERROR(users->LinkOldAccounts());
  if (restored) {
    // The entry of the statement went away with the former data.
    catalog::MetaChange change;
    audit->AddTo(&change, {.actor = "system",
                           .action = "RESTORE_DATABASE",
                           .target = config.storage.data_path,
                           .details = "The backup took effect"});
    KDB_RETURN_IF_ERROR(executor->Execute(std::move(change)));
  }
  KDB_RETURN_IF_ERROR(system::EnsureDbaTables(catalog.get(), executor.get(), clock.WallMillis()));
  if (config.postgres.port == 0) return {};
  return system::EnsurePublicNamespace(catalog.get(), executor.get(), clock.WallMillis());
}

}  // namespace kalamdb::server
