// The range of an index that an access path reads.
#pragma once

#include <optional>

#include "binder/context.h"
#include "expr/expr.h"
#include "scan/scan.h"
#include "storage/row_walk.h"

namespace kalamdb::query {

// Whether the index had all its entries at the moment of the view.
bool IsComplete(const catalog::IndexInfo& index, const storage::ReadView& view);
// If not: kRetry, or a conflict in a transaction.
Status CheckComplete(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                     const storage::ReadView& view);

// The range of a kIndex path; nothing when no row can match. `frame` evaluates the path's values.
Result<std::optional<storage::RowRange>> IndexRange(const catalog::TableInfo& table,
                                                    const AccessPath& path,
                                                    const RunContext& context,
                                                    expr::EvalFrame& frame);

// Whether a value of a probe has failed, which clears the error: the predicate reports it if a row
// needs the value. An error of the frame's meter stays.
bool DropErrorOfValue(expr::EvalFrame& frame);

// IndexRange, with one part for each value of the path's list, if it has one. `predicate` is
// folded, and `frame` has a meter. A list that is too long or has a failing value gives no parts.
Result<std::optional<storage::RowRange>> ListedIndexRange(const catalog::TableInfo& table,
                                                          const AccessPath& path,
                                                          const expr::ExprPtr& predicate,
                                                          const RunContext& context,
                                                          expr::EvalFrame& frame);

// Whether a kIndex path fixes every column of a unique index. The lower end of its range is then
// the only entry that there can be, which a point read finds without an iterator.
bool NamesOneEntry(const catalog::TableInfo& table, const AccessPath& path);

// Whether there is a row in the range, as `view` sees it. Reads no row.
Result<bool> HasEntry(const Sources& sources, const storage::RowRange& range,
                      const storage::ReadView& view);

// Works on any range of rows, and counts no further than necessary.
Result<bool> HasFewerKeys(const Sources& sources, const storage::RowRange& range,
                          const storage::ReadView& view, size_t than);

}  // namespace kalamdb::query
