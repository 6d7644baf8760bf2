#include "storage/hot_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <mutex>
#include <thread>

#include "base/exception_status.h"
#include "librocksdb/file_search.h"
#include "librocksdb/read_failures.h"
#include "storage/block.h"
#include "storage/checkpoint.h"
#include "storage/format_file.h"
#include "storage/hot_store_impl.h"
#include "storage/kept_directory.h"
#include "storage/log_scan.h"
#include "storage/manifest_guard.h"
#include "storage/rocksdb_options.h"

namespace kalamdb::storage {
namespace {

// RocksDB reports a LOCK file that somebody holds as an ordinary I/O error; only the text tells.
bool IsLockHeld(const rocksdb::Status& s) {
  if (!s.IsIOError()) return false;
  const std::string text = s.ToString();
  return text.contains("While lock file") || text.contains("lock hold by current process");
}

Status OpeningStatus(const rocksdb::Status& s, const std::string& path) {
  if (IsLockHeld(s)) {
    return {ErrorCode::kUnavailable,
            fmt::format("the store in '{}' is in use by another process", path)};
  }
  return ToStatus(s, fmt::format("open the store in '{}'", path));
}

// One write for each block, in the order of their keys: a memtable takes them fastest in that
// order.
rocksdb::Status MoveAmendments(std::vector<BatchedWrite>* amendments, const Families& families,
                               rocksdb::WriteBatch* to) {
  std::vector<BatchedWrite> all = std::exchange(*amendments, {});
  // The amendments of one key keep their order in the batch.
  std::sort(all.begin(), all.end(), [](const BatchedWrite& a, const BatchedWrite& b) {
    const int order = a.key.compare(b.key);
    return order != 0 ? order < 0 : a.key.data() < b.key.data();
  });
  std::vector<std::string_view> parts;
  std::string joined;
  for (size_t i = 0; i < all.size(); ++i) {
    parts.push_back(all[i].value);
    if (i + 1 < all.size() && all[i + 1].key == all[i].key) continue;
    if (!JoinBlocks(parts, /*whole=*/false, &joined)) return rocksdb::Status::Corruption("block");
    // An index lies in one family, so equal keys are of the same one.
    rocksdb::ColumnFamilyHandle* const family = families.Find(all[i].family);
    if (rocksdb::Status s = to->Merge(family, ToSlice(all[i].key), joined); !s.ok()) return s;
    parts.clear();
  }
  return {};
}

}  // namespace

struct Snapshot::Impl {
  rocksdb::DB* db;
  const rocksdb::Snapshot* snapshot;
  Moment moment;
  ~Impl() { db->ReleaseSnapshot(snapshot); }
};

Snapshot::Snapshot(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Snapshot::~Snapshot() = default;
const Moment& Snapshot::moment() const { return impl_->moment; }

struct Iterator::Impl {
  std::string lower, upper;
  rocksdb::Slice lower_slice, upper_slice;
  std::unique_ptr<rocksdb::Iterator> it;
  // `it` may not know of these failures. It opens the files of level 0 once, when it is made.
  rocksdb::Status failed_opening;
  rocksdb::Status failed;  // that one, or one since the last seek

  template <typename Move>
  void Step(const Move& move) {
    const ReadFailureWatch watch(&failed);
    move(*it);
  }
  template <typename Move>
  void Seek(const Move& move) {
    failed = failed_opening;
    Step(move);
  }
};

Iterator::Iterator(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Iterator::~Iterator() = default;
Iterator::Iterator(Iterator&&) noexcept = default;
Iterator& Iterator::operator=(Iterator&&) noexcept = default;
bool Iterator::Valid() const { return impl_->it->Valid() && impl_->failed.ok(); }
void Iterator::Seek(std::string_view key) {
  impl_->Seek([key](auto& it) { it.Seek(ToSlice(key)); });
}
void Iterator::SeekForPrev(std::string_view key) {
  impl_->Seek([key](auto& it) { it.SeekForPrev(ToSlice(key)); });
}
void Iterator::SeekToFirst() {
  impl_->Seek([](auto& it) { it.SeekToFirst(); });
}
void Iterator::SeekToLast() {
  impl_->Seek([](auto& it) { it.SeekToLast(); });
}
void Iterator::Next() {
  impl_->Step([](auto& it) { it.Next(); });
}
void Iterator::Prev() {
  impl_->Step([](auto& it) { it.Prev(); });
}
std::string_view Iterator::key() const { return ToView(impl_->it->key()); }
std::string_view Iterator::value() const { return ToView(impl_->it->value()); }
Status Iterator::status() const {
  return ToStatus(impl_->failed.ok() ? impl_->it->status() : impl_->failed, "scan");
}
bool Iterator::gave_up() const { return impl_->failed.ok() && impl_->it->status().IsIncomplete(); }
std::string Iterator::gave_up_at() const {
  std::string key;
  return impl_->it->GetProperty("rocksdb.iterator.internal-key", &key).ok() ? key : std::string();
}

HotStore::HotStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HotStore::~HotStore() = default;

Result<std::unique_ptr<HotStore>> HotStore::Open(const std::string& path,
                                                 const StoreOptions& options) {
  std::error_code ec;
  std::filesystem::create_directories(path, ec);
  if (ec) return StorageError(fmt::format("create '{}': {}", path, ec.message()));
  KDB_RETURN_IF_ERROR(CheckHasCurrent(path));
  auto impl = std::make_unique<Impl>(options);
  KDB_RETURN_IF_ERROR(impl->Open(path, options));
  return std::unique_ptr<HotStore>(new HotStore(std::move(impl)));
}

Status HotStore::Impl::Open(const std::string& path, const StoreOptions& options) {
  sync_writes = options.sync_writes;
  recovery_pause = std::chrono::milliseconds(options.recovery_pause_millis);
  health = std::make_shared<StoreHealth>(options.log);
  rocksdb::LRUCacheOptions cache_options;
  cache_options.capacity = options.block_cache_bytes;
  cache_options.num_shard_bits = options.block_cache_bytes >= (8 << 20) ? 4 : 1;
  cache_options.high_pri_pool_ratio = 0.8;  // indexes and filters: every read needs them
  cache = rocksdb::NewLRUCache(cache_options);

  rocksdb::DBOptions db_options = MakeDbOptions(options);
  ledger = std::make_shared<LogLedger>(GuardManifests(db_options.env->GetFileSystem(), path), path,
                                       health.get());
  point_reader =
      std::make_shared<PointReader>(KeepDirectoryOpen(ledger, path), path, IndexBytes(options));
  env = rocksdb::NewCompositeEnv(point_reader);
  db_options.env = env.get();
  db_options.listeners.push_back(health);
  rocksdb::FileLock* lock = nullptr;
  KDB_RETURN_IF_ERROR(OpeningStatus(env->LockFile(path + "/LOCK", &lock), path));
  const Status manifest = CheckManifest(ledger.get(), path);
  const Status logs = manifest.ok() ? ledger->CheckAndTrim(options.log) : Status();
  (void)env->UnlockFile(lock);
  // Also with accept_lost_writes: RocksDB would delete table files that are intact.
  KDB_RETURN_IF_ERROR(manifest);
  if (!logs.ok()) {
    if (logs.code() != ErrorCode::kCorruption || !options.accept_lost_writes) return logs;
    if (options.log != nullptr) {
      options.log->Error("storage", "writes are lost, and this start accepts it: {}",
                         logs.message());
    }
    if (options.before_losing_writes) KDB_RETURN_IF_ERROR(options.before_losing_writes());
  }

  rocksdb::DB* opened = nullptr;
  rocksdb::Status s = families.Open(db_options, path, options, cache, &opened);
  if (s.IsCorruption() && options.accept_lost_writes) {
    if (options.before_losing_writes) KDB_RETURN_IF_ERROR(options.before_losing_writes());
    // One family was written to a file after the damage. The others take what can be read.
    db_options.wal_recovery_mode = rocksdb::WALRecoveryMode::kSkipAnyCorruptedRecords;
    s = families.Open(db_options, path, options, cache, &opened);
  }
  db.reset(opened);
  if (s.ok()) flusher.emplace(opened, families, health.get(), ledger.get());
  return OpeningStatus(s, path);
}

Status HotStore::Impl::Build(const WriteBatch& batch, bool sync, rocksdb::WriteBatch* writes) {
  *writes = rocksdb::WriteBatch(batch.bytes() + 64);
  rocksdb::Status added;
  if (!sync) added = writes->PutLogData(ToSlice(kUnsyncedMark));
  std::vector<BatchedWrite> amendments;
  const auto amend = [&] {
    if (added.ok()) added = MoveAmendments(&amendments, families, writes);
  };
  batch.ForEach([&](const BatchedWrite& w) {
    if (w.kind == WriteKind::kDeleteRange) amend();
    if (!added.ok()) return;
    rocksdb::ColumnFamilyHandle* to = families.Find(w.family);
    switch (w.kind) {
      case WriteKind::kPut:
        added = writes->Put(to, ToSlice(w.key), ToSlice(w.value));
        break;
      case WriteKind::kDelete:
        added = writes->Delete(to, ToSlice(w.key));
        break;
      case WriteKind::kDeleteRange:
        if (w.family == Family::kRows) rows_range_deleted_at = db->GetLatestSequenceNumber() + 1;
        added = writes->DeleteRange(to, ToSlice(w.key), ToSlice(w.value));
        break;
      case WriteKind::kAmend:
        amendments.push_back(w);
        break;
    }
  });
  amend();
  return ToStatus(added, "build a batch");
}

bool HotStore::Impl::AddFamilyFor(const WriteBatch& batch) {
  if (families.Find(Family::kPostings) != nullptr) return true;
  bool needed = false;
  batch.ForEach([&](const BatchedWrite& w) { needed = needed || w.family == Family::kPostings; });
  if (!needed) return true;
  const rocksdb::Status s = families.AddPostings(db.get());
  if (!s.ok()) health->Fail("make a column family: " + s.ToString());
  return s.ok();
}

bool HotStore::Impl::Recover() noexcept {
  const bool recovered = flusher->Recover();
  if (!recovered) next_recovery = Clock::now() + recovery_pause;
  return recovered;
}

Result<bool> HotStore::Get(Family family, std::string_view key, const Snapshot* snapshot,
                           std::string* value, Keep keep) const {
  rocksdb::ColumnFamilyHandle* const from = impl_->families.Find(family);
  if (from == nullptr) return false;
  const uint64_t moment =
      snapshot != nullptr ? snapshot->moment().batches : impl_->dead_ranges.batches_written();
  if (impl_->keys.Find(family, key, moment, value)) return true;
  rocksdb::ReadOptions read;
  if (snapshot != nullptr) read.snapshot = snapshot->impl_->snapshot;
  // The block cache adds little for a value that the key cache keeps.
  const PointReadScope scope(keep == Keep::kYes ? impl_->point_reader.get() : nullptr);
  const rocksdb::Status s = impl_->db->Get(read, from, ToSlice(key), value);
  if (family == Family::kRows) NoteLookUp(s.ok());
  if (s.IsNotFound()) return false;
  if (!s.ok()) return ToStatus(s, "read");
  if (keep == Keep::kYes) impl_->keys.Add(family, key, moment, *value);
  return true;
}

Iterator HotStore::NewIterator(Family family, std::string_view lower, std::string_view upper,
                               const Snapshot* snapshot, uint64_t max_skipped) const {
  auto impl = std::make_unique<Iterator::Impl>();
  impl->lower = lower;
  impl->upper = upper;
  impl->lower_slice = impl->lower;
  impl->upper_slice = impl->upper;
  rocksdb::ReadOptions read;
  if (snapshot != nullptr) read.snapshot = snapshot->impl_->snapshot;
  if (!lower.empty()) read.iterate_lower_bound = &impl->lower_slice;
  if (!upper.empty()) read.iterate_upper_bound = &impl->upper_slice;
  read.max_skippable_internal_keys = max_skipped;
  rocksdb::ColumnFamilyHandle* const from = impl_->families.Find(family);
  const ReadFailureWatch watch(&impl->failed_opening);
  impl->it.reset(from != nullptr ? impl_->db->NewIterator(read, from)
                                 : rocksdb::NewEmptyIterator());
  return Iterator(std::move(impl));
}

SnapshotPtr HotStore::GetSnapshot() const {
  auto impl = std::make_unique<Snapshot::Impl>();
  impl->db = impl_->db.get();
  impl->moment.batches = impl_->dead_ranges.batches_written();
  impl->snapshot = impl_->db->GetSnapshot();
  impl->moment.sequence = impl->snapshot->GetSequenceNumber();
  AwaitAnnouncement();
  return SnapshotPtr(new Snapshot(std::move(impl)));
}

void HotStore::AwaitAnnouncement() const {
  const uint64_t first = impl_->unannounced;
  // Nobody waits for the disk here: a batch gets readable only after its sync.
  if (first == Impl::kAllAnnounced || first > LastWrite()) return;
  if (impl_->announcer.load() == std::this_thread::get_id()) return;
  std::unique_lock lock(impl_->announcement_mutex);
  impl_->announcement_ended.wait(lock, [&] { return impl_->unannounced != first; });
}

void HotStore::set_memory_guard(const MemoryGuard* guard) { impl_->memory_guard = guard; }

DeadRanges& HotStore::dead_ranges() const { return impl_->dead_ranges; }

Status HotStore::Write(const WriteBatch& batch, bool sync, const std::function<void()>& announce) {
  rocksdb::WriteOptions options;
  options.sync = sync && impl_->sync_writes;
  const auto stopped = [] {
    return Status(
        ErrorCode::kUnavailable,
        "the disk takes no writes at the moment, as when it is full; nothing was changed");
  };
  std::unique_lock lock(impl_->writing, std::try_to_lock);
  if (!lock.owns_lock()) {
    if (impl_->health->stopped()) return stopped();
    lock.lock();
  }
  const MemoryGuard* const guard = impl_->memory_guard;
  impl_->flusher->WaitForRoom(guard != nullptr && guard->was_short());
  if (impl_->health->stopped() && !impl_->RecoverIfDue()) return stopped();
  if (!impl_->AddFamilyFor(batch) && !(impl_->Recover() && impl_->AddFamilyFor(batch)))
    return stopped();
  rocksdb::WriteBatch writes;
  try {
    KDB_RETURN_IF_ERROR(impl_->Build(batch, options.sync, &writes));
  } catch (const std::exception& e) {
    return StatusOf(e);
  }
  const uint64_t number = impl_->dead_ranges.BeginBatch([&batch](const auto& visit) {
    batch.ForEach([&](const BatchedWrite& w) {
      if (w.kind == WriteKind::kPut || w.kind == WriteKind::kAmend) visit(w.family, w.key, w.value);
    });
  });
  impl_->keys.BeginBatch(number, batch);
  Status written = impl_->WriteOrRecover(options, &writes, static_cast<bool>(announce));
  if (!written.ok()) impl_->keys.Clear();
  impl_->dead_ranges.EndBatch();
  if (announce && written.ok()) {
    announce();
    impl_->EndAnnouncement();
  }
  return written;
}

Status HotStore::Impl::WriteOrRecover(const rocksdb::WriteOptions& options,
                                      rocksdb::WriteBatch* batch, bool announced) {
  const bool deletes_range_of_rows = rows_range_deleted_at > db->GetLatestSequenceNumber();
  rocksdb::Status written = Write(options, batch, announced);
  if (written.ok()) return {};
  if (Recover()) {
    if (deletes_range_of_rows) rows_range_deleted_at = db->GetLatestSequenceNumber() + 1;
    written = Write(options, batch, announced);
    if (written.ok()) return {};
    if (Recover()) return ToStatus(written, "write");
  }
  return {ErrorCode::kOutcomeUnknown,
          "the disk failed during the write: it is not there now, and may be after a restart"};
}

std::string HotStore::WriteProblem() const {
  return impl_->health->stopped() ? impl_->health->problem() : std::string();
}

void HotStore::TryToRecover() {
  const std::unique_lock lock(impl_->writing, std::try_to_lock);
  if (lock.owns_lock() && impl_->health->stopped()) (void)impl_->RecoverIfDue();
}

void HotStore::PrepareToClose() { impl_->flusher->Stop(); }
void HotStore::EndWaits() { impl_->flusher->EndWaits(); }
void HotStore::Resume() { impl_->flusher->Resume(); }

Status HotStore::FlushMemtables() {
  KDB_RETURN_IF_ERROR(impl_->flusher->Flush());
  // The thread that flushed the memtables frees them only after the flush.
  impl_->flusher->AwaitBackgroundWork();
  return {};
}

Status HotStore::Checkpoint(const std::string& directory, const std::string& former,
                            const StopToken* stop) {
  // Writes after the flush are in logs, which are copied.
  KDB_RETURN_IF_ERROR(impl_->flusher->Flush());
  const size_t families = impl_->families.size();
  KDB_RETURN_IF_ERROR(
      WriteCheckpoint(impl_->db.get(), impl_->ledger.get(), directory, former, stop));
  if (impl_->families.size() == families) return {};
  // The copied manifest may lack the new family. RocksDB would then skip its writes in the logs.
  std::error_code error;
  std::filesystem::remove_all(directory, error);
  if (error) return StorageError(fmt::format("remove '{}': {}", directory, error.message()));
  return Checkpoint(directory, former, stop);
}

uint64_t HotStore::LastWrite() const { return impl_->db->GetLatestSequenceNumber(); }

size_t HotStore::MemtableBytes() const {
  return impl_->Sum(rocksdb::DB::Properties::kCurSizeAllMemTables);
}

size_t HotStore::CacheBytes() const {
  return impl_->cache->GetUsage() + impl_->Sum(rocksdb::DB::Properties::kEstimateTableReadersMem);
}

HotStore::RangeBytes HotStore::ApproximateBytes(Family family, std::string_view lower,
                                                std::string_view upper) const {
  const rocksdb::Range range(ToSlice(lower), ToSlice(upper));
  rocksdb::ColumnFamilyHandle* from = impl_->families.Find(family);
  RangeBytes bytes;
  if (from == nullptr) return bytes;
  rocksdb::SizeApproximationOptions files;
  files.include_memtables = false;
  files.include_files = true;
  // An error leaves 0.
  (void)impl_->db->GetApproximateSizes(files, from, &range, 1, &bytes.files);
  uint64_t entries = 0;
  impl_->db->GetApproximateMemTableStats(from, range, &entries, &bytes.memtables);
  return bytes;
}

std::vector<std::pair<std::string, uint64_t>> HotStore::Stats() const {
  using Properties = rocksdb::DB::Properties;
  std::vector<std::pair<std::string, uint64_t>> stats;
  stats.emplace_back("rocksdb_memtable_bytes", MemtableBytes());
  stats.emplace_back("rocksdb_log_buffer_bytes", impl_->ledger->buffer_bytes());
  stats.emplace_back("rocksdb_block_cache_capacity_bytes", impl_->cache->GetCapacity());
  stats.emplace_back("rocksdb_block_cache_bytes", impl_->cache->GetUsage());
  stats.emplace_back("rocksdb_block_cache_pinned_bytes", impl_->cache->GetPinnedUsage());
  stats.emplace_back("rocksdb_table_reader_bytes",
                     impl_->Sum(Properties::kEstimateTableReadersMem));
  stats.emplace_back("rocksdb_live_file_bytes", impl_->Sum(Properties::kLiveSstFilesSize));
  stats.emplace_back("rocksdb_pending_compaction_bytes",
                     impl_->Sum(Properties::kEstimatePendingCompactionBytes));
  // These properties cover the whole store, whichever family is asked.
  const auto one = [&](const char* name, const std::string& property) {
    uint64_t value = 0;
    if (impl_->db->GetIntProperty(property, &value)) stats.emplace_back(name, value);
  };
  one("rocksdb_running_flushes", Properties::kNumRunningFlushes);
  one("rocksdb_running_compactions", Properties::kNumRunningCompactions);
  stats.emplace_back("rocksdb_background_errors", impl_->health->errors());
  stats.emplace_back("rocksdb_writes_stopped", impl_->health->stopped() ? 1 : 0);
  stats.emplace_back("rocksdb_recoveries", impl_->health->recoveries());
  one("rocksdb_snapshots", Properties::kNumSnapshots);
  const KeyCache::Stats keys = impl_->keys.stats();
  stats.emplace_back("key_cache_bytes", keys.bytes);
  stats.emplace_back("key_cache_entries", keys.entries);
  stats.emplace_back("key_cache_hits", keys.hits);
  stats.emplace_back("key_cache_misses", keys.misses);
  stats.emplace_back("point_reader_bytes", impl_->point_reader->memory_bytes());
  stats.emplace_back("point_reader_hits", impl_->point_reader->hits());
  stats.emplace_back("known_dead_ranges", impl_->dead_ranges.size());
  static constexpr std::pair<Family, const char*> kKeys[] = {
      {Family::kMeta, "rocksdb_meta_keys"},
      {Family::kRows, "rocksdb_row_keys"},
      {Family::kSeqs, "rocksdb_seq_keys"},
      {Family::kPostings, "rocksdb_posting_keys"}};
  for (const auto& [family, name] : kKeys) {
    rocksdb::ColumnFamilyHandle* const from = impl_->families.Find(family);
    uint64_t value = 0;
    if (from == nullptr || impl_->db->GetIntProperty(from, Properties::kEstimateNumKeys, &value)) {
      stats.emplace_back(name, value);
    }
  }
  return stats;
}

}  // namespace kalamdb::storage
