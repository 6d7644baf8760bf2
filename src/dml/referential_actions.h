// ON DELETE CASCADE and SET NULL: what a DELETE does to the rows that refer to those it deletes.
//
// The statement finds these rows in its own view and sends their changes along with the deletes.
// The writer checks whether any row was missed (shard/references.h), and if so sends the statement
// back.
#pragma once

#include <vector>

#include "dml/write_memory.h"

namespace kalamdb::query {

// Whether a DELETE in the table may change other rows.
bool HasReferentialActions(const catalog::TableInfo& table);

// Adds what follows from the deletes in commands[0], which were decided on context.view. `memory`
// counts them as the statement's own.
Status FollowReferences(const Sources& sources, const RunContext& context,
                        std::vector<shard::RowCommand>* commands, WriteMemory* memory);

}  // namespace kalamdb::query
