// Which grouped queries can be kept row by row, and what their clauses mean for one group.
#include <algorithm>

#include "query/kept_groups.h"
#include "query/table_select.h"
#include "scan/row_rules.h"
#include "types/masking.h"

namespace kalamdb::query {
namespace {

// Each part of an expression is bound to see whether it is a key.
constexpr uint64_t kUnitsToBindGrouping = 16 << 20;

Status NotKept() { return NeedsAnalytics("groups that cannot be kept"); }

class GroupingPlanner final : public AggregateCollector {
 public:
  GroupingPlanner(const sql::Select& select, const Sources& sources, const PlanOptions& options)
      : select_(select),
        sources_(sources),
        options_(options),
        work_(sources.stop, kUnitsToBindGrouping, ErrorCode::kNeedsAnalytics) {
    scope_.work = &work_;
  }

  Result<GroupingPlanPtr> Plan(std::span<const size_t> key_outputs) {
    KDB_RETURN_IF_ERROR(BindFrom());
    KDB_RETURN_IF_ERROR(BindWhere());
    for (const size_t output : key_outputs) KDB_RETURN_IF_ERROR(BindKey(output));
    for (const sql::SelectItem& item : select_.items) {
      KDB_ASSIGN_OR_RETURN(expr::ExprPtr bound, BindOverGroup(*item.expr));
      plan_->columns.push_back(DescribeOutput(item, *bound, nullptr, options_.dialect));
      plan_->outputs.push_back(std::move(bound));
    }
    if (select_.having != nullptr) {
      KDB_ASSIGN_OR_RETURN(plan_->having, BindOverGroup(*select_.having));
      if (plan_->having->type().kind != TypeKind::kBoolean) return NotKept();
    }
    for (const sql::OrderItem& item : select_.order_by) KDB_RETURN_IF_ERROR(BindOrder(item));
    KDB_RETURN_IF_ERROR(BindCount(select_.limit.get(), &plan_->limit.limit));
    KDB_RETURN_IF_ERROR(BindCount(select_.offset.get(), &plan_->limit.offset));
    plan_->aggregates = aggregates_.Take();
    if (!std::all_of(plan_->aggregates.begin(), plan_->aggregates.end(), IsRetractable)) {
      return NotKept();
    }
    return GroupingPlanPtr(std::move(plan_));
  }

  Result<expr::ExprPtr> Add(const sql::Expr& call) override { return aggregates_.Add(call); }

  expr::ExprPtr FindKey(const sql::Expr& part) override {
    const Result<expr::ExprPtr> bound = BindExpr(part, scope_);
    if (!bound.ok()) return nullptr;
    const auto found = std::ranges::find(fingerprints_, expr::FingerprintOf(**bound));
    if (found == fingerprints_.end()) return nullptr;
    const auto key = static_cast<size_t>(found - fingerprints_.begin());
    return expr::MakeColumn(GroupingPlan::kFirstKey + key, plan_->keys[key]->type());
  }

 private:
  Status BindFrom() {
    if (!ReadsPlainTable(select_)) return NotKept();
    KDB_ASSIGN_OR_RETURN(const TableLookup from,
                         BindFromTable(*select_.from[0], sources_, options_, &scope_));
    // Events expire without a change, and it is unknown whether policies allowed a row's former
    // version.
    if (from.table == nullptr || from.table->kind == TableKind::kStream ||
        PoliciesApply(*from.table, options_.reader)) {
      return NotKept();
    }
    for (const Column& column : from.table->schema->columns()) {
      if (IsSecretColumn(column.name)) return NotKept();
    }
    plan_->scan.table = from.table;
    return {};
  }

  Status BindWhere() {
    ScanSpec& scan = plan_->scan;
    KDB_RETURN_IF_ERROR(BindScanPredicate(select_.where.get(), scope_, &scan));
    const bool plain =
        scan.predicate == nullptr || scan.predicate->type().kind == TypeKind::kBoolean;
    return plain && !scan.include_deleted ? Status() : NotKept();
  }

  Status BindKey(size_t output) {
    KDB_ASSIGN_OR_RETURN(expr::ExprPtr key, BindExpr(*select_.items[output].expr, scope_));
    const TypeKind kind = key->type().kind;
    if (!key->uses_columns() || kind == TypeKind::kJson || !IsComparable(kind, kind)) {
      return NotKept();
    }
    fingerprints_.push_back(expr::FingerprintOf(*key));
    plan_->keys.push_back(std::move(key));
    return {};
  }

  Result<expr::ExprPtr> BindOverGroup(const sql::Expr& ast) {
    return ExprBinder(scope_, this).Bind(ast);
  }

  Status BindOrder(const sql::OrderItem& item) {
    KDB_ASSIGN_OR_RETURN(
        expr::ExprPtr bound,
        FindOrderOutput(
            *item.expr, plan_->columns, [this](size_t i) { return plan_->outputs[i]; }, scope_));
    if (bound == nullptr) {
      KDB_ASSIGN_OR_RETURN(bound, BindOverGroup(*item.expr));
    }
    if (!IsComparable(bound->type().kind, bound->type().kind)) return NotKept();
    plan_->order.push_back(std::move(bound));
    plan_->sort_keys.push_back(SortKey::Of(item));
    return {};
  }

  static Status BindCount(const sql::Expr* ast, uint64_t* count) {
    if (ast == nullptr) return {};
    const int64_t written = ast->whole_number().value_or(-1);
    if (written < 0) return NotKept();
    *count = static_cast<uint64_t>(written);
    return {};
  }

  const sql::Select& select_;
  const Sources& sources_;
  const PlanOptions& options_;
  WorkMeter work_;
  BindScope scope_ = BindScope::Of(options_);
  AggregateBinder aggregates_{scope_};
  std::vector<std::string> fingerprints_;  // of the keys
  std::shared_ptr<GroupingPlan> plan_ = std::make_shared<GroupingPlan>();
};

}  // namespace

GroupingPlanPtr PlanGrouping(const sql::Select& select, std::span<const size_t> key_outputs,
                             const Sources& sources, const PlanOptions& options) {
  Result<GroupingPlanPtr> plan = GroupingPlanner(select, sources, options).Plan(key_outputs);
  return plan.ok() ? plan.Take() : nullptr;
}

}  // namespace kalamdb::query
