// vector_search('namespace.table', 'column', vector [, k]): the keys of the k nearest rows as
// `row_id`, and a `score` that is higher for nearer ones.
#pragma once

#include "query/select.h"
#include "sql/ast.h"

namespace kalamdb::analytics {

// The query that the call stands for. It has no rows when there is no such EMBEDDING column.
Result<sql::SelectPtr> ExpandVectorSearch(const sql::Expr& call, const query::Sources& sources,
                                          const query::PlanOptions& options);

}  // namespace kalamdb::analytics
