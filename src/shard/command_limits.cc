#include "shard/command_limits.h"

#include <fmt/format.h>

#include <algorithm>

#include "shard/decision.h"

namespace kalamdb::shard {

void CommandLimits::Begin(bool is_background) {
  bounds_ = is_background ? Bounds() : of_clients_;
  start_ = record_->mark();
  added_bytes_ = replaced_bytes_ = 0;
  reads_.Reset();
}

Status CommandLimits::CountGrowth(size_t brought, size_t stored, size_t written) {
  // A stored row can always be changed or deleted, so the first one counts only with its growth.
  const bool is_first = record_->changes() == start_.changes;
  const size_t free = std::max(brought, is_first ? stored : 0);
  added_bytes_ += std::max(free, written) - free;
  if (added_bytes_ > bounds_.added_bytes) return WritesTooMuch(bounds_.added_bytes);
  return {};
}

Status CommandLimits::CountReplaced(size_t bytes) {
  // One row can always be changed.
  if (replaced_bytes_ > bounds_.added_bytes) return WritesTooMuch(bounds_.added_bytes);
  replaced_bytes_ += bytes;
  return {};
}

Status CommandLimits::CheckRecordSize() const {
  // The limits of statements and transactions miss some index entries. This one counts the rows
  // and entries so far, and leaves room for the largest UPDATE with its old rows.
  const CommitRecord::Mark now = record_->mark();
  const size_t bytes = now.writes - start_.writes + now.old_rows - start_.old_rows;
  if (bytes <= bounds_.replicated_bytes) return {};
  return InvalidOperation(
      fmt::format("The statement or transaction sends more than {} bytes to the other nodes of the "
                  "cluster, with its old rows and index entries",
                  bounds_.replicated_bytes));
}

}  // namespace kalamdb::shard
