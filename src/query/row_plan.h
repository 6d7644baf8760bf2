// The row engine's plan of a SELECT: one table or none, compiled expressions, no thread of its own.
#pragma once

#include <memory>
#include <vector>

#include "binder/binder.h"
#include "binder/relations.h"
#include "query/aggregate.h"
#include "query/row_limit.h"
#include "query/select.h"
#include "scan/scan.h"
#include "scan/sort.h"

namespace kalamdb::query {

// One output cell. Plain columns are read without an evaluation.
struct OutputExpr {
  expr::ExprPtr expr;
  bool plain = false;
  size_t ordinal = 0;  // of a plain column

  explicit OutputExpr(expr::ExprPtr e)
      : expr(std::move(e)),
        plain(expr->node() == expr::Node::kColumn),
        ordinal(plain ? expr->index() : 0) {}
  [[nodiscard]] Datum Eval(const expr::ColumnSource* row, expr::EvalFrame& frame) const {
    return plain ? row->Column(ordinal) : expr->Eval(frame);
  }
};

class RowPlan final : public SelectPlan {
 public:
  Status Run(const RunContext& context, ResultSink& sink, bool* truncated) const override;
  [[nodiscard]] const std::vector<ResultColumn>& columns() const override { return columns_; }
  [[nodiscard]] bool analytical() const override { return false; }
  [[nodiscard]] bool stale() const override {
    return scan_.table != nullptr && scan_.table->IsStale();
  }
  void ForEachTable(const TableVisitor& visit) const override {
    if (scan_.table != nullptr) visit(*scan_.table);
  }
  [[nodiscard]] bool needs_snapshot() const override {
    // A policy may read other rows, which have to be of the same moment.
    return scan_.table != nullptr &&
           (scan_.path.kind != AccessPath::Kind::kPoint || scan_.table->row_security);
  }
  [[nodiscard]] size_t memory_bytes() const override;
  Status Explain(Explanation* out) const override;
  [[nodiscard]] const ScanSpec& scan() const { return scan_; }
  // The columns by which rows come where ORDER BY leaves their order open; descending if the scan
  // is reversed. Empty: the rows are not those of a stored table, or no columns tell their order.
  [[nodiscard]] std::vector<size_t> OrderOfTies() const;

 private:
  friend class RowPlanner;

  struct Walk {
    ScanSpec scan;
    size_t ordinal;  // of the column that orders it
  };

  // Whether the run reads so many rows, some of them in segments, that the analytical engine is the
  // better choice, and it would give the same rows.
  Result<bool> IsForAnalytics(const RunContext& context, const RowLimit& limit) const;
  // Whether `is_wanted` is true for an expression that is computed for each row.
  [[nodiscard]] bool HasRowExpr(bool (*is_wanted)(const expr::Expr&)) const;
  [[nodiscard]] bool ChangesSequences() const;
  [[nodiscard]] bool ChangesPerRow() const;
  [[nodiscard]] bool TriesWalks(const RowLimit& limit) const;
  [[nodiscard]] bool IsPage() const {
    return !aggregated_ && (limit_ != nullptr || offset_ != nullptr);
  }
  Result<RowLimit> EvalLimit(const RunContext& context) const;
  // Each row of FROM that WHERE lets through; false from `visit` stops.
  template <typename Visit>
  Status ForEachRow(const RunContext& context, const Visit& visit) const;
  Status RunStreamed(const RunContext& context, const RowLimit& limit, ResultSink& sink,
                     bool* truncated) const;
  // RunSorted orders by the columns `ties` behind ORDER BY.
  // `read` gets a visitor and calls it for rows, as ForEachRow does. If `read` returns false, so do
  // these two, and `sink` has got nothing.
  template <typename Read>
  Result<bool> RunSorted(const RunContext& context, const RowLimit& limit, const Read& read,
                         const std::vector<size_t>& ties, ResultSink& sink, bool* truncated) const;
  template <typename Read>
  Result<bool> RunAggregated(const RunContext& context, const RowLimit& limit, const Read& read,
                             ResultSink& sink, bool* truncated) const;
  // False: the walks have given up, and `sink` has got nothing.
  Result<bool> RunWalks(const RunContext& context, const RowLimit& limit, ResultSink& sink,
                        bool* truncated) const;

  Sources sources_;
  TableLookup from_;  // both null: no FROM
  ScanSpec scan_;     // a stored table's; `predicate` is WHERE for all three
  // They are tried before `scan_`: one for each aggregate, or one for the first item of ORDER BY.
  std::vector<Walk> walks_;
  std::vector<OutputExpr> outputs_;
  std::vector<ResultColumn> columns_;
  std::vector<Aggregate> aggregates_;  // not empty: outputs_ are over their results
  bool aggregated_ = false;
  std::vector<OutputExpr> sort_exprs_;  // empty: rows come in the wanted order
  std::vector<SortKey> sort_keys_;
  bool sorts_by_default_ = false;  // there is no ORDER BY, and sort_exprs_ is the primary key
  expr::ExprPtr limit_, offset_;   // BIGINT
  uint64_t configured_limit_ = 0;  // 0: none
  uint64_t units_per_row_ = 0;     // to compute one row of the result
  uint64_t units_per_key_ = 0;     // to compute the sort key of one row
  size_t memory_ = 0;
};
using RowPlanPtr = std::shared_ptr<const RowPlan>;

// kNeedsAnalytics for what the row engine does not do.
Result<RowPlanPtr> PlanRowSelect(const sql::Select& select, const Sources& sources,
                                 const PlanOptions& options);

}  // namespace kalamdb::query
