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
// For a change beside which rows may be written: a guess at a time after its commit. It also goes
// into MetaChange::resume_millis, so that the writer can correct it.
Result<int64_t> TimeAfterCommit(const Deps& deps);

// The table after the commit of such a change, in which the writer may have corrected the time. The
// caller still holds the catalog's lock.
catalog::TablePtr AsCommitted(const Deps& deps, const catalog::TablePtr& prepared);

}  // namespace kalamdb::ddl
