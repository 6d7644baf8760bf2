// How large a statement for DuckDB may be. Nothing can interrupt parts of its planning, so the
// statement is measured while it is written.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/status.h"
#include "duckdb_sql/scope.h"

namespace kalamdb::analytics {

// A larger LIMIT, OFFSET or offset of a frame has the same effect, but overflows in DuckDB.
inline constexpr int64_t kMostRows = int64_t{1} << 60;

// Of one expression.
inline constexpr size_t kMaxExpressionBytes = 8 << 20;

// Limits on what DuckDB is given to plan. Each was measured separately: within it, planning takes
// at most a second and less than 100 MB. PlanningGuard ends the cases that they miss.
inline constexpr size_t kMaxFromColumns = 10000;  // of all tables of one FROM
// Tables joined in one FROM: the time to order joins grows with the fourth power.
inline constexpr size_t kMaxJoinedTables = 48;
inline constexpr size_t kMaxTables = 200;  // all together; a WITH query counts wherever it is named
// Depth of one expression: DuckDB's time grows with the third power.
inline constexpr int kMaxExpressionDepth = 160;
// Depth of subqueries in expressions: next to an aggregate, DuckDB binds each of them twice.
inline constexpr int kMaxSubqueryDepth = 12;
inline constexpr size_t kMaxOperations = 5000;     // operators, calls and queries
inline constexpr size_t kMaxExpressions = 50'000;  // and columns and values
// DuckDB copies a statement once for each of its WITH queries, used or not. This limits the
// expressions in all copies; an operation counts as kExpressionsPerOperation expressions.
inline constexpr size_t kMaxCopiedExpressions = 400'000, kExpressionsPerOperation = 8;
// A copied text counts as one expression per this many bytes.
inline constexpr size_t kBytesPerExpression = 16;
// A column counts as one expression, and as one more per this many bytes of its name.
inline constexpr size_t kNameBytesPerExpression = 32;
// Limits for one nested value; the answer shows no more levels either.
inline constexpr size_t kMaxValueParts = 4096;
inline constexpr int kMaxValueLevels = 64;

// What has been written of one statement so far.
struct PlanningSize {
  size_t tables = 0, operations = 0, expressions = 0, with_queries = 0;

  // Counts SQL that the statement has once more, and then checks the size.
  Status AddCopy(size_t bytes) {
    expressions += bytes / kBytesPerExpression;
    return Check();
  }
  // kInvalidSql if it is above a limit.
  Status Check() const;
};

// kInvalidSql if one FROM has too many tables or columns.
Status CheckFrom(const TableCount& tables, size_t columns);

}  // namespace kalamdb::analytics
