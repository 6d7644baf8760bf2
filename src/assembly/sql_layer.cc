#include "assembly/sql_layer.h"

#include "admin/user_erasure.h"
#include "analytics/parquet_files.h"
#include "assembly/cluster_control.h"
#include "backup/backup_jobs.h"
#include "backup/restore.h"
#include "backup/user_export.h"
#include "cold/segment_paths.h"
#include "ddl/constraint_validation.h"
#include "ddl/index_job.h"
#include "net/client_address.h"
#include "system/retention.h"

namespace kalamdb::server {

engine::EngineDeps SqlLayer::MakeEngineDeps() {
  engine::EngineDeps d;
  d.config = &runtime_.config;
  d.data = runtime_.data;
  d.clock = &runtime_.clock;
  d.log = runtime_.log;
  d.sources = sources;
  d.analytics = analytics.get();
  d.executor = data_.executor.get();
  d.row_counts = data_.row_counts.get();
  d.users = services_.users.get();
  d.authenticator = services_.authenticator.get();
  d.audit = services_.audit.get();
  d.jobs = services_.jobs.get();
  d.flush_jobs = flush_jobs.get();
  d.uploads = services_.uploads.get();
  d.topics = services_.broker.get();
  d.topic_retention = services_.topic_retention;
  d.transactions = transactions.get();
  d.workers = runtime_.workers.get();
  d.metrics = &metrics;
  d.costs = &costs;
  d.running = &running;
  d.memory_guard = runtime_.memory_guard.get();
  d.activity = runtime_.activity.get();
  d.stopping = &runtime_.stopping;
#if KDB_LIVE
  d.kill_live_query = std::bind_front(&LiveDirectory::Kill, live_directory());
#endif
  if (runtime_.node != nullptr) {
    d.change_cluster = [this](const sql::ClusterChange& change) {
      return ChangeCluster(runtime_.node, data_.store.get(), change);
    };
  }
  return d;
}

#if KDB_LIVE
LiveDirectory SqlLayer::live_directory() const {
  cluster::Gate* const gate = runtime_.node == nullptr ? nullptr : &runtime_.node->gate();
  return {hub.get(), gate, runtime_.node_id(), &runtime_.server_stop, runtime_.log};
}
#endif

void SqlLayer::OpenLive() {
#if KDB_LIVE
  live::HubDeps hub_deps;
  hub_deps.config = &runtime_.config;
  hub_deps.clock = &runtime_.clock;
  hub_deps.log = runtime_.log;
  hub_deps.sources = sources;
  hub_deps.sources.virtual_tables = nullptr;  // system tables report no changes
  hub_deps.send_memory = runtime_.send_memory.get();
  hub_deps.memory_guard = runtime_.memory_guard.get();
  hub_deps.restored_millis = data_.restored_millis;
  hub_deps.authenticator = services_.authenticator.get();
  if (!runtime_.follows) hub_deps.topics = services_.broker.get();
  if (runtime_.node != nullptr) {
    hub_deps.when_all_applied = [this](std::function<void(bool)> f) {
      if (runtime_.follows)
        return runtime_.node->WhenAllApplied(std::bind_front(std::move(f), true));
      // A follower may have applied the record that the commit thread is still writing here.
      shard::Command nothing;
      nothing.done = [f = std::move(f)](const shard::CommandOutcome& o) { f(o.status.ok()); };
      data_.executor->Submit(std::move(nothing));
    };
  }
  hub_deps.run_on_worker = [this](const std::string& user, std::function<void()> run) {
    return runtime_.workers->pages.TryRun(user, std::move(run));
  };
  hub_deps.run_answer = [this](const std::string& queue, std::function<void()> run) {
    return runtime_.workers->answers.TryRun(queue, std::move(run));
  };
  hub_deps.analytics = [this] { return analytics.get(); };
  hub_deps.run_for_issuer = [this](const std::string& client, std::function<void()> run) {
    const std::optional<IpAddress> address = IpAddress::Parse(client);
    return runtime_.workers->identities.TryRun(address ? address->Network().ToString() : client,
                                               std::move(run));
  };
  hub_deps.when_worker_free = [this](std::function<void()> f) {
    return runtime_.workers->pages.WhenRoom(std::move(f));
  };
  hub_deps.on_activity = [this] { runtime_.activity->Touch(); };
  hub = std::make_unique<live::Hub>(hub_deps);
  data_.executor->set_listener(hub.get());
  data_.catalog->set_on_view_changed([this] { hub->OnViewChanged(); });
#endif
}

Status SqlLayer::OpenAnalytics() {
#if KDB_ANALYTICS
  analytics::AnalyticsOptions analytics_options;
  analytics_options.memory_limit_bytes = runtime_.config.datafusion.memory_limit;
  analytics_options.beside_limit_bytes = runtime_.config.memory.beside_analytics_bytes;
  analytics_options.temp_directory = runtime_.data.Path(storage::part::kTemporary);
  analytics_options.threads = static_cast<int>(runtime_.config.datafusion.query_parallelism);
  analytics_options.memory_elsewhere = [this] {
    return runtime_.statement_memory->taken() +
           kParsedSizeFactor * runtime_.request_memory->taken() + data_.store->MemtableBytes();
  };
  analytics_options.directories = data_.storages->Directories();
  analytics_options.directories.push_back(runtime_.data.Path(storage::part::kExports));
  auto duckdb = std::make_unique<analytics::DuckDbEngine>(sources, analytics_options);
  segment_files = std::make_unique<analytics::ParquetFiles>(duckdb.get(), &sources);
  analytics = std::move(duckdb);
  segment_reader = std::make_unique<cold::SegmentReader>(data_.store.get(), data_.catalog.get(),
                                                         data_.storages.get(), segment_files.get());
  if (runtime_.follows) segment_reader->NoteSegments();  // the leader may commit one at any time
  data_.store->set_cold_rows(segment_reader.get());
  cold::FlushDeps flush_deps;
  flush_deps.store = data_.store.get();
  flush_deps.catalog = data_.catalog.get();
  flush_deps.executor = data_.executor.get();
  flush_deps.storages = data_.storages.get();
  flush_deps.files = segment_files.get();
  flush_deps.reader = segment_reader.get();
  flush_deps.clock = &runtime_.clock;
  flush_deps.storage_of_user = services_.StorageOfUser();
  KDB_ASSIGN_OR_RETURN(flush_deps.first_number, backup::FirstSegmentNumber(runtime_.data));
  if (runtime_.node != nullptr || data_.restored_millis != 0)
    flush_deps.writer = cold::NewFileMark();
  auto segment_jobs =
      std::make_unique<cold::FlushJobs>(flush_deps, runtime_.config.flush.max_segments);
  segment_jobs->Register(services_.jobs.get(), data_.catalog.get());
  backup::RegisterExportJobs(
      services_.jobs.get(),
      {data_.store.get(), data_.catalog.get(), segment_files.get(), &runtime_.clock, runtime_.data,
       data_.file_replicas.get(), data_.storages.get()});
  flush_jobs = std::move(segment_jobs);
#endif
  return {};
}

catalog::DefinitionShare SqlLayer::MakeDefinitionShare() {
  constexpr size_t kLargestDefinitionBytes = 8 << 20;
  catalog::DefinitionShare share;
  share.bytes = runtime_.config.memory.definitions_of_account_bytes;
  share.bytes_of_table = std::min(share.bytes, kLargestDefinitionBytes);
  share.is_exempt = [this](const std::string& account) {
    if (account.empty()) return true;  // the server's own tables
    const Result<auth::UserPtr> user = services_.users->Find(account);
    return user.ok() && *user != nullptr && IsTrusted((*user)->role);
  };
  share.drop_cached = [this](const std::string& account) {
    engine->cache().DropPlansOverTablesOf(account);
    data_.catalog->TrimCache();
  };
  return share;
}

Status SqlLayer::Open() {
  sources.store = data_.store.get();
  sources.catalog = data_.catalog.get();
  sources.storages = data_.storages.get();
  sources.ids = data_.ids.get();
  sources.clock = &runtime_.clock;
  sources.counters = data_.counters.get();
  sources.vectors = data_.vector_files.get();
  sources.stop = &runtime_.server_stop;
  sources.memory = runtime_.statement_memory.get();
  if (runtime_.memory_guard != nullptr) sources.syntax_memory = sources.memory;
  sources.filter_memory = runtime_.filter_memory.get();

  engine::TransactionDeps transaction_deps;
  transaction_deps.config = &runtime_.config;
  transaction_deps.clock = &runtime_.clock;
  transaction_deps.store = data_.store.get();
  transaction_deps.ids = data_.ids.get();
  transaction_deps.memory = runtime_.statement_memory.get();
  transaction_deps.expire_by = [this](int64_t unix_millis) {
    transaction_timeouts_->DueBy(unix_millis);
  };
  transactions = std::make_unique<engine::TransactionBook>(transaction_deps);
  transaction_timeouts_ = services_.jobs->Register(engine::TransactionTimeouts(transactions.get()));

  OpenLive();
  data_.catalog->set_on_table_changed(
      [this](const catalog::Catalog::FormerTable& old, const catalog::TablePtr& current) {
        if (current == nullptr || current->id != old.id) data_.row_counts->Forget(old.id);
        if (old.has_files) services_.uploads->CollectSoon();  // such a column may be gone
#if KDB_LIVE
        hub->OnTableChanged(old.id, current);
#endif
      });

  system_tables = std::make_unique<system::SystemTables>(MakeSystemSources());
  sources.virtual_tables = system_tables.get();
  system::RegisterRetention(system_tables->sources(), data_.executor.get(), services_.jobs.get());
  KDB_RETURN_IF_ERROR(OpenAnalytics());
  const auto is_erased = [users = services_.users.get()](const std::string& user) -> Result<bool> {
    KDB_ASSIGN_OR_RETURN(const auth::UserPtr account, users->Find(user));
    return account == nullptr || account->erased();
  };
  backup::RegisterBackupJobs(
      services_.jobs.get(),
      {data_.store.get(), data_.catalog.get(), data_.storages.get(), &runtime_.clock, runtime_.data,
       &runtime_.stopping, is_erased, runtime_.node_id()},
      flush_jobs.get());
  engine = std::make_unique<engine::Engine>(MakeEngineDeps());
  data_.catalog->set_definition_share(MakeDefinitionShare());
  file_service = std::make_unique<engine::FileService>(MakeEngineDeps());
  services_.jobs->Register(admin::ErasureType(MakeEngineDeps()));
  services_.jobs->Register(ddl::IndexType(MakeEngineDeps()));
  services_.jobs->Register(ddl::ValidationType(MakeEngineDeps()));
  return {};
}

void SqlLayer::OnRightsChanged(std::string_view user) {
  transactions->AbortAllOf(user);
#if KDB_LIVE
  hub->OnRightsChanged(user);
#endif
}

void SqlLayer::OnDecided(const shard::DueWork& due) {
  if (flush_jobs != nullptr && due.flush_millis != shard::kNeverDue) {
    flush_jobs->DueBy(due.flush_millis);
  }
}

}  // namespace kalamdb::server
