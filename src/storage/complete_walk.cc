#include "storage/complete_walk.h"

namespace kalamdb::storage {

Result<bool> CompleteWalk::TakeAhead() {
  KDB_ASSIGN_OR_RETURN(ahead_->row, ahead_->rows.Take(store_->cold_rows(), snapshot_.get(), work_));
  ++ahead_->taken;
  return true;
}

Result<bool> CompleteWalk::NextAhead() {
  if (!ahead_->rows.empty()) return TakeAhead();
  if (ahead_->at_end) return false;
  batch_ = ahead_->rows.NextSize();
  ahead_.reset();
  return Next();
}

Result<bool> CompleteWalk::ReadAhead() {
  if (hot_only_) return LimitExceeded("the walk has met a cold row");
  if (!work_->MayWait()) return work_->status();
  auto ahead = std::make_unique<Ahead>(Ahead{RowBatch(batch_)});
  while (true) {
    const std::string_view entry = by_index_ ? walk_.entry() : std::string_view();
    ahead->rows.Add(std::string(walk_.prefix()).append(walk_.key()), std::string(walk_.row()),
                    entry.size());
    if (by_index_) ahead->entries.emplace_back(entry);
    if (ahead->rows.full()) break;
    KDB_ASSIGN_OR_RETURN(const bool found, walk_.Next());
    if (!found) {
      ahead->at_end = true;
      break;
    }
  }
  ahead_ = std::move(ahead);
  return TakeAhead();
}

}  // namespace kalamdb::storage
