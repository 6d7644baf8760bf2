// Which grouped queries can be kept row by row, and what their clauses mean for one group.
#include <algorithm>

#include "binder/clone_ast.h"
#include "expr/functions.h"
#include "query/kept_groups.h"
#include "query/table_select.h"
#include "scan/row_rules.h"

namespace kalamdb::query {
namespace {

// Each part of an expression is bound to see whether it is a key.
constexpr uint64_t kUnitsToBindGrouping = 16 << 20;

Status NotKept() { return NeedsAnalytics("groups that cannot be kept"); }

std::optional<uint64_t> WrittenCount(const sql::Expr& e) {
  const Datum& d = e.value.datum();
  if (e.kind != sql::ExprKind::kLiteral || d.null || !IsInteger(d.kind) || d.i < 0) {
    return std::nullopt;
  }
  return static_cast<uint64_t>(d.i);
}

// A key of the group stands in the syntax as an aggregate call whose `number` is its place, from 1.
// The binder then takes it for a value of the group, and refuses other columns.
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
      ResultColumn& column = plan_->columns.emplace_back();
      column.name = OutputName(item);
      column.type = OutputType(*item.expr, bound->type());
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

  Result<expr::ExprPtr> Add(const sql::Expr& call) override {
    if (call.number == 0) return aggregates_.Add(call);
    const auto key = static_cast<size_t>(call.number - 1);
    return expr::MakeColumn(GroupingPlan::kFirstKey + key, plan_->keys[key]->type());
  }

 private:
  Status BindFrom() {
    if (!select_.with.empty() || select_.distinct || !select_.distinct_on.empty() ||
        !select_.windows.empty() || select_.with_ties || select_.from.size() != 1) {
      return NotKept();
    }
    if (!IsPlainTable(*select_.from[0])) return NotKept();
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

  void MarkKeys(sql::ExprPtr* e) {
    if (*e == nullptr) return;
    if ((*e)->kind == sql::ExprKind::kCall) {
      const expr::FunctionInfo* function = expr::FindFunction((*e)->name);
      if (function == nullptr || function->kind != expr::FunctionKind::kScalar) return;
    }
    if (const Result<expr::ExprPtr> bound = BindExpr(**e, scope_); bound.ok()) {
      const auto key =
          std::find(fingerprints_.begin(), fingerprints_.end(), expr::FingerprintOf(**bound));
      if (key != fingerprints_.end()) {
        *e = std::make_unique<sql::Expr>();
        (*e)->kind = sql::ExprKind::kCall;
        (*e)->name = "count";
        (*e)->number = static_cast<int>(key - fingerprints_.begin()) + 1;
        return;
      }
    }
    for (sql::ExprPtr& arg : (*e)->args) MarkKeys(&arg);
    MarkKeys(&(*e)->operand);
    MarkKeys(&(*e)->else_);
  }

  Result<expr::ExprPtr> BindOverGroup(const sql::Expr& ast) {
    sql::ExprPtr marked = CloneExpr(ast);
    MarkKeys(&marked);
    return ExprBinder(scope_, this).Bind(*marked);
  }

  Status BindOrder(const sql::OrderItem& item) {
    KDB_ASSIGN_OR_RETURN(expr::ExprPtr bound,
                         FindOrderOutput(*item.expr, plan_->columns,
                                         [this](size_t i) { return plan_->outputs[i]; }));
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
    const std::optional<uint64_t> written = WrittenCount(*ast);
    if (!written) return NotKept();
    *count = *written;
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
