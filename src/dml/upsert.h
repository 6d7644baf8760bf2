// ON CONFLICT of an INSERT: the bound clause, and what the writer decides by it.
#pragma once

#include <memory>
#include <vector>

#include "binder/expr_binder.h"
#include "dml/assignments.h"
#include "dml/writer_context.h"
#include "shard/command.h"

namespace kalamdb::query {

struct BoundConflict {
  bool do_nothing = false;
  bool has_target = false;      // the statement names columns
  bool on_key = true;           // the primary key is among the targets
  std::vector<size_t> indexes;  // unique indexes among the targets: of TableInfo::indexes
  std::vector<BoundAssignment> set;
  expr::ExprPtr where;
};

using BoundConflictPtr = std::shared_ptr<const BoundConflict>;

// `scope` has the columns of `table`.
Result<BoundConflictPtr> BindOnConflict(const sql::OnConflict& conflict,
                                        const catalog::TableInfo& table, BindScope scope,
                                        sql::Dialect dialect);

// Inserts the proposed row, which the write carries. If a row with that key exists, ON CONFLICT
// decides.
std::shared_ptr<shard::Mutation> MakeUpsert(std::shared_ptr<const WriterContext> context,
                                            BoundConflictPtr conflict);
// The same for a row that was found by its values in the unique index `index`. If the row no longer
// has these values, the statement starts again.
std::shared_ptr<shard::Mutation> MakeIndexedUpsert(std::shared_ptr<const WriterContext> context,
                                                   BoundConflictPtr conflict, size_t index);
// Inserts the proposed row. If a row with that key exists, the statement starts again.
std::shared_ptr<shard::Mutation> MakeInsertOrRetry();

}  // namespace kalamdb::query
