// Mutations that the statement decides itself, because it runs in a transaction, policies apply,
// or its expressions are too much for the commit thread.
#pragma once

#include "dml/dml.h"
#include "dml/write_memory.h"

namespace kalamdb::query {

// Evaluates the mutations of `command` here, on context.view, and replaces each with its decision.
// The writer then only compares row versions, and returns kRetry if there is a newer one. Also
// applies the policies to the old and the new rows; no other code does that for mutations.
Status DecideMutations(const Sources& sources, const RunContext& context, DmlKind kind,
                       shard::RowCommand* command, WriteMemory* memory);

}  // namespace kalamdb::query
