// The time from which a statement means other rows or values: after TRUNCATE, RENAME, a replaced
// view or column, or a change of who sees the rows. A live query may not resume from before it.
#pragma once

#include <cstdint>

#include "ddl/deps.h"

namespace kalamdb::ddl {

// No row has a _seq of a later time.
Result<int64_t> NewestTime(const Deps& deps);
// Such a time must be later than the commit of the change, or a client that saw the last rows before
// it could resume without noticing. TimeAfterCommit guesses one.
Result<int64_t> TimeAfterCommit(const Deps& deps);
// If the commit took longer than was guessed, replaces that time in the table by a later one.
// Returns the table as it is then. It needs the catalog's lock.
Result<catalog::TablePtr> CorrectReplacedTime(const Deps& deps, TableId table,
                                              int64_t guessed_millis);

}  // namespace kalamdb::ddl
