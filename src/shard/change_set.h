// What a commit changed, in commit order: the input of live queries.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "catalog/table.h"

namespace kalamdb::shard {

struct RowChange {
  enum class Kind : uint8_t {
    kInsert,
    kUpdate,
    kDelete,
    kPurge  // a tombstone or an old event went for good; in commit records alone
  };
  Kind kind = Kind::kInsert;
  std::string key;      // primary key part of the storage key
  std::string old_row;  // kUpdate, kDelete: the version before
  std::string new_row;  // kInsert, kUpdate: the row; kDelete: the tombstone (last values, new
                        // _seq); STREAM deletes: empty
  int64_t seq = 0;      // of the new version
};

// Changes of one owner's part of one table, by one command or by neighbouring ones.
struct ChangeSet {
  catalog::TablePtr table;
  std::string owner;
  std::vector<RowChange> changes;  // none: events were evicted, which changes answers only
  int64_t committed_micros = 0;    // monotonic clock, when the sync returned
};
using ChangeSetPtr = std::shared_ptr<const ChangeSet>;

class ChangeListener {
 public:
  virtual ~ChangeListener() = default;
  // Asked after the commit is durable and visible; false saves building the ChangeSet. Thread-safe,
  // cheap.
  virtual bool Wants(TableId table, std::string_view owner) = 0;
  // On the commit thread, in commit order. Must not block.
  virtual void OnCommit(const ChangeSetPtr& changes) = 0;
  // Called instead of OnCommit when there was no memory for the ChangeSet: something changed in
  // this owner's part of the table, and only storage knows what.
  virtual void OnLost(TableId table, std::string_view owner) = 0;
};

}  // namespace kalamdb::shard
