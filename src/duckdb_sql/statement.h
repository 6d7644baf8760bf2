// A SELECT as it is given to DuckDB: SQL that names only what we looked up, and what its parts
// stand for.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "binder/binder.h"
#include "binder/relations.h"
#include "scan/scan.h"
#include "scan/sort.h"

namespace kalamdb::analytics {

// One mention of a table in the SQL.
struct ScanSource {
  query::TableLookup lookup;
  // A stored table: how it is read. A virtual table: only `predicate` is used.
  query::ScanSpec spec;
  // Some rows of the table were in segments when the statement was written: its conditions are in
  // the SQL too.
  bool cold = false;
  // A subquery finds a page for each of its rows, so even a short scan is worth shortening.
  bool has_page_for_each_row = false;
  // An aggregation takes all its rows, and nothing else does, so they may come in any order.
  bool is_aggregated = false;
  [[nodiscard]] const Schema& schema() const { return lookup.schema(); }
};

struct ScanColumn {
  size_t scan, ordinal;
  bool operator==(const ScanColumn&) const = default;
  [[nodiscard]] const DataType& TypeIn(const std::vector<ScanSource>& scans) const {
    return scans[scan].schema().column(ordinal).type;
  }
};
// The result stays the same without the rows whose column `to` equals no value of `from`.
struct SemiJoin {
  ScanColumn from, to;
  bool operator==(const SemiJoin&) const = default;
};

// The result stays the same without the rows whose column `to` fails the comparison with `bound`,
// for each row of the scan `from` that they are joined with.
struct RangeJoin {
  ScanColumn to;
  bool above;      // > or >=, else < or <=
  bool inclusive;  // >= or <=
  size_t from;
  expr::ExprPtr bound;  // over the columns of `from`
};

// A query with ORDER BY and LIMIT whose first sort key is `column`. The scan of that column tests
// all of its WHERE, so the result needs only the first rows of that scan. A lone min or max counts
// as LIMIT 1.
struct Page {
  ScanColumn column;
  query::SortKey key;
  std::string limit, offset;  // as they stand in the SQL (marks.h)
  // Joins or groups may drop or merge rows of the scan. Only the outermost query may be like this,
  // because the run has to see whether the result is full.
  bool may_shrink;
  // WHERE also has this equality with a column of an outer query: each of its values has a page.
  std::optional<SemiJoin> for_each;
};

// What $k of the SQL stands for.
struct BoundValue {
  enum class Kind : uint8_t { kParam, kUser, kRole, kNow, kLiteral } kind = Kind::kParam;
  size_t param = 0;  // kParam: index into the parameters of the request
  Value literal;     // kLiteral: text that cannot stand in SQL
  size_t uses = 1;   // how often the statement names it
};

struct StatementColumn {
  std::string name;
  std::optional<DataType> type;  // when we know better than DuckDB (JSON, DATETIME, ...)
  bool primary_key = false;
  bool not_null = false;
  bool masked = false;
};

struct AnalyticalStatement {
  std::string sql;             // with marks (marks.h)
  bool only_explains = false;  // it is an EXPLAIN without ANALYZE
  std::vector<ScanSource> scans;
  std::vector<SemiJoin> semi_joins;
  std::vector<RangeJoin> range_joins;
  std::vector<Page> pages;
  std::vector<BoundValue> values;
  std::vector<StatementColumn> columns;
  bool has_limit = false;       // a LIMIT or OFFSET anywhere
  bool joins_by_range = false;  // a condition orders the columns of two tables, as < does
  bool joins_by_equality = false;
  // It has HAVING, a subquery or a function in FROM. DuckDB may compute their expressions before a
  // condition that should guard them.
  bool has_levels = false;
};

}  // namespace kalamdb::analytics
