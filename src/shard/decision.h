// Decides what a write does, given the newest version of its row. The writer and transactions both
// use it.
#pragma once

#include <string_view>

#include "base/status.h"
#include "catalog/stored_row.h"
#include "shard/command.h"
#include "types/row_codec.h"

namespace kalamdb::shard {

// Handles the row operations that statements ask for. `newest` is null if there is no version; it
// may be a tombstone, or the header of a cold row. The result after a tombstone can be kInsert, but
// never kUpdate or kDelete. On success `w->row` has the values of the next version, also for a
// delete. Errors are those of CommandOutcome, and kDecideOutside if the values of a cold row are
// needed; `w->row` is then unusable.
Result<Mutation::Action> DecideWrite(const catalog::TableInfo& table, RowWrite* w,
                                     const RowView* newest);

// The error for exceeding execution.max_write_bytes.
Status WritesTooMuch(uint64_t most);

// Whether a DELETE in another table may change rows of this one that its sender may not read. An
// error of such a write must not quote the row.
bool MayWriteHiddenRows(const catalog::TableInfo& table);

// A transaction wrote `row`, and somebody else committed another version of it first.
Status ChangedSinceBegin(const catalog::TableInfo& table, std::string_view row);

// `row` would have the same values in a unique index as another one.
Status UniqueViolation(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                       const catalog::StoredRow& row);

}  // namespace kalamdb::shard
