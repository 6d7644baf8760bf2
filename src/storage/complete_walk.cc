#include "storage/complete_walk.h"

#include <algorithm>

namespace kalamdb::storage {
namespace {

// The read-ahead grows with the walk, up to this many rows and about this many bytes.
constexpr size_t kMaxBatch = 8192;
constexpr size_t kBatchBytes = 2 << 20;
constexpr size_t kGrowth = 4;

}  // namespace

Result<bool> CompleteWalk::CompleteCurrent() {
  KDB_RETURN_IF_ERROR(store_->CompleteRow(snapshot_.get(), ahead_->rows, ahead_->at, work_));
  ahead_->bytes += ahead_->rows[ahead_->at].row.size();
  return true;
}

Result<bool> CompleteWalk::NextAhead() {
  if (++ahead_->at < ahead_->rows.size()) return CompleteCurrent();
  if (ahead_->at_end) return false;
  const size_t fitting = kBatchBytes / std::max<size_t>(ahead_->bytes / ahead_->rows.size(), 1);
  batch_ = std::clamp(std::min(batch_ * kGrowth, fitting), size_t{16}, kMaxBatch);
  ahead_.reset();
  return Next();
}

Result<bool> CompleteWalk::ReadAhead() {
  if (hot_only_) return LimitExceeded("the walk has met a cold row");
  if (work_->bounded()) {
    (void)work_->Spend(UINT64_MAX);
    return work_->status();
  }
  auto ahead = std::make_unique<Ahead>();
  size_t bytes = 0;
  while (true) {
    ColdRow& row = ahead->rows.emplace_back();
    row.key.assign(walk_.prefix()).append(walk_.key());
    row.row = walk_.row();
    if (by_index_) ahead->entries.emplace_back(walk_.entry());
    bytes += row.key.size() + row.row.size();
    if (ahead->rows.size() >= batch_ || bytes >= kBatchBytes) break;
    KDB_ASSIGN_OR_RETURN(const bool found, walk_.Next());
    if (!found) {
      ahead->at_end = true;
      break;
    }
  }
  ahead_ = std::move(ahead);
  return CompleteCurrent();
}

}  // namespace kalamdb::storage
