// Finds the first rows of a query with ORDER BY and LIMIT
// (docs/decisions/084-pages-are-found-before-their-joins.md). Internal to the analytical engine.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

// The primary keys of the rows that a scan is shortened to.
class FoundKeys {
 public:
  // False: they are too many.
  [[nodiscard]] bool Add(std::string_view stored_key, const query::StoredRow& row,
                         const Schema& schema);
  [[nodiscard]] query::AccessPath TakePath() {
    return {.kind = query::AccessPath::Kind::kKeys, .keys = std::move(keys_)};
  }

 private:
  std::vector<expr::ExprPtr> keys_;
  size_t bytes_ = 0;
};

struct FirstRows {
  uint64_t limit;  // of the page
  bool all;        // the scan has no other rows
};
// Adds the keys of the rows of `scan` that the page needs. None: no ordered walk finds them, and
// `keys` is of no use. The view of `context` has a snapshot.
Result<std::optional<FirstRows>> FindFirstRows(const Page& page, const query::ScanSpec& scan,
                                               const query::Sources& sources,
                                               const query::RunContext& context, FoundKeys* keys);

}  // namespace kalamdb::analytics
