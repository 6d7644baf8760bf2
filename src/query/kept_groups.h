// The groups of one table, kept in memory and changed row by row: a live query with GROUP BY then
// reads its table once, and afterwards only what is committed.
//
// This works for COUNT, MIN and MAX, and for SUM and AVG of exact numbers, with WHERE, HAVING,
// ORDER BY and LIMIT as far as the row engine has their expressions.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "query/aggregate.h"
#include "query/row_limit.h"
#include "query/select.h"
#include "scan/scan.h"
#include "scan/sort.h"
#include "shard/change_set.h"

namespace kalamdb::query {

// Immutable.
struct GroupingPlan {
  // The ordinal of a group's first key. Its aggregates have lower ordinals.
  static constexpr size_t kFirstKey = size_t{1} << 30;

  ScanSpec scan;
  std::vector<expr::ExprPtr> keys;  // over a row of the table
  std::vector<Aggregate> aggregates;
  // Over a group: the results of its aggregates, and its keys.
  expr::ExprPtr having;  // null: all groups
  std::vector<expr::ExprPtr> outputs, order;
  std::vector<SortKey> sort_keys;
  std::vector<ResultColumn> columns;
  RowLimit limit;

  // Of its expressions.
  [[nodiscard]] size_t memory_bytes() const;
};
using GroupingPlanPtr = std::shared_ptr<const GroupingPlan>;

// `select` has aggregates or groups, and groups by its outputs `key_outputs`. Null: the groups
// cannot be kept, or the query is invalid; PlanSelect tells which.
GroupingPlanPtr PlanGrouping(const sql::Select& select, std::span<const size_t> key_outputs,
                             const Sources& sources, const PlanOptions& options);

// For one thread at a time. Unusable after an error or a `false`.
class KeptGroups {
 public:
  // `sources` outlives it.
  KeptGroups(const Sources& sources, GroupingPlanPtr plan);

  // Reads the table, once. kNeedsAnalytics: the groups take too much memory.
  Status Load(const RunContext& context);
  // False: a minimum or maximum is gone, and only the table knows the next one.
  Result<bool> Apply(const shard::RowChange& change, const RunContext& context);
  // The answer of the query.
  Status Emit(const RunContext& context, ResultSink& sink);
  [[nodiscard]] size_t memory_bytes() const {
    return bytes_ + groups_.bucket_count() * sizeof(void*);
  }

 private:
  struct Group final : expr::ColumnSource {
    explicit Group(const std::vector<Aggregate>& aggregates);
    [[nodiscard]] Datum Column(size_t ordinal) const override;
    [[nodiscard]] size_t bytes() const { return fixed_bytes + run.memory_bytes(); }
    AggregateRun run;
    std::vector<Value> keys;
    int64_t rows = 0;
    size_t fixed_bytes = 0;  // all but those of `run`
  };
  using Groups = std::unordered_map<std::string, Group>;

  // Buffers for the keys of one row. They last for one call, because memory_bytes() omits them.
  struct RowKey {
    std::string bytes;
    std::vector<Datum> values;
  };

  // The group of `frame.row`; created if it does not exist.
  Result<Groups::iterator> GroupOf(expr::EvalFrame& frame, RowKey* key);
  Status Add(expr::EvalFrame& frame, RowKey* key);
  Result<bool> Remove(expr::EvalFrame& frame, RowKey* key);

  const Sources& sources_;
  const GroupingPlanPtr plan_;
  Groups groups_;
  size_t bytes_ = 0;
};

}  // namespace kalamdb::query
