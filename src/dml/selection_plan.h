// The plan of an UPDATE or DELETE. It has three ways to its rows:
//
//   fixed keys     WHERE id = x, id IN (...): no read here, the writer evaluates predicate and SET
//   scan           any other predicate of the row engine: rows of the snapshot, with their _seq
//   selection      what needs the analytical engine: a SELECT of key, _seq and the SET values that
//                  it has to compute. Also a scan of all rows, if many are in segments
//
// If a row changes between a scan and the commit, the writer evaluates WHERE and SET again, provided
// that this is cheap. So a statement over many rows gets through beside a stream of small ones.
#pragma once

#include <memory>
#include <vector>

#include "dml/assignments.h"
#include "dml/dml.h"
#include "dml/returning_list.h"
#include "query/explanation.h"

namespace kalamdb::query {

class RowSelectionPlan final : public DmlPlan {
 public:
  Result<PreparedDml> Prepare(const RunContext& context) const override;
  [[nodiscard]] const catalog::TablePtr& table() const override { return table_; }
  [[nodiscard]] const std::vector<ResultColumn>& columns() const override {
    return returning_ == nullptr ? no_columns_ : returning_->columns();
  }
  [[nodiscard]] bool needs_snapshot() const override { return !keyed_ || table_->row_security; }
  [[nodiscard]] const SelectPlan* source() const override { return selection_.get(); }
  [[nodiscard]] bool stale() const override {
    return table_->IsStale() || (selection_ != nullptr && selection_->stale());
  }
  [[nodiscard]] size_t memory_bytes() const override { return memory_; }
  Status Explain(Explanation* out) const override {
    out->Step(fmt::format("{} {}{}", kind_ == DmlKind::kUpdate ? "Update" : "Delete from",
                          table_->qualified(), keyed_ ? ", decided in the writer" : ""));
    return selection_ != nullptr ? selection_->Explain(out) : out->Table({table_, nullptr}, scan_);
  }

 private:
  friend class SelectionPlanner;
  class Builder;
  class SelectedRows;

  [[nodiscard]] RowAction action() const {
    return kind_ == DmlKind::kDelete ? RowAction::kDelete : RowAction::kUpdate;
  }
  // Predicate and SET for the writer. Null: the writer cannot evaluate them.
  Result<std::shared_ptr<shard::Mutation>> PrepareMutation(
      const RunContext& context, const std::shared_ptr<const RowRules>& rules, size_t found_rows,
      expr::EvalFrame& frame) const;
  Result<bool> PrepareKeyed(const RunContext& context, const std::shared_ptr<const RowRules>& rules,
                            shard::RowCommand* command) const;
  Result<bool> IsForAnalytics(const RunContext& context) const;

  Sources sources_;
  DmlKind kind_ = DmlKind::kUpdate;
  catalog::TablePtr table_;
  ScanSpec scan_;
  std::vector<BoundAssignment> set_;
  bool keyed_ = false;
  bool writes_matches_ = false;  // a row that matches is written, even when nothing in it changes
  // The columns of `selection_` are key, _seq, and one per entry of `selected_`: an index into
  // set_.
  SelectPlanPtr selection_;
  std::vector<size_t> selected_;
  bool joined_ = false;  // with other tables: a row may match several times, and changes once
  std::shared_ptr<const ReturningList> returning_;
  std::vector<ResultColumn> no_columns_;
  size_t memory_ = 0;
};

}  // namespace kalamdb::query
