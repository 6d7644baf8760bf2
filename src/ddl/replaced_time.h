// The time from which a name means other rows (TableInfo::replaced_millis), after TRUNCATE, RENAME
// or a replaced view. A live query that saw the name before that time may not resume.
#pragma once

#include <cstdint>

#include "ddl/deps.h"

namespace kalamdb::ddl {

// No row has a _seq of a later time.
Result<int64_t> NewestTime(const Deps& deps);
// TableInfo::replaced_millis must be later than the commit that empties a table, or a client that
// saw the last rows could resume without noticing. The same holds for `policies_millis` after a transaction.
// TimeAfterCommit guesses such a time. CorrectReplacedTime sets a later one if the commit took longer; it needs the catalog's lock.
Result<int64_t> TimeAfterCommit(const Deps& deps);
Status CorrectReplacedTime(const Deps& deps, TableId table, int64_t guessed_millis);

}  // namespace kalamdb::ddl
