// Some changes of tables and views end resumes: their records hold a time that is later than all
// rows from before the change. The statement guesses that time (ddl/replaced_time.h). If the change
// waits for the writer until that time has come, the writer puts a later one into the same commit.
#pragma once

#include <cstdint>

#include "catalog/catalog.h"

namespace kalamdb::catalog {

// The writes of `change`, with `later_millis` in the place of its guess.
Result<storage::WriteBatch> WithLaterResumeTime(const MetaChange& change, int64_t later_millis);

}  // namespace kalamdb::catalog
