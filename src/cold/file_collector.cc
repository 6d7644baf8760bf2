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
  catalog::MetaChange change;
  change.durable = false;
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
    if (done) change.batch.Delete(Family::kMeta, it.key());
  }
  KDB_RETURN_IF_ERROR(it.status());
  return change.batch.empty() ? Status() : executor_->Execute(std::move(change));
}

Result<Collected> FileCollector::Collect(const StopToken& stop) {
  catalog::MetaChange change;
  change.durable = false;  // what is deleted already is no error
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
    const auto known = waiting_.find(key);
    const Waiting file = known == waiting_.end() ? now : known->second;
    if (store_->IsReadBefore(file.gone_since) ||
        now.found_micros < file.found_micros + least_micros) {
      ++done.left;
      still.emplace(std::move(key), file);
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
    change.batch.Delete(Family::kMeta, key);
  }
  KDB_RETURN_IF_ERROR(it.status());
  waiting_ = std::move(still);
  if (done.failed.ok()) done.failed = remover.first_failure();
  if (!change.batch.empty()) KDB_RETURN_IF_ERROR(executor_->Execute(std::move(change)));
  return done;
}

}  // namespace kalamdb::cold
