// ORDER BY in bounded memory: all rows, or only the first n of them in a heap.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "base/status.h"
#include "sql/ast.h"
#include "types/datum.h"

namespace kalamdb::query {

inline constexpr size_t kSortMemoryBytes = 32 << 20;

struct SortKey {
  bool descending = false;
  bool nulls_first = false;

  static SortKey Of(const sql::OrderItem& item) {
    using Nulls = sql::OrderItem::Nulls;
    return {item.descending,
            item.nulls == Nulls::kFirst || (item.nulls == Nulls::kDefault && item.descending)};
  }
};

// Rows with equal keys keep the order in which they came.
class RowSorter {
 public:
  // `keep`: only that many first rows are wanted.
  RowSorter(std::vector<SortKey> keys, uint64_t keep, MemoryBudget* budget = nullptr)
      : keys_(std::move(keys)), keep_(keep), claim_(budget) {}

  // Whether a row with these key values would be among the first `keep` of the rows added so far.
  [[nodiscard]] bool Wants(std::span<const Datum> key) const;
  // The texts of a key or of cells. Wants compares them and Add copies them, so callers pay.
  static uint64_t BytesOf(std::span<const Datum> values) {
    uint64_t bytes = 0;
    for (const Datum& d : values) bytes += d.has_bytes() ? d.s.size : 0;
    return bytes;
  }
  // Copies key and cells. kNeedsAnalytics when the memory is used up.
  Status Add(std::span<const Datum> key, std::span<const Datum> cells);
  // Orders what was added; then rows can be read by rank.
  void Finish();
  [[nodiscard]] size_t size() const { return rows_.size(); }
  [[nodiscard]] std::span<const Datum> cells(size_t rank) const;

 private:
  struct Row {
    std::unique_ptr<char[]>
        block;  // the datums of key and cells, then the bytes that they point at
    uint64_t order = 0;
    size_t bytes = 0;
  };
  [[nodiscard]] const Datum* datums(const Row& row) const {
    return reinterpret_cast<const Datum*>(row.block.get());
  }
  [[nodiscard]] int CompareKeys(const Datum* a, const Datum* b) const;
  [[nodiscard]] bool Before(const Row& a, const Row& b) const;

  std::vector<SortKey> keys_;
  uint64_t keep_;
  std::vector<Row> rows_;  // a heap with the last row on top once `keep` rows are there
  size_t cells_ = 0;
  uint64_t added_ = 0;
  size_t bytes_ = 0;
  MemoryClaim claim_;
};

}  // namespace kalamdb::query
