// Gives numbers to the rows of a full-text index that does not go by primary keys
// (catalog/postings.h), and takes them back.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "catalog/postings.h"
#include "shard/batch_overlay.h"
#include "shard/decided_state.h"
#include "storage/write_batch.h"

namespace kalamdb::shard {

// Belongs to the commit thread. What it changes is taken back with the overlay and the writes.
class RowNumbers {
 public:
  // Both outlive it.
  RowNumbers(const DecidedState* state, BatchOverlay* overlay) : state_(state), overlay_(overlay) {}

  // As catalog::NumberRow. `prefix` is storage::IndexPrefix, `key` the primary key part.
  Result<std::string> Change(std::string_view prefix, std::string_view key,
                             catalog::PostingSides sides, storage::WriteBatch* writes);
  // Call it when the overlay is cleared.
  void Clear() { kept_.clear(); }

 private:
  // The number under a key; empty: there is none.
  Result<std::string> Read(const std::string& entry) const;

  const DecidedState* const state_;
  BatchOverlay* const overlay_;
  std::deque<std::string> kept_;  // numbers that the overlay points at
};

}  // namespace kalamdb::shard
