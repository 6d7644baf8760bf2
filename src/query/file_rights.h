// Who may read an uploaded file: whoever may read a row that names it.
#pragma once

#include "cold/upload_record.h"
#include "query/context.h"

namespace kalamdb::query {

// By the rows that are committed now, whatever `context` has for a view. The caller has checked that
// the run may read `table`, and that it is the owner of `upload`.
Result<bool> MayReadFile(const Sources& sources, const catalog::TableInfo& table,
                         const RunContext& context, const cold::Upload& upload);

// For a run that is subject to the table's policies. kPermissionDenied: `row` names a file that the
// run may not read, and has not just uploaded either. The row would let it read that file.
Status CheckNamedFiles(const Sources& sources, const catalog::TableInfo& table,
                       const RunContext& context, const expr::ColumnSource& row);

}  // namespace kalamdb::query
