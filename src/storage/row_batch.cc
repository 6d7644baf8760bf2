#include "storage/row_batch.h"

#include <algorithm>
#include <span>

namespace kalamdb::storage {

void RowBatch::Add(std::string key, std::string row, size_t other_bytes) {
  if (empty()) {
    rows_.clear();
    taken_ = bytes_ = taken_bytes_ = 0;
  }
  bytes_ += key.size() + row.size() + other_bytes;
  rows_.push_back({std::move(key), std::move(row)});
}

size_t RowBatch::NextSize() const {
  constexpr size_t kLeast = 16, kMost = 8192, kGrowth = 4;
  if (taken_ == 0) return most_rows_;
  const size_t fitting = kMostBytes / std::max<size_t>(taken_bytes_ / taken_, 1);
  return std::clamp(std::min(most_rows_ * kGrowth, fitting), kLeast, kMost);
}

Status RowBatch::Complete(ColdRows* source, const Snapshot* snapshot, WorkMeter* work) {
  // A header does not tell how long its row is.
  constexpr size_t kMostColdBytes = 8 << 20;
  if (work != nullptr && !work->MayWait()) return work->status();
  if (source == nullptr) return Corruption("a row is in a segment, and this build reads none");
  size_t passed = 0, passed_bytes = 0;  // since the last read
  for (ColdRow& row : std::span(rows_).first(taken_)) {
    passed += row.row.empty() ? 0 : 1;
    passed_bytes += row.row.size();
    std::string().swap(row.row);
  }
  // A read that does not fit is wasted, so those rows tell how many to ask for.
  const size_t likely = passed == 0 ? SIZE_MAX : kMostColdBytes * 7 / 8 * passed / passed_bytes;
  std::vector<ColdRow*> cold = {&rows_[taken_]};
  for (ColdRow& row : std::span(rows_).subspan(taken_ + 1)) {
    if (cold.size() < likely && IsColdHeader(row.row)) cold.push_back(&row);
  }
  for (;;) {
    KDB_ASSIGN_OR_RETURN(const size_t fitted,
                         source->Fill(snapshot, cold, cold.size() == 1 ? SIZE_MAX : kMostColdBytes,
                                      work == nullptr ? nullptr : work->stop()));
    if (fitted == cold.size()) return {};
    cold.resize(std::max<size_t>(fitted - fitted / 4, 1));
  }
}

}  // namespace kalamdb::storage
