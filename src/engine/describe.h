// The parameter and column types of a statement, for clients that prepare it before they run it.
#pragma once

#include <vector>

#include "binder/context.h"
#include "engine/statement_steps.h"
#include "sql/statement.h"

namespace kalamdb::engine {

struct Description {
  std::vector<DataType> parameters;
  std::vector<query::ResultColumn> columns;  // empty: it gives no rows
};

// Nothing is changed, and no more is read than DuckDB needs to know its types.
// Worker threads only.
Result<Description> DescribeStatement(const StatementSteps& steps, const sql::Statement& written);

}  // namespace kalamdb::engine
