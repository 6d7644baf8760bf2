// STORAGE FLUSH, STORAGE COMPACT, BACKUP, RESTORE and EXPORT USER DATA: each starts a job. Worker
// threads only. Each returns the message of its result.
#pragma once

#include <string>

#include "admin/deps.h"
#include "sql/statement.h"

namespace kalamdb::admin {

Result<Report> FlushOrCompactTable(const Deps& deps, const Scope& scope,
                                   const sql::StorageTable& s);
Result<Report> FlushOrCompactAll(const Deps& deps, const Scope& scope, const sql::StorageAll& s);

Result<Report> BackupDatabase(const Deps& deps, const Scope& scope, const sql::BackupDatabase& s);
Result<Report> RestoreDatabase(const Deps& deps, const Scope& scope, const sql::RestoreDatabase& s);
Result<Report> ExportUserData(const Deps& deps, const Scope& scope);

}  // namespace kalamdb::admin
