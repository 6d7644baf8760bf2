// The rows that a table has already when it gets a new index or rule.
#pragma once

#include <functional>
#include <vector>

#include "ddl/deps.h"
#include "scan/row_rules.h"
#include "scan/scan.h"

namespace kalamdb::ddl {

// For jobs that check or index these rows, with pauses of up to ten minutes. A job that gave up
// would leave a constraint that rows violate, or an index that nobody reads.
inline constexpr int kRetriesOfScans = 2000;

// Whether such a job has failed because of a row's values. Only then is its rule or index dropped.
inline bool IsFaultOfRows(ErrorCode code) { return !IsTransient(code) && !IsOurFault(code); }

// The rows that a new rule of the table must be checked against. In a transaction these are the
// rows that it sees, and COMMIT checks the rules again on the newest rows.
inline storage::ReadView RowsToJudge(const Deps& deps, const catalog::TableInfo& table) {
  return deps.committer->RowsToJudge(deps, table.id);
}

// Visits the rows of all owners that a new rule must hold for. Expired events of a STREAM table are
// still stored, but nobody can read, change or delete them.
Status ScanUnexpired(const query::Sources& sources, const storage::ReadView& rows,
                     const catalog::TableInfo& table, const StopToken& stop,
                     const query::RowVisitor& visit);

// kConstraintViolation: a row fails one of the table's checks, or lacks a value that is NOT NULL.
Status CheckExistingRows(const query::Sources& sources, const storage::ReadView& rows,
                         const catalog::TableInfo& table, const StopToken& stop,
                         bool tests_nulls = true);
// The same for one check. Others may be new too, and their statements judge them.
Status CheckOneCheck(const query::Sources& sources, const storage::ReadView& rows,
                     const catalog::TableInfo& table, const std::string& name,
                     const StopToken& stop);
// The same for NULLs in one column.
Status CheckNoNulls(const query::Sources& sources, const storage::ReadView& rows,
                    const catalog::TableInfo& table, size_t ordinal, const StopToken& stop);

// kConflict: the names of the table or of its columns may have meant others in `before`, which has a snapshot.
Status CheckSameNames(const catalog::Catalog& catalog, const storage::ReadView& before,
                      const catalog::TableInfo& table);
// kConflict: the two views differ in a row of the table.
Status CheckSameRows(const storage::ReadView& before, const storage::ReadView& after,
                     const catalog::TableInfo& table, const StopToken& stop);

// Adds a write to `parts` for each committed row that the view has not replaced, and calls `added`
// after each. The writer enters such a row into the index with the number `index`; 0 stands for all
// that are being built.
Status PresentRows(const storage::ReadView& rows, const catalog::TablePtr& table, uint32_t index,
                   const StopToken& stop, std::vector<shard::RowCommand>* parts,
                   const std::function<Status(const shard::RowWrite&)>& added);

// Presents all committed rows to the writer in small commands, while others go on writing, and
// gives their number. `renew` gives the table anew when it was altered meanwhile.
Result<size_t> PresentInSteps(const Deps& deps, const catalog::TablePtr& table, uint32_t index,
                              bool proves_references, const StopToken& stop,
                              const std::function<Result<catalog::TablePtr>()>& renew);

}  // namespace kalamdb::ddl
