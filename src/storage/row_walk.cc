// See row_walk.h.
#include "storage/row_walk.h"

#include <utility>

#include "types/row_codec.h"

namespace kalamdb::storage {
namespace {

// Entries deleted in RocksDB that one move may pass, which takes a tenth of a millisecond. A longer
// gap is left to a thread that nobody waits for, and is worth remembering.
constexpr uint64_t kPatience = 1000;
// WorkMeter units for stepping over a tombstone, and for looking up a row that turns out to be one.
constexpr uint64_t kUnitsPerStep = 256;
constexpr uint64_t kUnitsPerLookUp = 2048;

ScanKind KindOf(const RowRange& range) {
  if (range.through_seqs())
    return range.with_tombstones ? ScanKind::kSeqsAndTombstones : ScanKind::kSeqs;
  return range.with_tombstones ? ScanKind::kRowsAndTombstones : ScanKind::kRows;
}

}  // namespace

RowRange RowsWithPrefix(const std::string& prefix) { return {prefix, prefix, PrefixEnd(prefix)}; }

RowWalk::RowWalk(const HotStore& store, RowRange range, SnapshotPtr snapshot, WorkMeter* work)
    : store_(&store),
      range_(std::move(range)),
      kind_(KindOf(range_)),
      snapshot_(std::move(snapshot)),
      work_(work),
      it_(NewIterator(kPatience)),
      rows_(store, range_.prefix, snapshot_, range_.reverse),
      edge_(range_.reverse ? range_.upper : range_.lower) {
  FindKnown();
}

Result<bool> RowWalk::Next() {
  while (true) {
    KDB_ASSIGN_OR_RETURN(const bool found, range_.parts.empty() ? Move() : MoveInParts());
    if (!found) {
      EndDeadRun();
      return false;
    }
    KDB_ASSIGN_OR_RETURN(const bool live, Load());
    if (live) {
      EndDeadRun();
      SetEdge(it_.key(), !range_.reverse);
      return true;
    }
    AddDead();
    if (!work_->Spend(range_.through_seqs() ? kUnitsPerLookUp : kUnitsPerStep)) {
      EndDeadRun();
      return work_->status();
    }
  }
}

Result<bool> RowWalk::Move() {
  if (JumpKnown() || !positioned_) {
    positioned_ = true;
    if (range_.reverse ? edge_ <= range_.lower : edge_ >= range_.upper) return false;
    SeekEdge(&it_);
  } else if (range_.reverse) {
    it_.Prev();
  } else {
    it_.Next();
  }
  if (it_.Valid()) return true;
  if (it_.gave_up()) return CrossGap();
  KDB_RETURN_IF_ERROR(it_.status());
  return false;
}

// An entry between two parts tells which parts are empty, so there are no more seeks than entries.
Result<bool> RowWalk::MoveInParts() {
  const std::vector<RowRange::Part>& parts = range_.parts;
  const bool reverse = range_.reverse;
  while (true) {
    KDB_ASSIGN_OR_RETURN(const bool found, Move());
    if (!found) return false;
    const std::string_view entry = it_.key();
    const RowRange::Part* part = nullptr;
    for (;; ++parts_passed_) {
      if (parts_passed_ == parts.size()) return false;
      part = &parts[reverse ? parts.size() - 1 - parts_passed_ : parts_passed_];
      if (reverse ? entry >= part->lower : entry < part->upper) break;
    }
    if (reverse ? entry < part->upper : entry >= part->lower) return true;
    EndDeadRun();  // nothing is known about the entries that are left out
    if (!work_->Spend(kUnitsPerLookUp)) return work_->status();
    edge_ = reverse ? part->upper : part->lower;
    positioned_ = false;
    FindKnown();
  }
}

// Behind the edge RocksDB has deleted more than one move may pass.
Result<bool> RowWalk::CrossGap() {
  if (!work_->MayWait()) {
    EndDeadRun();
    return work_->status();
  }
  Iterator far = NewIterator(0);
  SeekEdge(&far);
  const bool found = far.Valid();
  if (!found) KDB_RETURN_IF_ERROR(far.status());
  if (dead_ == 0) dead_from_ = edge_;
  dead_ += kPatience;
  if (!found) {
    edge_ = range_.reverse ? range_.lower : range_.upper;
    return false;
  }
  SetEdge(far.key(), range_.reverse);
  SeekEdge(&it_);
  if (!it_.Valid()) it_ = std::move(far);
  return true;
}

Result<bool> RowWalk::Load() {
  if (range_.keys_only) {
    key_ = it_.value();
    return true;
  }
  if (range_.through_seqs()) {
    row_key_.assign(range_.prefix).append(it_.value());
    KDB_ASSIGN_OR_RETURN(const bool found, rows_.Get(row_key_, &row_));
    if (!found) return Corruption("a row named by its _seq is missing");
    key_ = row_key_;
  } else {
    key_ = it_.key();
    row_ = it_.value();
  }
  key_.remove_prefix(range_.prefix.size());
  return range_.with_tombstones || !IsTombstone(row_);
}

Iterator RowWalk::NewIterator(uint64_t max_skipped) const {
  return store_->NewIterator(range_.family(), range_.lower, range_.upper, snapshot_.get(),
                             max_skipped);
}

void RowWalk::SeekEdge(Iterator* it) const {
  if (!range_.reverse) {
    it->Seek(edge_);
    return;
  }
  it->SeekForPrev(edge_);
  if (it->Valid() && it->key() == edge_) it->Prev();
}

void RowWalk::SetEdge(std::string_view key, bool behind_it) {
  edge_.assign(key);
  if (behind_it) edge_.push_back('\0');
}

bool RowWalk::JumpKnown() {
  bool jumped = false;
  while (knows_ && (range_.reverse ? known_.end >= edge_ : known_.begin <= edge_)) {
    const std::string& other_end = range_.reverse ? known_.begin : known_.end;
    if (range_.reverse ? other_end < edge_ : other_end > edge_) {
      edge_ = other_end;
      jumped = true;
    }
    FindKnown();
  }
  return jumped;
}

void RowWalk::FindKnown() {
  const std::string& from = range_.reverse ? range_.lower : edge_;
  const std::string& to = range_.reverse ? edge_ : range_.upper;
  knows_ =
      store_->dead_ranges().Find(kind_, from, to, range_.reverse, snapshot_->moment(), &known_);
}

void RowWalk::AddDead() {
  if (dead_++ == 0) {
    dead_from_ = edge_;
    // Most new keys come at the end of a table: no range reaches over the place where they will be.
    if (range_.reverse && edge_ == range_.upper) dead_from_.assign(it_.key()).push_back('\0');
  }
  SetEdge(it_.key(), !range_.reverse);
}

void RowWalk::EndDeadRun() {
  if (dead_ >= DeadRanges::kWorthKnowing) {
    const std::string& begin = range_.reverse ? edge_ : dead_from_;
    const std::string& end = range_.reverse ? dead_from_ : edge_;
    store_->dead_ranges().Add(kind_, begin, end, dead_, snapshot_->moment());
  }
  dead_ = 0;
}

}  // namespace kalamdb::storage
