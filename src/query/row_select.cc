// Planning a SELECT for the row engine: what it can do is bound here, everything else is declined
// with kNeedsAnalytics.
#include "query/row_plan.h"
#include "query/table_select.h"
#include "scan/ordered_walk.h"
#include "scan/ranking.h"

namespace kalamdb::query {

using expr::ExprPtr;

class RowPlanner {
 public:
  RowPlanner(const sql::Select& select, const Sources& sources, const PlanOptions& options)
      : select_(select), options_(options), plan_(std::make_shared<RowPlan>()) {
    plan_->sources_ = sources;
  }

  Result<RowPlanPtr> Plan() {
    KDB_RETURN_IF_ERROR(CheckShape());
    KDB_RETURN_IF_ERROR(BindFrom());
    KDB_RETURN_IF_ERROR(BindScanPredicate(select_.where.get(), scope_, &plan_->scan_));
    KDB_RETURN_IF_ERROR(BindItems());
    KDB_RETURN_IF_ERROR(BindOrder());
    KDB_RETURN_IF_ERROR(BindCount(select_.limit.get(), &plan_->limit_));
    KDB_RETURN_IF_ERROR(BindCount(select_.offset.get(), &plan_->offset_));
    plan_->configured_limit_ =
        options_.ConfiguredLimit(plan_->limit_ != nullptr || plan_->offset_ != nullptr);
    if (plan_->scan_.table != nullptr && !plan_->sort_exprs_.empty()) {
      plan_->scan_.ranking =
          ChooseRanking(plan_->scan_, plan_->sort_exprs_[0].expr, plan_->sort_keys_[0],
                        plan_->limit_, plan_->offset_, TiesByKey());
    }
    if (plan_->scan_.table != nullptr && !plan_->ChangesPerRow()) {
      plan_->aggregated_ ? ChooseWalksForExtremes() : ChooseWalkForPage();
    }
    plan_->memory_ = Measure();
    return RowPlanPtr(std::move(plan_));
  }

 private:
  Status CheckShape() const {
    if (HasAnalyticalClause(select_) || HasGrouping(select_) || select_.from.size() > 1) {
      return NeedsAnalytics("more than one table, or grouping");
    }
    if (select_.from.size() == 1 && !IsPlainTable(*select_.from[0])) {
      return NeedsAnalytics("joins, subqueries and table functions");
    }
    return Status::Ok();
  }

  Status BindFrom() {
    if (select_.from.empty()) return Status::Ok();
    KDB_ASSIGN_OR_RETURN(plan_->from_,
                         BindFromTable(*select_.from[0], plan_->sources_, options_, &scope_));
    plan_->scan_.table = plan_->from_.table;
    return Status::Ok();
  }

  Status BindItems() {
    for (const sql::SelectItem& item : select_.items) {
      if (item.expr->kind != sql::ExprKind::kStar && ContainsAggregate(*item.expr)) {
        plan_->aggregated_ = true;
      }
    }
    AggregateBinder aggregates(scope_);
    ExprBinder binder(scope_, plan_->aggregated_ ? &aggregates : nullptr);
    for (const sql::SelectItem& item : select_.items) {
      if (item.expr->kind == sql::ExprKind::kStar) {
        if (plan_->aggregated_) return NeedsAnalytics("columns beside aggregates");
        KDB_RETURN_IF_ERROR(ExpandStar(*item.expr));
        continue;
      }
      KDB_ASSIGN_OR_RETURN(ExprPtr bound, binder.Bind(*item.expr));
      const Schema* const schema = plan_->aggregated_ ? nullptr : scope_.schema;
      plan_->columns_.push_back(DescribeOutput(item, *bound, schema, options_.dialect));
      plan_->outputs_.emplace_back(std::move(bound));
    }
    KDB_RETURN_IF_ERROR(CheckRowWidth("A select list", plan_->outputs_.size()));
    plan_->aggregates_ = aggregates.Take();
    if (plan_->aggregated_) MaskAggregates();
    return Status::Ok();
  }

  Status ExpandStar(const sql::Expr& star) {
    const bool declared_only = options_.declared_columns && plan_->from_.table != nullptr;
    KDB_ASSIGN_OR_RETURN(const std::vector<size_t> ordinals,
                         BindStar(star, scope_, !declared_only));
    for (const size_t i : ordinals) {
      const Column& column = scope_.schema->column(i);
      plan_->columns_.push_back(DescribeColumn(column));
      plan_->outputs_.emplace_back(expr::MakeColumn(i, column.type));
    }
    KDB_RETURN_IF_ERROR(CheckRowWidth("A select list", plan_->outputs_.size()));
    if (plan_->outputs_.empty()) return InvalidSql("The select list is empty");
    return Status::Ok();
  }

  // Values of secret columns stay secret whatever is computed from them.
  void MaskAggregates() {
    std::vector<bool> secret;  // by aggregate
    for (const Aggregate& aggregate : plan_->aggregates_) {
      // A count tells nothing of the values.
      secret.push_back(aggregate.kind != AggregateKind::kCount && aggregate.arg != nullptr &&
                       scope_.schema != nullptr && ReadsSecret(*aggregate.arg, *scope_.schema));
    }
    for (size_t i = 0; i < plan_->columns_.size(); ++i) {
      plan_->columns_[i].masked =
          expr::HasNode(*plan_->outputs_[i].expr, [&](const expr::Expr& node) {
            return node.node() == expr::Node::kColumn && secret[node.index()];
          });
    }
  }

  // An ORDER BY item means, in this order: an output by position, an output by name, any
  // expression.
  Result<ExprPtr> BindOrderItem(const sql::Expr& ast) {
    KDB_ASSIGN_OR_RETURN(
        ExprPtr output,
        FindOrderOutput(
            ast, plan_->columns_, [this](size_t i) { return plan_->outputs_[i].expr; }, scope_));
    // The sorter would compute it once for the order and once for the answer.
    if (output != nullptr && output->changes_per_row()) return NeedsAnalytics("this order");
    if (output != nullptr) return output;
    return ExprBinder(scope_).Bind(ast);
  }

  Status BindOrder() {
    if (plan_->aggregated_) {
      // One row is in every order, but the names in it still have to be right.
      return select_.order_by.empty() ? Status::Ok() : NeedsAnalytics("ORDER BY of aggregates");
    }
    ScanSpec& scan = plan_->scan_;
    if (select_.order_by.empty()) return DefaultOrder();
    std::unordered_set<const expr::Expr*> keys;
    for (const sql::OrderItem& item : select_.order_by) {
      KDB_ASSIGN_OR_RETURN(ExprPtr bound, BindOrderItem(*item.expr));
      // An output that is named again changes no order, and would multiply the work for each row.
      if (!keys.insert(bound.get()).second) continue;
      const TypeKind kind = bound->type().kind;
      if (kind != TypeKind::kNull && !IsComparable(kind, kind)) return NeedsAnalytics("this order");
      plan_->sort_exprs_.emplace_back(std::move(bound));
      plan_->sort_keys_.push_back(SortKey::Of(item));
    }
    if (scan.table == nullptr) return Status::Ok();
    if (FollowsIndex()) return Status::Ok();
    // A unique column in first place decides alone; its order may be the storage's.
    const OutputExpr& first = plan_->sort_exprs_[0];
    if (!first.plain) return Status::Ok();
    const Schema& schema = *scan.table->schema;
    const bool stream = scan.table->kind == TableKind::kStream;
    const AccessPath::Kind path = scan.path.kind;
    const bool descending = plan_->sort_keys_[0].descending;
    const bool single = path == AccessPath::Kind::kPoint;
    bool stored_order = single;
    if (!stream && schema.primary_key() == first.ordinal) {
      stored_order = path != AccessPath::Kind::kSeqRange && path != AccessPath::Kind::kIndex &&
                     (path != AccessPath::Kind::kWords || !descending);
      scan.by_key = stored_order;
    } else if (first.ordinal == schema.seq_ordinal()) {
      if (stream || path == AccessPath::Kind::kSeqRange) {
        stored_order = true;
      } else if (path == AccessPath::Kind::kOwner && select_.limit != nullptr &&
                 scan.predicate == nullptr) {
        // The newest few: walking by _seq costs a look-up a row, and stops early.
        scan.by_seq = stored_order = true;
      }
    }
    if (stored_order) {
      scan.reverse = descending && !single;
      plan_->sort_exprs_.clear();
      plan_->sort_keys_.clear();
    }
    return Status::Ok();
  }

  // Whether ORDER BY has one item, or the primary key behind it.
  [[nodiscard]] bool TiesByKey() const {
    if (plan_->sort_exprs_.size() == 1) return true;
    const OutputExpr& second = plan_->sort_exprs_[1];
    return second.plain && second.ordinal == scope_.schema->primary_key() &&
           !plan_->sort_keys_[1].descending;
  }

  // Whether an index gives the rows in the wanted order; they need no sorting then. With LIMIT such
  // an index is used if there is no WHERE, or if WHERE implies the condition of a partial index.
  bool FollowsIndex() {
    ScanSpec& scan = plan_->scan_;
    if (scan.path.kind == AccessPath::Kind::kIndex) return TakeOrderOf(scan.path);
    if (scan.path.kind != AccessPath::Kind::kOwner || select_.limit == nullptr ||
        scan.include_deleted) {
      return false;
    }
    for (const AccessPath& path : ChooseIndexPaths(*scan.table, scan.predicate)) {
      const bool partial = !scan.table->indexes[path.index].condition.text.empty();
      if ((scan.predicate == nullptr || partial) && TakeOrderOf(path)) return true;
    }
    return false;
  }
  bool TakeOrderOf(const AccessPath& path) {
    const catalog::TableInfo& table = *plan_->scan_.table;
    const std::vector<uint32_t>& columns = table.indexes[path.index].columns;
    const std::vector<size_t> order = IndexOrder(table, path);
    const bool descending = plan_->sort_keys_.back().descending;
    // The primary key is unique, so later columns change nothing.
    const bool whole = !order.empty() && order.back() == table.schema->primary_key();
    size_t next = 0;  // of `order`
    for (size_t i = 0; i < plan_->sort_exprs_.size(); ++i) {
      if (next == order.size()) {
        if (whole) break;
        return false;
      }
      const OutputExpr& wanted = plan_->sort_exprs_[i];
      const SortKey& key = plan_->sort_keys_[i];
      if (!wanted.plain) return false;
      const uint32_t id = table.schema->column(wanted.ordinal).id;
      const auto fixed_end = columns.begin() + static_cast<std::ptrdiff_t>(path.keys.size());
      if (std::find(columns.begin(), fixed_end, id) != fixed_end) continue;  // the same in all rows
      if (wanted.ordinal != order[next++] || key.descending != descending ||
          key.nulls_first != descending) {
        return false;
      }
    }
    plan_->scan_.path = path;
    plan_->scan_.reverse = descending;
    plan_->sort_exprs_.clear();
    plan_->sort_keys_.clear();
    return true;
  }

  // If all aggregates are MIN or MAX of columns, the first row in each of their orders is enough.
  void ChooseWalksForExtremes() {
    constexpr size_t kMostWalks = 4;
    std::vector<RowPlan::Walk> walks;
    for (const Aggregate& aggregate : plan_->aggregates_) {
      const bool max = aggregate.kind == AggregateKind::kMax;
      if ((!max && aggregate.kind != AggregateKind::kMin) || aggregate.filter != nullptr ||
          aggregate.arg->node() != expr::Node::kColumn || walks.size() == kMostWalks) {
        return;
      }
      std::optional<ScanSpec> walk = OrderedWalk(plan_->scan_, aggregate.arg->index(),
                                                 {.descending = max, .nulls_first = max});
      if (!walk) return;
      walk->path.skips_null = true;
      walks.push_back({std::move(*walk), aggregate.arg->index()});
    }
    plan_->walks_ = std::move(walks);
  }

  void ChooseWalkForPage() {
    if (select_.limit == nullptr || plan_->sort_exprs_.empty() || plan_->sorts_by_default_) return;
    const OutputExpr& first = plan_->sort_exprs_[0];
    if (!first.plain || plan_->OrderOfTies().empty()) return;
    std::optional<ScanSpec> walk = OrderedWalk(plan_->scan_, first.ordinal, plan_->sort_keys_[0]);
    if (walk) plan_->walks_.push_back({std::move(*walk), first.ordinal});
  }

  // By primary key when it is in the output. Most paths give rows so by themselves. The matches of
  // a numbered full-text index stay unsorted, so that a LIMIT ends their search.
  Status DefaultOrder() {
    const ScanSpec& scan = plan_->scan_;
    if (scan.table == nullptr || scan.table->kind == TableKind::kStream) return Status::Ok();
    const std::optional<size_t> pk = scan.table->schema->primary_key();
    const bool by_index = scan.path.kind == AccessPath::Kind::kIndex && pk &&
                          IndexOrder(*scan.table, scan.path) != std::vector<size_t>{*pk};
    if (!by_index && scan.path.kind != AccessPath::Kind::kSeqRange) return Status::Ok();
    for (const OutputExpr& output : plan_->outputs_) {
      if (!pk || !output.plain || output.ordinal != *pk) continue;
      plan_->sort_exprs_.push_back(output);
      plan_->sort_keys_.push_back(SortKey{});
      plan_->sorts_by_default_ = true;
      break;
    }
    return Status::Ok();
  }

  Status BindCount(const sql::Expr* ast, ExprPtr* out) {
    if (ast == nullptr) return Status::Ok();
    const BindScope scope = BindScope::Of(options_);
    KDB_ASSIGN_OR_RETURN(ExprPtr bound, BindExpr(*ast, scope));
    KDB_ASSIGN_OR_RETURN(*out, expr::MakeCast(std::move(bound), DataType::Of(TypeKind::kBigInt)));
    return Status::Ok();
  }

  // Sets units_per_row_ and units_per_key_; returns the plan's bytes.
  [[nodiscard]] size_t Measure() const {
    for (const OutputExpr& output : plan_->outputs_) {
      plan_->units_per_row_ += output.expr->size() * expr::kUnitsPerNode;
    }
    for (const OutputExpr& key : plan_->sort_exprs_) {
      plan_->units_per_key_ += key.expr->size() * expr::kUnitsPerNode;
    }
    size_t bytes = sizeof(RowPlan) + plan_->walks_.capacity() * sizeof(RowPlan::Walk);
    // A plan keeps the definition that it was made for, whether or not the catalog still has it.
    if (plan_->scan_.table != nullptr) bytes += plan_->scan_.table->memory_bytes();
    for (const expr::ExprPtr& e : {plan_->scan_.predicate, plan_->limit_, plan_->offset_})
      bytes += expr::BytesOf(e);
    for (const Aggregate& aggregate : plan_->aggregates_) bytes += aggregate.memory_bytes();
    for (const OutputExpr& output : plan_->outputs_) bytes += output.expr->bytes();
    for (const OutputExpr& key : plan_->sort_exprs_) bytes += key.expr->bytes();
    for (const ResultColumn& column : plan_->columns_) bytes += sizeof column + column.name.size();
    return bytes;
  }

  const sql::Select& select_;
  const PlanOptions& options_;
  std::shared_ptr<RowPlan> plan_;
  BindScope scope_ = BindScope::Of(options_);
};

Result<RowPlanPtr> PlanRowSelect(const sql::Select& select, const Sources& sources,
                                 const PlanOptions& options) {
  return RowPlanner(select, sources, options).Plan();
}

}  // namespace kalamdb::query
