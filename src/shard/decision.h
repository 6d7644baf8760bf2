// Decides what a write does, given the newest version of its row. The writer and transactions both
// use it.
#pragma once

#include <string_view>

#include "base/status.h"
#include "catalog/stored_row.h"
#include "shard/command.h"
#include "types/row_codec.h"

namespace kalamdb::shard {

// `newest`: null when there is no version, otherwise perhaps a tombstone. For the operations on
// rows that statements ask for; of a cold row the header. kInsert may follow on a tombstone,
// kUpdate and kDelete never do. `w->row` has then the values of the next version, of a tombstone
// too. Errors are those of CommandOutcome, and kNeedsPool where more of a cold row is needed;
// `w->row` is then of no use.
Result<Mutation::Action> DecideWrite(const catalog::TableInfo& table, RowWrite* w,
                                     const RowView* newest);

// Beyond execution.max_write_bytes.
Status WritesTooMuch(uint64_t most);

// A transaction wrote `row`, and somebody else committed another version of it first.
Status ChangedSinceBegin(const catalog::TableInfo& table, std::string_view row);

// `row` would have the same values in a unique index as another one.
Status UniqueViolation(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                       const catalog::StoredRow& row);

}  // namespace kalamdb::shard
