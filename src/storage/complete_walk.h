// Walks the rows of a range as RowWalk does, but also returns cold rows whole; the store has only
// their headers. The walk reads ahead, so that it can complete many cold rows at once.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/work_meter.h"
#include "storage/row_batch.h"
#include "storage/row_walk.h"

namespace kalamdb::storage {

inline constexpr size_t kFirstColdBatch = 32;  // rows

// Used like RowWalk. If `work` has a budget, the first cold row ends the walk, because a thread
// that others wait for must not read files.
class CompleteWalk {
 public:
  CompleteWalk(const HotStore& store, RowRange range, SnapshotPtr snapshot, WorkMeter* work)
      : store_(&store),
        snapshot_(snapshot),
        work_(work),
        by_index_(range.by_index),
        hot_only_(range.hot_only),
        walk_(store, std::move(range), snapshot, work) {}

  Result<bool> Next() {
    if (ahead_ != nullptr) return NextAhead();
    KDB_ASSIGN_OR_RETURN(const bool found, walk_.Next());
    if (!found || !IsColdHeader(walk_.row())) return found;
    return ReadAhead();
  }
  [[nodiscard]] std::string_view key() const {
    return ahead_ == nullptr ? walk_.key()
                             : std::string_view(ahead_->row->key).substr(walk_.prefix().size());
  }
  // Of a walk by an index: as RowWalk::entry.
  [[nodiscard]] std::string_view entry() const {
    return ahead_ == nullptr ? walk_.entry() : std::string_view(ahead_->entries[ahead_->taken - 1]);
  }
  [[nodiscard]] std::string_view row() const {
    return ahead_ == nullptr ? walk_.row() : std::string_view(ahead_->row->row);
  }
  // Whether the current row was read together with cold rows.
  [[nodiscard]] bool among_cold_rows() const { return ahead_ != nullptr; }

 private:
  struct Ahead {
    RowBatch rows;                          // cold or not, in the order of the walk
    std::vector<std::string> entries = {};  // of a walk by an index
    const ColdRow* row = nullptr;           // the current one
    size_t taken = 0;                       // rows, with the current one
    bool at_end = false;                    // nothing is behind them
  };

  Result<bool> TakeAhead();
  Result<bool> NextAhead();
  // Reads ahead, starting with the current row, which is cold.
  Result<bool> ReadAhead();

  const HotStore* store_;
  SnapshotPtr snapshot_;
  WorkMeter* work_;
  const bool by_index_, hot_only_;
  RowWalk walk_;
  std::unique_ptr<Ahead> ahead_;    // null: the current row is the walk's
  size_t batch_ = kFirstColdBatch;  // rows to read ahead
};

}  // namespace kalamdb::storage
