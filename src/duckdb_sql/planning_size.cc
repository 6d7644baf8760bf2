#include "duckdb_sql/planning_size.h"

#include <fmt/format.h>

namespace kalamdb::analytics {

Status PlanningSize::Check() const {
  if (tables > kMaxTables) {
    return InvalidSql(
        fmt::format("Query reads more than {} tables; a WITH query counts wherever it is named, "
                    "and a subquery without tables as one",
                    kMaxTables));
  }
  if (operations > kMaxOperations) {
    return InvalidSql(fmt::format("Query has more than {} operators and calls", kMaxOperations));
  }
  if (expressions > kMaxExpressions) {
    return InvalidSql(fmt::format("Query has more than {} columns and values", kMaxExpressions));
  }
  if (with_queries * (expressions + kExpressionsPerOperation * operations) >
      kMaxCopiedExpressions) {
    return InvalidSql("Query has too many WITH queries for its size");
  }
  return Status::Ok();
}

Status CheckFrom(const TableCount& tables, size_t columns) {
  if (tables.joined > kMaxJoinedTables) {
    return InvalidSql(fmt::format("Query joins more than {} tables", kMaxJoinedTables));
  }
  if (columns > kMaxFromColumns) {
    return InvalidSql(
        fmt::format("The tables of a query have more than {} columns", kMaxFromColumns));
  }
  return Status::Ok();
}

}  // namespace kalamdb::analytics
