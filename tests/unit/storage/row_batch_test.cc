// A batch reads cold rows together, and keeps its bounds in rows and in bytes.
#include "storage/row_batch.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kalamdb::storage {
namespace {

std::string ColdHeader() {
  std::string header(kRowHeaderBytes, '\0');
  header[1] = 2;
  return header;
}

// Gives each row `row_bytes`, and begins it with its key.
struct RowsOfOneSize final : ColdRows {
  explicit RowsOfOneSize(size_t bytes) : row_bytes(bytes) {}
  Result<size_t> Fill(const Snapshot*, std::span<ColdRow* const> rows, size_t most_bytes,
                      const StopToken*) override {
    if (rows.size() * row_bytes > most_bytes) return most_bytes / row_bytes;
    reads.push_back(rows.size());
    for (ColdRow* row : rows) (row->row = row->key).resize(row_bytes);
    return rows.size();
  }
  Result<bool> Has(const Snapshot*, std::string_view) const override { return true; }

  size_t row_bytes;
  std::vector<size_t> reads;  // the number of rows in each
};

TEST(RowBatch, ReturnsRowsInOrderAndReadsTheColdOnesTogether) {
  RowsOfOneSize source(100);
  RowBatch batch;
  for (int round = 0; round < 2; ++round) {
    batch.Add("a", ColdHeader());
    batch.Add("b", "b is hot");
    batch.Add("c", "");
    batch.Add("d", ColdHeader());
    std::string begins;
    while (!batch.empty()) begins += batch.Take(&source, nullptr, nullptr).Take()->row.substr(0, 1);
    EXPECT_EQ(begins, "abd");
  }
  EXPECT_EQ(source.reads, (std::vector<size_t>{2, 2}));
}

TEST(RowBatch, IsFullByRowsOrByBytesUntilAllAreTaken) {
  RowBatch batch(2);
  const auto drain = [&] {
    EXPECT_TRUE(batch.full());
    while (!batch.empty()) ASSERT_TRUE(batch.Take(nullptr, nullptr, nullptr).ok());
    EXPECT_FALSE(batch.full());
  };
  batch.Add("a", std::string(RowBatch::kMostBytes, 'x'));
  drain();
  batch.Add("a", "x", RowBatch::kMostBytes);
  drain();
  batch.Add("a", "x");
  EXPECT_FALSE(batch.full());
  batch.Add("b", "x");
  drain();
}

TEST(RowBatch, ReadsLongColdRowsAFewAtATime) {
  RowsOfOneSize source(1 << 20);
  RowBatch batch;
  for (int i = 0; i < 40; ++i) batch.Add(std::to_string(i), ColdHeader());
  for (int i = 0; i < 40; ++i) {
    EXPECT_TRUE(batch.Take(&source, nullptr, nullptr).Take()->row.starts_with(std::to_string(i)));
  }
  EXPECT_LE(std::ranges::max(source.reads), 8U);
  EXPECT_LE(source.reads.size(), 7U);
}

}  // namespace
}  // namespace kalamdb::storage
