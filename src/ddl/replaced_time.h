// The earliest time from which a live query may resume. TRUNCATE, RENAME, a replaced view or column
// and a change of who sees the rows each set such a time. It must be later than all rows that were
// committed before the change, or a client that saw them could resume without noticing.
#pragma once

#include <cstdint>

#include "ddl/deps.h"

namespace kalamdb::ddl {

// No row has a _seq of a later time.
Result<int64_t> NewestTime(const Deps& deps);
// For a new name, which something else may have had: now, unless the clock was set back.
Result<int64_t> TimeOfNewName(const Deps& deps);
// For a change beside which rows may be written: a guess at a time after its commit.
Result<int64_t> TimeAfterCommit(const Deps& deps);

// Call these after the commit, with the catalog's lock. If the commit took longer than was guessed,
// they replace that time by a later one. The change stands in any case, so they only log a failure.
// The first returns the table as it is then.
catalog::TablePtr CorrectReplacedTime(const Deps& deps, catalog::TablePtr table,
                                      int64_t guessed_millis);
void CorrectReplacedTime(const Deps& deps, catalog::ViewInfo view, int64_t guessed_millis);

}  // namespace kalamdb::ddl
