// The entries of the purge queue that follow from the change of a row. They are written in its
// commit, so that they are there whenever the row is.
#pragma once

#include <cstdint>

#include "catalog/table.h"
#include "shard/commit_record.h"
#include "shard/retention_rules.h"
#include "storage/write_batch.h"

namespace kalamdb::shard {

// Adds the keys for a changed `row` of `table`, which is not a STREAM table. `row` must not point
// into `writes`. Returns the time at which a purge is due, in Unix ms, or kNeverDue.
int64_t AddDerivedWrites(const RetentionRules& rules, const catalog::TableInfo& table,
                         const ChangedRow& row, storage::WriteBatch* writes);

}  // namespace kalamdb::shard
