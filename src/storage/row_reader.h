// Reads rows by their keys, one after the other. Rows that were written one after the other often
// follow each other by key as well, and a step to the next key costs a fraction of a look-up.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/hot_store.h"

namespace kalamdb::storage {

// Not thread-safe.
class RowReader {
 public:
  // Keys begin with `prefix`. `store` and `prefix` must outlive the reader. `reverse`: keys are
  // expected to fall.
  RowReader(const HotStore& store, const std::string& prefix, SnapshotPtr snapshot, bool reverse)
      : store_(&store), prefix_(&prefix), snapshot_(std::move(snapshot)), reverse_(reverse) {}

  // As HotStore::Get; `row` is good until the next call.
  Result<bool> Get(std::string_view key, std::string_view* row);

 private:
  // The number of look-ups before the reader tries a step, at the start and after steps that
  // missed. So walks over a few rows, or over rows in no order, make no iterator.
  static constexpr uint32_t kLookUps = 32;
  static constexpr uint32_t kMostMisses = 4;

  // Whether the next key is `key`.
  bool Step(std::string_view key);

  const HotStore* store_;
  const std::string* prefix_;
  SnapshotPtr snapshot_;
  bool reverse_;
  std::optional<Iterator> near_;  // at the row that was read last, when there is one
  uint32_t look_ups_ = 0;         // since the last step
  uint32_t misses_ = 0;           // in a row
  std::string value_;
};

}  // namespace kalamdb::storage
