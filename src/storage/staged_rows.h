// Rows that a transaction has written and not committed: what it alone sees above its snapshot.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kalamdb::storage {

// Does not change while it is staged.
struct StagedRow {
  std::string key;         // of kRows
  std::string seq_key;     // of kSeqs
  size_t scope_bytes = 0;  // how much of both names table and owner
  std::string row;         // as it would be stored: a tombstone when the row was deleted
  // The _seq of the row that is committed under the key; 0: there is none, or it is deleted.
  int64_t replaces = 0;
  bool generated = false;          // the key was made for this row
  bool upserted = false;           // ON CONFLICT has found no row under the key, and inserted it
  bool proves_references = false;  // as shard::RowWrite::proves_references
  uint16_t changed_keys = 0;       // likewise
  // Keys of kSeqs under which the table's indexes find the row; none of a deleted one.
  std::vector<std::string> entries;
  std::string replaced;      // the whole committed row, when the table compares rows
  std::string words;         // as shard::RowWrite::words
  uint32_t entry_bytes = 0;  // as shard::RowWrite::entry_bytes

  [[nodiscard]] std::string_view scope() const {
    return std::string_view(key).substr(0, scope_bytes);
  }
  [[nodiscard]] size_t bytes() const {
    size_t n =
        sizeof *this + key.size() + seq_key.size() + row.size() + replaced.size() + words.size();
    size_t of_entries = 0;
    for (const std::string& entry : entries) of_entries += sizeof entry + entry.size();
    return n + std::max<size_t>(of_entries, entry_bytes);
  }
};
using StagedRowPtr = std::shared_ptr<StagedRow>;

// Any number of threads may read while none writes.
class StagedRows {
 public:
  using Order = std::multimap<std::string_view, StagedRowPtr>;

  // Null: the transaction did not write this key.
  [[nodiscard]] const StagedRow* Find(std::string_view key) const;
  // Replaces the row that is staged under the same key. If it throws (out of memory), the caller
  // must call Rollback with an earlier mark.
  void Put(const StagedRowPtr& row);

  [[nodiscard]] const Order& by_key() const { return by_key_; }
  [[nodiscard]] const Order& by_seq() const { return by_seq_; }
  // By StagedRow::entries.
  [[nodiscard]] const Order& by_entry() const { return by_entry_; }
  [[nodiscard]] size_t size() const { return by_key_.size(); }
  // The size of all rows, including those that Rollback may bring back.
  [[nodiscard]] size_t bytes() const { return bytes_; }

  // What was staged at some moment; Rollback takes back what came later.
  [[nodiscard]] size_t mark() const { return changes_.size(); }
  void Rollback(size_t mark);
  // Gives up the ability to roll back: earlier marks become invalid, and the next mark is 0.
  void ForgetHistory();
  // Forgets the rows that were inserted and deleted again, and the history with them.
  void ForgetUndoneInserts();

 private:
  struct Change {
    StagedRowPtr before;  // null: the key was not staged
    StagedRowPtr after;
    std::vector<Order::node_type> entries;  // of `before`; Rollback needs no memory to restore them
  };

  // `old` is staged.
  void Replace(const StagedRow& old, const StagedRowPtr& row);

  // Empty if Put failed before it added the entry.
  Order::node_type ExtractEntry(const std::string& entry, const StagedRow& row);

  Order by_key_, by_seq_, by_entry_;  // their keys are views into the rows
  std::vector<Change> changes_;
  size_t bytes_ = 0;
};

}  // namespace kalamdb::storage
