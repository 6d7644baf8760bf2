// FOREIGN KEYs of rows that a transaction has not committed yet.
//
// The writer checks references at COMMIT, and only of the rows that are left by then. But a policy
// that looks into a staged row grants rights at once. So such a row must have its parents in the
// transaction's view before a policy sees it, and COMMIT checks that view again (decision 067).
#pragma once

#include "base/status.h"
#include "base/work_meter.h"
#include "catalog/catalog.h"
#include "storage/read_view.h"

namespace kalamdb::shard {

// Call it before a policy looks into the SHARED `table`. kConstraintViolation: a row that the
// transaction of `view` has written there lacks a parent, or such a parent does. Thread-safe.
// `work` may be null.
Status CheckBeforeLookUp(catalog::Catalog* catalog, const storage::ReadView& view,
                         const catalog::TablePtr& table, WorkMeter* work);

// Checks every row that the transaction has written to the SHARED `table`.
Status CheckStagedReferences(const storage::ReadView& view, const catalog::TableInfo& table);

}  // namespace kalamdb::shard
