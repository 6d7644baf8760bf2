// How indexes order rows: the keys of their entries (storage/keys.h).
//
// A value is the byte 1 and its key form, 1 and eight bytes FF for NaN, which is behind all
// numbers, or 2 for NULL, which is behind everything. In a unique index the values are the whole
// key, unless one is NULL; in others the primary key follows.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "catalog/stored_row.h"
#include "catalog/table.h"

namespace kalamdb::catalog {

inline constexpr char kIndexedValue = 1, kIndexedNull = 2;
// Each computed byte (TableInfo::ComputedBytes) counts as this many units of a WorkMeter.
inline constexpr uint64_t kUnitsPerComputedByte = 8;

std::vector<std::string_view> ColumnNames(const TableInfo& table, const std::vector<uint32_t>& ids);
// The parts of the index, as CREATE INDEX writes them: names of columns, and expressions in
// parentheses.
std::vector<std::string> IndexParts(const TableInfo& table, const IndexInfo& index);
// Whether one of its expressions reads the column, or its condition does.
bool IndexComputesFrom(const TableInfo& table, const IndexInfo& index, const Column& column);
// The same, or the column is one of its own.
bool IndexReads(const TableInfo& table, const IndexInfo& index, const Column& column);
// Whether an index may order columns of this type.
bool IsIndexable(const DataType& type);
// Fails if the value is too long, and then leaves `out` unchanged.
Status AppendIndexValue(const Datum& d, std::string* out);
// The values by which an index orders a row. Fails if an expression fails, or takes more work than
// the writer can afford.
Result<std::vector<Value>> IndexedValues(const TableInfo& table, const IndexInfo& index,
                                         const StoredRow& row);
// The approximate size of a row's entry, without the row's own key. Fails as IndexedValues does.
Result<size_t> IndexEntryBytes(const TableInfo& table, const IndexInfo& index,
                               const StoredRow& row);
struct IndexEntry {
  std::string key;
  bool unique = false;  // no other row may have it
};
// The EMBEDDING that a vector index has of a row; it may be NULL.
Datum IndexedVector(const TableInfo& table, const IndexInfo& index, const StoredRow& row);
// The entry of a row in an ordered index; nothing when the index leaves it out. `prefix` is
// storage::IndexPrefix, `key` the primary key part of its key.
Result<std::optional<IndexEntry>> IndexEntryOf(const TableInfo& table, const IndexInfo& index,
                                               std::string_view prefix, const StoredRow& row,
                                               std::string_view key);

// Refuses a new entry that is too long; `bytes` is its size without the prefix. The store keeps the
// first and the last key of each of its files in memory.
Status CheckEntryLength(const IndexInfo& index, size_t bytes);

// Evaluates a table's expressions over one row, within what the writer may spend on them. What is
// computed lives as long as this.
class RowTerms {
 public:
  // `too_long` is the error message for exceeding the work limit; it must be a static string.
  RowTerms(const StoredRow& row, const char* too_long);
  Result<Datum> Eval(const StoredExpr& term);
  // A condition without text holds for every row.
  Result<bool> Holds(const StoredExpr& condition);

  // In the units of a WorkMeter, for all expressions together: some 20 microseconds, for which every other write
  // waits, and what a long row takes to be read.
  static constexpr uint64_t kUnits = 16 << 10;

 private:
  Arena arena_;
  WorkMeter work_;
  expr::EvalFrame frame_;
};

}  // namespace kalamdb::catalog
