// Who may read an uploaded file: anybody who may read a row that names it.
#pragma once

#include "binder/context.h"
#include "cold/upload_record.h"

namespace kalamdb::query {

// Looks at the rows that are committed now, and ignores the view of `context`. The caller has
// checked that the run may read `table`, and that it is the owner of `upload`. Returns kRetry if
// `table` is out of date.
Result<bool> MayReadFile(const Sources& sources, const catalog::TableInfo& table,
                         const RunContext& context, const cold::Upload& upload);

// For a run that is subject to the table's policies. kPermissionDenied: `row` names a file that the
// run may not read, and has not just uploaded either. The row would let it read that file. Cells
// that are the same in `old`, the row before an update, are not checked. `old` may be null.
Status CheckNamedFiles(const Sources& sources, const catalog::TableInfo& table,
                       const RunContext& context, const expr::ColumnSource& row,
                       const expr::ColumnSource* old);

}  // namespace kalamdb::query
