#include "storage/complete_walk.h"

#include <algorithm>

namespace kalamdb::storage {
namespace {

// The read-ahead grows with the walk, up to this many rows and about this many bytes.
constexpr size_t kMaxBatch = 8192;
constexpr size_t kBatchBytes = 2 << 20;
constexpr size_t kGrowth = 4;

}  // namespace

Result<bool> CompleteWalk::NextAhead() {
  if (++ahead_->at < ahead_->rows.size()) return true;
  if (ahead_->at_end) return false;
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
  std::vector<ColdRow*> cold;
  for (ColdRow& row : ahead->rows) {
    if (IsColdHeader(row.row)) cold.push_back(&row);
  }
  KDB_RETURN_IF_ERROR(store_->FillColdRows(snapshot_.get(), cold, work_->stop()));
  bytes = 0;
  for (const ColdRow* row : cold) bytes += row->row.size();
  const size_t fitting = kBatchBytes / std::max<size_t>(bytes / cold.size(), 1);
  batch_ = std::clamp(std::min(batch_ * kGrowth, fitting), size_t{16}, kMaxBatch);
  ahead_ = std::move(ahead);
  return true;
}

}  // namespace kalamdb::storage
