// ON CONFLICT of an INSERT: the bound clause, and what the writer decides by it.
#pragma once

#include <memory>
#include <vector>

#include "query/dml_target.h"

namespace kalamdb::query {

struct BoundConflict {
  bool do_nothing = false;
  bool on_key = true;           // the primary key is among the targets
  std::vector<size_t> indexes;  // unique ones that are: of TableInfo::indexes
  std::vector<BoundAssignment> set;
  expr::ExprPtr where;
};

using BoundConflictPtr = std::shared_ptr<const BoundConflict>;

// `scope` has the columns of `table`.
Result<BoundConflictPtr> BindOnConflict(const sql::OnConflict& conflict,
                                        const catalog::TableInfo& table, BindScope scope);

// Inserts the proposed row, which the write carries, or lets ON CONFLICT decide about the one that
// has its key.
std::shared_ptr<shard::Mutation> MakeUpsert(std::shared_ptr<const WriterContext> context,
                                            BoundConflictPtr conflict);
// The same for a row that was found by its values in the unique index `index`: it has them still, or
// the statement starts again.
std::shared_ptr<shard::Mutation> MakeIndexedUpsert(std::shared_ptr<const WriterContext> context,
                                                   BoundConflictPtr conflict, size_t index);

}  // namespace kalamdb::query
