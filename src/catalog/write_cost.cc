#include "catalog/write_cost.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/error_words.h"
#include "catalog/index_key.h"

namespace kalamdb::catalog {
namespace {

// So many bytes of each kind count as one write.
constexpr size_t kEntryBytesOfWrite = 256, kComputedBytesOfWrite = 2048;

uint32_t Capped(size_t bytes) { return static_cast<uint32_t>(std::min<size_t>(bytes, 1 << 30)); }

// The bytes of `row` in these columns; 0 if `other` has the same values there.
size_t ChangedBytes(const TableInfo& table, const std::vector<uint32_t>& columns,
                    const StoredRow* row, const StoredRow* other) {
  if (row == nullptr) return 0;
  size_t bytes = 0;
  bool same = other != nullptr;
  for (const uint32_t id : columns) {
    const std::optional<size_t> ordinal = table.schema->FindById(id);
    const Datum value = ordinal ? row->Column(*ordinal) : Datum::Null();
    if (value.null) return 0;
    if (value.has_bytes()) bytes += value.text().size();
    same = same && SameValue(value, other->Column(*ordinal));
  }
  return same ? 0 : bytes;
}

size_t ForeignKeyBytes(const TableInfo& table, const RowChangeSides& change, bool all_references) {
  size_t bytes = 0;
  for (const ReferenceInfo& r : table.references)
    bytes += ChangedBytes(table, r.columns, change.after, all_references ? nullptr : change.before);
  // The writer looks for the key itself, and for the rows that refer to it.
  for (const ReferrerInfo& r : table.referrers)
    bytes += 2 * ChangedBytes(table, r.columns, change.before, change.after);
  return bytes;
}

}  // namespace

uint64_t WriteCost::writes() const {
  return fixed + entry_bytes / kEntryBytesOfWrite + computed_bytes / kComputedBytesOfWrite +
         (words.empty() ? 0 : WritesOfWords(words));
}

Status CheckComputedBytes(const TableInfo& table, size_t row_bytes, size_t computed_bytes,
                          uint64_t most_writes) {
  if (most_writes == 0 || computed_bytes / kComputedBytesOfWrite <= most_writes) return {};
  return InvalidOperation(
      fmt::format("A row of {} bytes is too large for the expressions of the indexes of {} ({})",
                  row_bytes, table.qualified(), error_words::kTooManyWrites));
}

EntrySize MeasureEntries(const TableInfo& table, const RowChangeSides& change, size_t key_bytes,
                         bool all_references) {
  EntrySize size;
  size_t bytes = ForeignKeyBytes(table, change, all_references);
  for (const StoredRow* row : {change.before, change.after}) {
    if (row == nullptr) continue;
    for (const IndexInfo& index : table.indexes) {
      const Result<size_t> entry = IndexEntryBytes(table, index, *row);
      bytes += key_bytes + (entry.ok() ? *entry : 0);
      if (entry.ok() || index.building) continue;
      size.error = entry.status();
      break;
    }
  }
  size.bytes = Capped(bytes);
  return size;
}

uint32_t MeasureBuildingEntries(const TableInfo& table, const StoredRow& row, size_t key_bytes,
                                uint32_t index_number) {
  size_t bytes = index_number == 0 ? ForeignKeyBytes(table, {nullptr, &row}, true) : 0;
  for (const IndexInfo& index : table.indexes) {
    if (!index.building || (index_number != 0 && index.number != index_number)) continue;
    const Result<size_t> entry = IndexEntryBytes(table, index, row);
    if (entry.ok()) bytes += key_bytes + *entry;  // the writer reports a failure
  }
  return Capped(bytes);
}

}  // namespace kalamdb::catalog
