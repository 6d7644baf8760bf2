#include "assembly/data_layer.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "backup/restore.h"
#include "base/durable_file.h"
#include "base/local_files.h"
#include "binder/index_terms.h"
#include "catalog/changes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "cluster/file_entry.h"
#include "cluster/store_copy.h"
#include "cold/storage_presence.h"
#include "shard/local_executor.h"
#include "storage/format_file.h"

namespace kalamdb::server {

namespace {

// What an earlier run left of spilled queries and batches.
void CleanTemporary(const std::string& path, bool changes_role) {
  std::error_code error;
  if (const auto entries = ListDirectory(path); entries.ok()) {
    for (const auto& entry : *entries) {
      // The other nodes wait for this one, and a copy has as many files as the data.
      if (changes_role && entry.filename() == cluster::kKeptCopiesDirectory) continue;
      std::filesystem::remove_all(entry, error);
    }
  }
}

storage::StoreOptions StoreOptionsOf(const ServerConfig& config) {
  const RocksDbSection& r = config.storage.rocksdb;
  storage::StoreOptions o;
  o.sync_writes = r.sync_writes;
  o.block_cache_bytes = r.block_cache_size;
  o.key_cache_bytes = config.storage.key_cache_bytes;
  o.max_background_jobs = r.max_background_jobs;
  static_assert(std::extent_v<decltype(config.memory.write_buffer_bytes)> == storage::kFamilies);
  std::copy(std::begin(config.memory.write_buffer_bytes),
            std::end(config.memory.write_buffer_bytes), std::begin(o.write_buffer_bytes));
  o.accept_lost_writes = r.accept_lost_writes;
  return o;
}

}  // namespace

shard::RetentionRules DataLayer::RetentionRules() const {
  shard::RetentionRules rules;
  rules.default_retention_hours = runtime_.config.retention.default_deleted_retention_hours;
  rules.flush_check_millis =
      static_cast<int64_t>(runtime_.config.flush.check_interval_seconds) * 1000;
  rules.eviction_interval_millis =
      static_cast<int64_t>(runtime_.config.stream.eviction_interval_seconds) * 1000;
  return rules;
}

Status DataLayer::OpenFiles() {
  const storage::DataDirectory& data = runtime_.data;
  KDB_ASSIGN_OR_RETURN(restored, backup::IsRestoreStaged(data));
  if (restored) {
    KDB_RETURN_IF_ERROR(backup::AdoptRestored(data));
    runtime_.log->Warn("storage", "a backup was restored; what was there is in before-restore/");
  } else if (const Status removed = backup::RemovePartialRestore(data); !removed.ok()) {
    runtime_.log->Warn("storage", "an interrupted restore has left files: {}", removed.message());
  }
  KDB_RETURN_IF_ERROR(MakeDirectory(data.Path(storage::part::kTemporary)));
  // A member of a cluster copies what it lacks.
  if (runtime_.node == nullptr) KDB_RETURN_IF_ERROR(storage::CheckStoreIsThere(data));
  const bool is_new = access(data.Path(storage::part::kFormat).c_str(), F_OK) != 0;
  KDB_RETURN_IF_ERROR(storage::CheckOrCreateFormat(data, [&](int earlier) -> Status {
    KDB_ASSIGN_OR_RETURN(
        const std::string kept,
        backup::KeepData(data, fmt::format("before-format-{}", storage::kFormatVersion)));
    runtime_.log->Warn("storage",
                       "the data was of format {} and becomes {}; what was there is in {}/",
                       earlier, storage::kFormatVersion, kept);
    return {};
  }));
  if (is_new) {
    // Also on the console: a relative path may have led to the wrong place.
    std::error_code ignored;
    const std::string notice =
        fmt::format("there is no database in {}: a new, empty one begins",
                    std::filesystem::absolute(data.root(), ignored).lexically_normal().string());
    runtime_.log->Info("storage", "{}", notice);
    fmt::print(stderr, "NOTE: {}\n", notice);
  }
  storage::StoreOptions options = StoreOptionsOf(runtime_.config);
  options.max_open_files = runtime_.files.store;
  options.log = runtime_.log;
  // Its position in the log would outlast the lost writes, so it would never get them again.
  const bool has_replicas =
      runtime_.node != nullptr && runtime_.node->gate().status().members.size() > 1;
  options.accept_lost_writes &= !has_replicas;
  // Clients have seen those writes; NoteRewind reads the mark.
  options.before_losing_writes = [data] { return storage::MarkRewound(data); };
  auto opened = storage::HotStore::Open(data.Path(storage::part::kStore), options);
  if (opened.code() == ErrorCode::kCorruption && has_replicas) {
    return Corruption(
        fmt::format("{}. Move {} away, so that this node copies the data of the others",
                    opened.status().message(), data.root()));
  }
  if (opened.code() == ErrorCode::kCorruption) {
    const std::string_view other_way =
        options.accept_lost_writes
            ? ""
            : ". If only a log (*.log) is lost or damaged, you can instead start once with "
              "--accept-lost-writes, and go on without its writes";
    return Corruption(fmt::format("{}. Restore a backup into an empty data directory{}",
                                  opened.status().message(), other_way));
  }
  KDB_RETURN_IF_ERROR(opened.status());
  store = opened.Take();
  const std::string local = data.Path(storage::part::kLocalStorage);
  // A backup leaves out the files that are on their way in or out, which its store still names.
  if (!restored) KDB_RETURN_IF_ERROR(cold::CheckLocalStorageIsThere(*store, local));
  return cold::MarkLocalStorage(local);  // last: see CheckStoreIsThere
}

Status DataLayer::Open(std::unique_ptr<storage::HotStore> kept, shard::CommitObserver* observer) {
  const storage::DataDirectory& data = runtime_.data;
  store = std::move(kept);
  const bool changes_role = store != nullptr;
  if (!changes_role) KDB_RETURN_IF_ERROR(OpenFiles());
  store->set_memory_guard(runtime_.memory_guard.get());
  CleanTemporary(data.Path(storage::part::kTemporary), changes_role);
  if (runtime_.node != nullptr) KDB_RETURN_IF_ERROR(runtime_.node->Open(store.get()));
  catalog =
      std::make_unique<catalog::Catalog>(store.get(), runtime_.config.memory.table_cache_bytes);
  catalog->set_term_binder(query::BindIndexTerms);
  cold::StorageOptions storage_options;
  storage_options.data = data;
  storage_options.store = store.get();
  storage_options.log = runtime_.log;
  if (runtime_.node != nullptr) {
    file_replicas = std::make_unique<cluster::FileEntryWriter>(
        data.root(),
        [this](std::string entry) { return runtime_.node->AgreeOnFiles(std::move(entry)); });
    // The other nodes wait for this one while it opens. The CopySource empties that directory.
    storage_options.trash = data.Path(storage::part::kTemporary, cluster::kKeptCopiesDirectory);
  }
  storage_options.replicas = file_replicas.get();
  storage_options.shared_directories = runtime_.config.cluster.shared_directories;
  storage_options.cache_bytes = runtime_.config.storage.remote_cache_bytes;
  storage_options.connect_seconds = runtime_.config.storage.connect_timeout_secs;
  storage_options.stall_seconds = runtime_.config.storage.request_timeout_secs;
  storages = std::make_unique<cold::Storages>(catalog.get(), storage_options);
  // Within the store's directory: a restore or a copy from another node then takes them away.
  vector_files = std::make_unique<vectors::IndexFiles>(
      vectors::IndexFilesDeps{
          store.get(), data.Path(storage::part::kStore, "vectors"),
          runtime_.node == nullptr && runtime_.config.storage.rocksdb.sync_writes, &runtime_.clock,
          runtime_.log, &runtime_.server_stop,
          [this](std::function<void()> run) {
            return runtime_.workers->jobs.TryRun("vectors", std::move(run));
          }},
      /*lost_writes=*/!changes_role && runtime_.config.storage.rocksdb.accept_lost_writes);
  shard::PipelineOptions pipeline;
  pipeline.catalog = catalog.get();
  pipeline.retention = RetentionRules();
  pipeline.max_queued_bytes = runtime_.config.memory.write_queue_bytes;
  pipeline.max_added_bytes = runtime_.config.execution.max_write_bytes;
  pipeline.max_replicated_bytes = runtime_.config.memory.log_command_bytes;
  pipeline.max_batch_bytes = runtime_.config.memory.write_batch_bytes;
  pipeline.record_log = runtime_.node;
  if (runtime_.node != nullptr)
    pipeline.worker_id = static_cast<int>(runtime_.config.cluster.node_id);
  pipeline.observer = observer;
  if (runtime_.follows) {
    KDB_ASSIGN_OR_RETURN(auto opened, shard::LogFollower::Open(store.get(), &runtime_.clock,
                                                               runtime_.log, pipeline));
    follower_ = opened.get();
    executor = std::move(opened);
  } else {
    KDB_ASSIGN_OR_RETURN(
        executor, shard::LocalExecutor::Open(store.get(), &runtime_.clock, runtime_.log, pipeline));
    KDB_ASSIGN_OR_RETURN(
        catalog::MetaChange first_records,
        catalog::PrepareFirstRecords(*catalog,
                                     {data.Path(storage::part::kLocalStorage),
                                      runtime_.config.storage.shared_tables_template,
                                      runtime_.config.storage.user_tables_template},
                                     runtime_.clock.WallMillis()));
    shard::Command seed;
    seed.meta = std::move(first_records);
    KDB_RETURN_IF_ERROR(executor->Execute(std::move(seed)).status);
  }
  counters = std::make_unique<shard::Counters>(store.get(), executor.get());
  KDB_ASSIGN_OR_RETURN(row_counts, shard::RowCounts::Open(store.get(), executor.get()));
  KDB_ASSIGN_OR_RETURN(const bool rewound, NoteRewind());
  KDB_ASSIGN_OR_RETURN(
      int64_t mark, catalog::ReadCounter(*store, catalog::CounterKey(catalog::kSnowflakeCounter)));
  // The server may have issued ids that this data does not know.
  if (rewound)
    mark = std::max(mark, SnowflakeFloor(runtime_.clock.WallMillis() + IdSource::kMostAheadMillis));
  ids = std::make_unique<IdSource>(&runtime_.clock, pipeline.worker_id, mark,
                                   [this](int64_t next) { ReserveIds(next); });
  return {};
}

Result<bool> DataLayer::NoteRewind() {
  KDB_ASSIGN_OR_RETURN(
      restored_millis,
      catalog::ReadCounter(*store, catalog::CounterKey(catalog::kRestoredCounter)));
  const std::string mark = runtime_.data.Path(storage::part::kRewound);
  struct stat file{};
  const bool marked = ::stat(mark.c_str(), &file) == 0;
  if (!marked && errno != ENOENT) return ErrnoError("read", mark);
  // A follower cannot store the time. It keeps its mark until a leader has stored a later one.
  const bool rewound =
      restored || (marked && (!runtime_.follows || restored_millis / 1000 < file.st_mtime));
  if (rewound) restored_millis = runtime_.clock.WallMillis();
  if (rewound && runtime_.follows) return true;
  if (rewound) {
    // A token may be of an account, or from before a logout, that this data does not know.
    KDB_RETURN_IF_ERROR(WriteCounter(catalog::kOldestTokenCounter, restored_millis / 1000 + 1));
    KDB_RETURN_IF_ERROR(WriteCounter(catalog::kRestoredCounter, restored_millis));
  }
  // A mark that stays only makes clients log in and load once more.
  if (marked) ::unlink(mark.c_str());
  return rewound;
}

void DataLayer::StartFollowing() {
  if (follower_ != nullptr) follower_->Start();
}

void DataLayer::StopCommits() {
  if (executor == nullptr) return;
  // What was submitted may still need ids, and is counted.
  shard::Command barrier;
  barrier.is_barrier = true;
  const bool done = executor->Execute(std::move(barrier)).status.ok();
  if (done && row_counts != nullptr && runtime_.Leads()) {
    const Status saved = row_counts->Save();
    if (!saved.ok()) runtime_.log->Warn("shard", "row counts are not saved: {}", saved.message());
  }
  if (done && counters != nullptr) {
    const Status returned = counters->ReturnReserves();
    if (!returned.ok())
      runtime_.log->Info("shard", "sequences will have gaps: {}", returned.message());
  }
  if (done && ids != nullptr) ids->ReturnReserve();
  executor->Stop();
}

// The first commits of a start come before Open has ended.
void DataLayer::OnApplied(const shard::CommitRecord& record) {
  if (row_counts != nullptr) row_counts->Add(record);
  if (record.changes_meta()) vector_files->OnCommit(record.writes());
  if (runtime_.follows) runtime_.activity->Touch();  // otherwise requests do
}

Status DataLayer::WriteCounter(std::string_view name, int64_t number) {
  catalog::MetaChange change;
  change.batch.Put(storage::Family::kMeta, catalog::CounterKey(name),
                   catalog::EncodeCounter(number));
  return executor->Execute(std::move(change));
}

void DataLayer::ReserveIds(int64_t mark) {
  shard::Command command;
  command.meta.emplace().batch.Put(storage::Family::kMeta,
                                   catalog::CounterKey(catalog::kSnowflakeCounter),
                                   catalog::EncodeCounter(mark));
  command.done = [this](const shard::CommandOutcome& outcome) {
    if (outcome.status.ok()) return;
    // kUnavailable passes by itself; it also comes with each planned change of the leader.
    const bool passes = outcome.status.code() == ErrorCode::kUnavailable;
    runtime_.log->Repeated(passes ? LogLevel::kDebug : LogLevel::kError, "ids",
                           "cannot reserve ids: {}", outcome.status.message());
    ids->ReserveFailed();
  };
  executor->Submit(std::move(command));
}

}  // namespace kalamdb::server
