#include "dml/write_memory.h"

#include <algorithm>

#include "base/error_words.h"
#include "catalog/index_key.h"
#include "catalog/postings.h"
#include "catalog/write_cost.h"
#include "shard/decision.h"

namespace kalamdb::query {

namespace {

Status TooManyWrites(uint64_t most) {
  return InvalidOperation(fmt::format(
      "An ordinary account changes at most {} rows and index entries at once, since "
      "everybody waits for them ({}): take fewer rows, and count those that ON DELETE reaches "
      "and the words of full-text indexes",
      most, error_words::kTooManyWrites));
}

}  // namespace

Status CheckWriteCount(uint64_t most, const std::vector<shard::RowCommand>& rows) {
  if (most == 0) return {};
  uint64_t changed = 0, writes = 0;
  for (const shard::RowCommand& part : rows) {
    changed += part.writes.size();
    const size_t fixed = part.table->writes_per_row();
    for (const shard::RowWrite& w : part.writes) {
      // A delete may bring its old row twice: for the tombstone, and as the row that it replaces.
      const size_t versions = w.op == shard::WriteOp::kDelete
                                  ? std::max(w.row.size(), w.replaced.size())
                                  : w.row.size() + w.replaced.size();
      const catalog::WriteCost cost{.fixed = fixed,
                                    .entry_bytes = w.entry_bytes,
                                    .computed_bytes = part.table->ComputedBytes(versions),
                                    .words = w.words};
      writes += cost.writes();
    }
  }
  // One row cannot be split, and the limits of rows and documents bound it.
  return changed > 1 && writes > most ? TooManyWrites(most) : Status();
}

Status WriteMemory::Add(const catalog::TableInfo& table, const shard::RowWrite& write,
                        const StoredRow* old, bool deletes) {
  bytes_ += sizeof(write) + write.key.size() + write.row.size() + write.replaced.size();
  writes_ += table.writes_per_row();
  stores_rows_ = stores_rows_ || !deletes;
  if (first_table_ != nullptr) {
    several_rows_ =
        several_rows_ || first_table_ != &table || write.key.empty() || write.key != first_key_;
  } else if (max_writes_ != 0 || deletes) {
    first_table_ = &table;
    first_key_ = write.key;
  }
  if (catalog::HasEntries(table)) {
    KDB_RETURN_IF_ERROR(AddComputed(table, write.row.size(), old));
    StoredRow carried(table);
    const StoredRow* const row = write.row.empty() ? nullptr : &carried;
    if (row != nullptr) KDB_RETURN_IF_ERROR(carried.Set(write.row));
    // A delete may carry the last values of its row.
    const catalog::RowChangeSides change{deletes && old == nullptr ? row : old,
                                         deletes ? nullptr : row};
    const catalog::EntrySize entries = catalog::MeasureEntries(table, change, write.key.size());
    KDB_RETURN_IF_ERROR(entries.error);
    bytes_ += entries.bytes;
    writes_ += catalog::WriteCost{.entry_bytes = entries.bytes}.writes();
  }
  if (table.schema->has_files()) {
    StoredRow row(table);
    if (!write.row.empty()) KDB_RETURN_IF_ERROR(row.Set(write.row));
    bytes_ += table.file_columns() *
              (write.row.empty() ? user_bytes_ + write.key.size() : KeyBytes(table, row));
  }
  return Check();
}

Status WriteMemory::AddComputed(const catalog::TableInfo& table, size_t row_bytes,
                                const StoredRow* old) {
  const size_t fresh = table.ComputedBytes(row_bytes);
  const size_t both =
      fresh + (old == nullptr ? 0 : table.ComputedBytes(old->view().bytes().size()));
  // A row that is there can always be deleted.
  KDB_RETURN_IF_ERROR(catalog::CheckComputedBytes(table, row_bytes, fresh, max_writes_));
  writes_ += catalog::WriteCost{.computed_bytes = both}.writes();
  KDB_RETURN_IF_ERROR(Check());
  const size_t entries = table.computed_indexes() * (old == nullptr ? 1 : 2);
  const uint64_t units =
      both * catalog::kUnitsPerComputedByte + entries * catalog::RowTerms::kUnits;
  const bool paid = work_ == nullptr || work_->Spend(units);
  return paid ? Status() : work_->status();
}

Status WriteMemory::AddWords(const catalog::TableInfo& table, const StoredRow* old, bool deletes,
                             shard::RowWrite* write) {
  if (table.indexes.empty()) return {};
  stores_rows_ = stores_rows_ || !deletes;
  StoredRow fresh(table);
  if (!deletes) KDB_RETURN_IF_ERROR(fresh.Set(write->row));
  KDB_RETURN_IF_ERROR(catalog::PrepareWords(table, {old, deletes ? nullptr : &fresh}, work_,
                                            &write->words, {}, budget_));
  if (write->words.empty()) return {};
  bytes_ += write->words.size() +
            catalog::CountPostings(write->words) * KeyBytes(table, deletes ? *old : fresh);
  writes_ += catalog::WriteCost{.words = write->words}.writes();
  return Check();
}

Status WriteMemory::AddBytes(size_t bytes) {
  bytes_ += bytes;
  return Check();
}

size_t WriteMemory::KeyBytes(const catalog::TableInfo& table, const StoredRow& row) const {
  const std::optional<size_t> ordinal = table.schema->primary_key();
  const Datum key = ordinal ? row.Column(*ordinal) : Datum::Null();
  return (table.owned() ? user_bytes_ : 0) + (key.has_bytes() ? key.text().size() : 0);
}

Status WriteMemory::Check() {
  if (max_writes_ != 0 && several_rows_ && writes_ > max_writes_) return TooManyWrites(max_writes_);
  // A stored row can always be deleted, also after the limit was lowered.
  if (bytes_ > limit_ && (several_rows_ || stores_rows_)) return shard::WritesTooMuch(limit_);
  return claim_.Require(bytes_);
}

std::shared_ptr<const MemoryClaim> WriteMemory::Keep() {
  if (bytes_ <= MemoryClaim::kFreeBytes) return nullptr;
  return std::make_shared<const MemoryClaim>(std::move(claim_));
}

}  // namespace kalamdb::query
