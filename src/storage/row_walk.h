// Walks the stored rows of one owner in a table, in order of their keys, their _seq or an index,
// and leaves out tombstones. The walk skips the ranges that are known to be dead, and reports the
// dead ranges that it finds (dead_ranges.h).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/work_meter.h"
#include "storage/hot_store.h"
#include "storage/row_reader.h"

namespace kalamdb::storage {

struct RowRange {
  std::string prefix;  // OwnerPrefix
  // `lower` and `upper` begin with `prefix`, unless `upper` is the end of the prefix. With
  // `by_index` they begin with the IndexPrefix of the same owner.
  std::string lower;
  std::string upper;      // the first key behind the range
  bool by_seq = false;    // keys of kSeqs
  bool by_index = false;  // likewise, those that are entries of an index
  [[nodiscard]] bool through_seqs() const { return by_seq || by_index; }
  [[nodiscard]] Family family() const { return through_seqs() ? Family::kSeqs : Family::kRows; }
  bool reverse = false;
  bool with_tombstones = false;
  bool keys_only = false;  // with `by_index`: no stored row is read, and each appears as empty
  bool hot_only = false;   // CompleteWalk fails with kLimit at the first cold row
  // Ascending and disjoint. Not empty: a walk may leave out the rows that lie in none of them.
  struct Part {
    std::string lower, upper;
  };
  std::vector<Part> parts = {};
};
// All rows of an owner or of a table, in the order of their keys.
RowRange RowsWithPrefix(const std::string& prefix);

// Not shared between threads; may move between them from call to call.
class RowWalk {
 public:
  // `store` and `work` must outlive the walk. The walk charges `work` for dead entries only; the
  // caller charges it for rows.
  RowWalk(const HotStore& store, RowRange range, SnapshotPtr snapshot, WorkMeter* work);
  RowWalk(const RowWalk&) = delete;
  RowWalk& operator=(const RowWalk&) = delete;

  // Moves to the next row; false at the end. Errors: storage, and what `work` says. Not to be
  // called again after an error or the end.
  Result<bool> Next();
  [[nodiscard]] const std::string& prefix() const { return range_.prefix; }
  // Both are valid until the next call of Next. The key is the part behind the prefix. Of a cold
  // row there is the header alone (storage/complete_walk.h).
  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] std::string_view row() const { return row_; }
  // The key in whose order the walk goes.
  [[nodiscard]] std::string_view entry() const { return it_.key(); }

 private:
  // To the next entry, dead or not; false at the end.
  Result<bool> Move();
  // Likewise, to the next entry that lies in a part of the range.
  Result<bool> MoveInParts();
  Result<bool> CrossGap();
  // Reads the row of the entry; false when it is dead.
  Result<bool> Load();
  [[nodiscard]] Iterator NewIterator(uint64_t max_skipped) const;
  void SeekEdge(Iterator* it) const;
  void SetEdge(std::string_view key, bool behind_it);
  // Moves the edge to the other end of known ranges; false when there is none here.
  bool JumpKnown();
  void FindKnown();
  void AddDead();
  void EndDeadRun();

  const HotStore* store_;
  RowRange range_;
  ScanKind kind_;
  SnapshotPtr snapshot_;
  WorkMeter* work_;
  Iterator it_;
  RowReader rows_;           // by _seq
  bool positioned_ = false;  // the iterator stands on the last entry before the edge
  size_t parts_passed_ = 0;

  // The walk has seen everything between its start and this key. Forwards, the next entry is the
  // first at or after the edge; backwards, it is the last before the edge.
  std::string edge_;
  bool knows_ = false;
  DeadRanges::Range known_;  // the next one in the direction of the walk
  uint64_t dead_ = 0;        // entries since the last row, and where they begin
  std::string dead_from_;

  std::string_view key_, row_;
  std::string row_key_;  // by _seq
};

}  // namespace kalamdb::storage
