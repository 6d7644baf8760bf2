#include "cold/file_collector.h"

#include <utility>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "catalog/meta_keys.h"
#include "storage/keys.h"
#include "storage/prefix_walk.h"
#include "types/row_codec.h"

namespace kalamdb::cold {

using storage::Family;

namespace {

// More old files than this wait for a later round before their own wait begins.
constexpr size_t kMostWaiting = 8192;

// Deletes the records of files that are gone, in commits of a bounded size. It goes on after a failed
// commit, because deleting more files may be what a full disk needs.
class RecordRemover {
 public:
  explicit RecordRemover(shard::CommandExecutor* executor) : executor_(executor) {}

  void Remove(std::string_view key) {
    constexpr size_t kRecordsPerCommit = 1024;
    change_.batch.Delete(Family::kMeta, key);
    if (++records_ % kRecordsPerCommit == 0) Commit();
  }
  // Returns the first failure.
  Status Finish() {
    if (!change_.batch.empty()) Commit();
    return failed_;
  }

 private:
  void Commit() {
    change_.durable = false;  // a file that is deleted already is no error
    Status status = executor_->Execute(std::exchange(change_, {}));
    if (failed_.ok()) failed_ = std::move(status);
  }

  shard::CommandExecutor* const executor_;
  catalog::MetaChange change_;
  size_t records_ = 0;
  Status failed_;
};

}  // namespace

// A commit with an unknown outcome may still name a file that is recorded as old or begun.
// Once a later commit has succeeded, the records are final.
Status FileCollector::SettleEarlierWrites() {
  catalog::MetaChange change;
  change.batch.Delete(Family::kMeta, catalog::OldFileKey("", ""));  // no file has this key
  return executor_->Execute(std::move(change));
}

// Nobody reads these files, so they need not wait. NextNumber avoids their numbers, but a program
// that keeps no such records may have used one again, perhaps through another storage.
Status FileCollector::RemoveBegunFiles(FileRemover* remover, const StopToken& stop) {
  const auto records = [this] {
    return storage::WalkPrefix(*store_, Family::kMeta, catalog::kBegunFilePrefix, nullptr);
  };
  if (const storage::Iterator first = records(); !first.Valid()) return first.status();
  KDB_RETURN_IF_ERROR(SettleEarlierWrites());
  RecordRemover gone(executor_);
  storage::Iterator it = records();
  for (; it.Valid(); it.Next()) {
    KDB_RETURN_IF_ERROR(stop.Check());
    const std::optional<catalog::BegunFile> file = catalog::ReadBegunFileKey(it.key());
    if (!file) return Corruption("the record of a begun file is damaged");
    const uint64_t number = ByteReader(it.value()).Varint();
    bool named = false;
    KDB_RETURN_IF_ERROR(
        ForEachSegment(*store_, nullptr, file->scope,
                       [&](std::string_view, const Segment& segment) -> Result<bool> {
                         named = segment.number == number;
                         return !named;
                       }));
    // RemoveAll also removes the directories that become empty, which have the owner's name.
    KDB_ASSIGN_OR_RETURN(const bool done, named ? Result<bool>(true)
                                                : remover->RemoveAll(file->storage_id, file->path));
    if (done) gone.Remove(it.key());
  }
  KDB_RETURN_IF_ERROR(it.status());
  return gone.Finish();
}

Result<Collected> FileCollector::Collect(const StopToken& stop) {
  RecordRemover gone(executor_);
  Collected done;
  FileRemover remover(storages_, &stop);
  done.failed = RemoveBegunFiles(&remover, stop);
  bool settled = false;
  std::map<std::string, Waiting> still;
  const Waiting now{store_->LastWrite(), clock_->MonotonicMicros()};
  // The other nodes of a cluster read pages of live queries, of which this node knows nothing.
  const int64_t least_micros = storages_->in_cluster() ? 30'000'000 : 0;
  storage::Iterator it =
      storage::WalkPrefix(*store_, Family::kMeta, catalog::kOldFilePrefix, nullptr);
  for (; it.Valid(); it.Next()) {
    std::string key(it.key());
    const auto known = waiting_.extract(key);
    const Waiting file = known ? known.mapped() : now;
    if (store_->IsReadBefore(file.gone_since) ||
        now.found_micros < file.found_micros + least_micros) {
      ++done.left;
      if (waiting_.size() + still.size() < kMostWaiting) still.emplace(std::move(key), file);
      continue;
    }
    const std::optional<catalog::OldFile> old = catalog::ReadOldFileKey(key);
    if (!old) return Corruption("the record of an old file is damaged");
    const auto& [storage_id, path] = *old;
    // The old files of `local` were all named once, and must go on a full disk too.
    if (storage_id != catalog::kLocalStorage && !std::exchange(settled, true))
      KDB_RETURN_IF_ERROR(SettleEarlierWrites());
    std::string nothing;
    KDB_ASSIGN_OR_RETURN(const bool is_old, store_->Get(Family::kMeta, key, nullptr, &nothing));
    if (!is_old) continue;
    KDB_ASSIGN_OR_RETURN(const bool removed, remover.Remove(storage_id, path));
    if (!removed) continue;
    FaultPoint("file-deleted");
    gone.Remove(key);
  }
  KDB_RETURN_IF_ERROR(it.status());
  waiting_ = std::move(still);
  if (done.failed.ok()) done.failed = remover.first_failure();
  KDB_RETURN_IF_ERROR(gone.Finish());
  return done;
}

}  // namespace kalamdb::cold
