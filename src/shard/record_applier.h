// Applies commit records to a store, and notifies the listeners that keep parts of it in memory.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/logging.h"
#include "catalog/catalog.h"
#include "catalog/meta_listener.h"
#include "shard/change_set.h"
#include "shard/commit_record.h"
#include "shard/record_log.h"
#include "storage/hot_store.h"
#include "storage/keys.h"

namespace kalamdb::shard {

// Belongs to the commit thread, except for AddMetaListener. If `catalog` is null, changes of rows
// are not published.
class RecordApplier {
 public:
  RecordApplier(storage::HotStore* store, catalog::Catalog* catalog, const Clock* clock,
                Logger* log);

  // Thread-safe.
  void AddMetaListener(catalog::MetaListener* listener);
  // Set before the first record; null: none.
  void set_change_listener(ChangeListener* listener) { changes_ = listener; }

  // Whether `writes` change a record that the catalog or a listener keeps in memory.
  [[nodiscard]] bool TouchesCachedMetadata(const storage::WriteBatch& writes);

  // Writes the record; `sync`: it is on the disk when this returns. Errors are those of
  // HotStore::Write. The catalog has the changes of its records when this returns.
  Status Write(const CommitRecord& record, bool sync);
  // The same for a record that `log` has. The store is synced once for many of them.
  Status WriteAgreed(const CommitRecord& record, RecordLog* log);
  // Notifies the listeners of the record that was written last. Listeners must not miss a change:
  // an exception here ends the process, and the next start reads the store.
  void NotifyListeners(const CommitRecord& record);

 private:
  struct KeptRecord {
    catalog::MetaListener* keeper = nullptr;
    std::string key;
    std::optional<std::string> before, after;
  };

  [[nodiscard]] bool IsOfCatalog(std::string_view key) const {
    return catalog_ != nullptr && catalog::Catalog::Keeps(key);
  }
  [[nodiscard]] catalog::MetaListener* ListenerFor(std::string_view key);
  Status CollectKept(const CommitRecord& record);
  void PublishChanges(const CommitRecord& record);
  void Publish(const CommitRecord& record, size_t begin, size_t end);

  storage::HotStore* const store_;
  catalog::Catalog* const catalog_;
  const Clock* const clock_;
  Logger* const log_;
  ChangeListener* changes_ = nullptr;
  std::mutex mutex_;  // guards listeners_
  std::vector<catalog::MetaListener*> listeners_;
  // Of the record that was written last: for the listeners, and for the catalog.
  std::vector<KeptRecord> kept_;
  std::vector<catalog::Catalog::Update> updates_;
  storage::OwnedKey scope_;  // of the current rows
  int64_t committed_micros_ = 0;
  size_t unsynced_ = 0;  // records of WriteAgreed
};

}  // namespace kalamdb::shard
