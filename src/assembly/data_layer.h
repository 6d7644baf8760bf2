// The second layer of a server: the data directory, the store, the catalog and the commit thread.
#pragma once

#include <memory>

#include "assembly/runtime.h"
#include "base/id_source.h"
#include "catalog/catalog.h"
#include "cold/storages.h"
#include "shard/counters.h"
#include "shard/log_follower.h"
#include "shard/row_counts.h"
#include "storage/hot_store.h"
#include "vectors/index_files.h"

namespace kalamdb::server {

class DataLayer {
 public:
  explicit DataLayer(Runtime* runtime) : runtime_(*runtime) {}

  // `kept`: the store of the node's previous server, or null. `observer` hears of commits from now
  // on, and passes OnApplied on to this layer.
  Status Open(std::unique_ptr<storage::HotStore> kept, shard::CommitObserver* observer);
  // A follower begins to apply the log. Call it when all listeners are in place.
  void StartFollowing();
  // Finishes what was submitted, saves what was counted, and ends the commit thread.
  void StopCommits();
  void OnApplied(const shard::CommitRecord& record);
  [[nodiscard]] shard::RetentionRules RetentionRules() const;

  std::unique_ptr<storage::HotStore> store;
  std::unique_ptr<catalog::Catalog> catalog;
  std::unique_ptr<cold::FileReplicas> file_replicas;  // null: this server is alone
  std::unique_ptr<cold::Storages> storages;
  std::unique_ptr<vectors::IndexFiles> vector_files;
  std::unique_ptr<shard::Pipeline> executor;
  std::unique_ptr<shard::Counters> counters;
  std::unique_ptr<shard::RowCounts> row_counts;
  std::unique_ptr<IdSource> ids;
  bool restored = false;        // a backup took the data's place at this start
  int64_t restored_millis = 0;  // when one last did, or the data was rewound otherwise; 0: never

 private:
  Status OpenFiles();
  // Sets `restored_millis`. True: this start is the first after the data went back in time, which
  // ends all logins.
  Result<bool> NoteRewind();
  Status WriteCounter(std::string_view name, int64_t number);
  void ReserveIds(int64_t mark);

  Runtime& runtime_;
  shard::LogFollower* follower_ = nullptr;  // `executor`, if this node follows
};

}  // namespace kalamdb::server
