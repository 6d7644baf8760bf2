#include "storage/read_view.h"

#include <iterator>

#include "types/row_codec.h"

namespace kalamdb::storage {

Result<bool> ReadView::FindByEntry(const std::string& entry, std::string_view scope,
                                   std::string* key, Keep keep) const {
  if (staged_ != nullptr) {
    const StagedRows::Order& entries = staged_->by_entry();
    if (const auto own = entries.find(entry); own != entries.end()) {
      key->assign(own->second->key, scope.size());
      return true;
    }
  }
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store_->Get(Family::kSeqs, entry, snapshot_.get(), key, keep));
  // A row that the transaction has written hides the committed one.
  return found && (staged_ == nullptr || staged_->Find(std::string(scope).append(*key)) == nullptr);
}

bool ReadView::HasOwnEntry(std::string_view lower, std::string_view upper) const {
  if (staged_ == nullptr) return false;
  const StagedRows::Order& entries = staged_->by_entry();
  const auto first = entries.lower_bound(lower);
  return first != entries.end() && first->first < upper;
}

ViewWalk::ViewWalk(const ReadView& view, RowRange range, WorkMeter* work)
    : stored_(
          WalkStored(view, view.staged_ == nullptr ? std::move(range) : RowRange(range), work)) {
  if (view.staged_ == nullptr) return;
  const StagedRows::Order& order = range.by_index ? view.staged_->by_entry()
                                   : range.by_seq ? view.staged_->by_seq()
                                                  : view.staged_->by_key();
  own_ = std::make_unique<Own>();
  own_->staged = view.staged_;
  own_->begin = order.lower_bound(range.lower);
  own_->end = range.upper.empty() ? order.end() : order.lower_bound(range.upper);
  own_->range = std::move(range);
}

CompleteWalk ViewWalk::WalkStored(const ReadView& view, RowRange range, WorkMeter* work) {
  return {*view.store_, std::move(range),
          view.snapshot_ != nullptr ? view.snapshot_ : view.store_->GetSnapshot(), work};
}

Result<bool> ViewWalk::Next() { return own_ == nullptr ? stored_.Next() : NextOfBoth(); }

Result<bool> ViewWalk::NextOfBoth() {
  Own& own = *own_;
  if (std::exchange(own.move_stored, false)) KDB_RETURN_IF_ERROR(MoveStored());
  if (std::exchange(own.move_own, false)) MoveOwn();
  if (!own.stored_is_left && own.next == nullptr) return false;
  if (StoredIsNext()) {
    own.move_stored = true;
    key_ = stored_.key();
    row_ = stored_.row();
  } else {
    own.move_own = true;
    key_ = std::string_view(own.next->key).substr(own.range.prefix.size());
    row_ = own.next->row;
  }
  return true;
}

// Moves to the next row that the transaction did not write.
Status ViewWalk::MoveStored() {
  Own& own = *own_;
  while (own.stored_is_left) {
    KDB_ASSIGN_OR_RETURN(own.stored_is_left, stored_.Next());
    if (!own.stored_is_left) break;
    own.key.assign(own.range.prefix).append(stored_.key());
    if (own.staged->Find(own.key) != nullptr) continue;
    if (own.range.by_index) own.entry = stored_.entry();
    break;
  }
  return {};
}

void ViewWalk::MoveOwn() {
  Own& own = *own_;
  own.next = nullptr;
  while (own.next == nullptr && own.begin != own.end) {
    const auto& [entry, row] = own.range.reverse ? *std::prev(own.end) : *own.begin;
    own.range.reverse ? --own.end : ++own.begin;
    if (!own.range.with_tombstones && IsTombstone(row->row)) continue;
    own.next = row.get();
    own.next_entry = entry;
  }
}

bool ViewWalk::StoredIsNext() const {
  const Own& own = *own_;
  if (own.next == nullptr || !own.stored_is_left) return own.stored_is_left;
  if (own.range.by_index) {
    return own.range.reverse ? own.entry > own.next_entry : own.entry < own.next_entry;
  }
  // What the transaction writes is newer than all that it found.
  if (own.range.by_seq) return !own.range.reverse;
  return own.range.reverse ? own.key > own.next->key : own.key < own.next->key;
}

}  // namespace kalamdb::storage
