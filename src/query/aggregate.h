// count, sum, avg, min and max over all rows of a scan (no GROUP BY).
#pragma once

#include <memory>
#include <string>
#include <unordered_set>
#include <vector>

#include "binder/expr_binder.h"
#include "expr/expr.h"

namespace kalamdb::query {

enum class AggregateKind : uint8_t { kCount, kSum, kAvg, kMin, kMax };

// One aggregate call, bound.
struct Aggregate {
  AggregateKind kind = AggregateKind::kCount;
  expr::ExprPtr arg;     // null: count(*)
  expr::ExprPtr filter;  // null: every row
  bool distinct = false;
  DataType type;  // of the result

  [[nodiscard]] size_t memory_bytes() const {
    return sizeof *this + expr::BytesOf(arg) + expr::BytesOf(filter);
  }
};

// Binds the aggregate calls of a select list. kNeedsAnalytics for what only the other engine has.
class AggregateBinder final : public AggregateCollector {
 public:
  explicit AggregateBinder(const BindScope& scope) : scope_(scope) {}
  // The call's result as column n of the row of results.
  Result<expr::ExprPtr> Add(const sql::Expr& call) override;
  std::vector<Aggregate> Take() { return std::move(aggregates_); }

 private:
  const BindScope& scope_;
  std::vector<Aggregate> aggregates_;
};

// The value that a group or the key of an answer shows. -0 and 0 are one key and show as 0,
// whichever of them came first.
inline Datum ShownKey(Datum d) {
  if (!d.null && IsFloating(d.kind) && d.d == 0) d.d = 0;
  return d;
}

// Appends bytes that are equal for equal values of one type. `d` is not NULL.
void AppendDistinctKey(const Datum& d, std::string* out);

// Whether AggregateRun::Retract can take a row out of the aggregate without any rounding.
bool IsRetractable(const Aggregate& aggregate);

// The running state of all aggregates of one run, and then their row of results.
class AggregateRun final : public expr::ColumnSource {
 public:
  // `most_bytes` and `budget`, which may be null, limit the values that DISTINCT, MIN and MAX keep.
  AggregateRun(const std::vector<Aggregate>& aggregates, MemoryBudget* budget, size_t most_bytes);
  // `frame.row` is the row.
  Status Step(expr::EvalFrame& frame);
  // Removes a row that Step has counted. False: it was the last row with the minimum or maximum,
  // and the new one is unknown. The run is then unusable.
  Result<bool> Retract(expr::EvalFrame& frame);
  // Without what DISTINCT keeps.
  [[nodiscard]] size_t memory_bytes() const;
  // Overflow of a sum is an error. Further rows may follow, and another Finish.
  Status Finish();
  [[nodiscard]] Datum Column(size_t ordinal) const override { return results_[ordinal]; }

 private:
  struct State {
    int64_t count = 0;
    Int128 exact = 0;  // sum of integers, or of decimals in units of their scale
    double real = 0;
    Value best;          // min, max
    size_t longest = 0;  // the longest text that `best` has held: it keeps that capacity
    int64_t ties = 0;    // rows that have the value `best`
    std::unordered_set<std::string> seen;  // DISTINCT
  };
  Status Accumulate(const Aggregate& aggregate, const Datum& d, State* state);
  // Accounts for `bytes` more of kept values. kNeedsAnalytics: they do not fit.
  Status Keep(size_t bytes);
  static Result<Datum> Total(const Aggregate& aggregate, const State& state);

  const std::vector<Aggregate>& aggregates_;
  std::vector<State> states_;
  std::vector<Datum> results_;
  uint64_t units_per_row_ = 0;
  size_t kept_bytes_ = 0;
  const size_t most_bytes_;  // of kept_bytes_
  MemoryClaim claim_;
};

}  // namespace kalamdb::query
