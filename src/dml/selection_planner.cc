// Makes the plan of an UPDATE or DELETE (selection_plan.h) from its syntax tree.
#include "binder/assigned_literals.h"
#include "binder/expr_binder.h"
#include "dml/dml_target.h"
#include "dml/selection_plan.h"
#include "sql/build.h"
#include "sql/clone.h"

namespace kalamdb::query {

using expr::ExprPtr;

namespace {

// More keys than this in one statement are looked up on the snapshot instead of in the writer.
constexpr size_t kMaxKeyedWrites = 1024;

}  // namespace

// The parts that UPDATE and DELETE have in common; `set` is null for DELETE.
struct Selection {
  const std::string& schema;
  const std::string& table;
  const std::string& alias;
  int location;
  const std::vector<sql::Assignment>* set;
  const std::vector<sql::TableRefPtr>& from;
  const sql::Expr* where;
  const std::vector<sql::SelectItem>& returning;
};

class SelectionPlanner {
 public:
  SelectionPlanner(DmlKind kind, const Sources& sources, AnalyticalEngine* analytics,
                   const PlanOptions& options)
      : kind_(kind),
        analytics_(analytics),
        options_(options),
        plan_(std::make_shared<RowSelectionPlan>()) {
    plan_->sources_ = sources;
    plan_->kind_ = kind;
  }

  Result<DmlPlanPtr> Plan(const Selection& s) {
    const sql::DialectRules rules = RulesOf(options_.dialect);
    const bool update = kind_ == DmlKind::kUpdate;
    KDB_ASSIGN_OR_RETURN(
        plan_->table_,
        FindTarget(plan_->sources_, kind_, s.schema, s.table, options_).At(s.location));
    const catalog::TableInfo& info = *plan_->table_;
    if (update && info.kind == TableKind::kStream) {
      return InvalidOperation("UPDATE not supported for STREAM tables");
    }
    const auto missing = [update] {
      return InvalidOperation(fmt::format("{} requires a WHERE clause; WHERE 1 = 1 means all rows",
                                          update ? "UPDATE" : "DELETE"));
    };
    if (s.where == nullptr) return missing();
    plan_->joined_ = !s.from.empty();
    scope_.SetTable(info);
    scope_.alias = s.alias;

    Result<ExprPtr> predicate =
        plan_->joined_ ? NeedsAnalytics("other tables") : ExprBinder(scope_).Bind(*s.where);
    bool select = predicate.code() == ErrorCode::kNeedsAnalytics;
    if (!predicate.ok() && !select) return predicate.status();
    if (predicate.ok()) {
      const expr::Expr& e = **predicate;
      KDB_RETURN_IF_ERROR(CheckIsCondition(e, "WHERE"));
      if (rules.refuses_where_true && e.node() == expr::Node::kConstant && !e.constant().null() &&
          e.constant().datum().b) {
        return missing();
      }
      plan_->scan_.predicate = *predicate;
    }
    if (s.set != nullptr) KDB_RETURN_IF_ERROR(BindSet(*s.set));
    if (!s.returning.empty()) {
      KDB_ASSIGN_OR_RETURN(plan_->returning_,
                           ReturningList::Bind(s.returning, plan_->sources_, plan_->table_, scope_,
                                               options_.dialect));
    }
    plan_->writes_matches_ = rules.writes_all_matches || plan_->returning_ != nullptr;
    select = select || !plan_->selected_.empty() || options_.engine == EngineChoice::kAnalyticsOnly;
    if (select) {
      KDB_RETURN_IF_ERROR(PlanSelection(s));
    } else {
      plan_->scan_.table = plan_->table_;
      plan_->scan_.action = plan_->action();
      plan_->scan_.path = ChooseAccessPath(info, plan_->scan_.predicate, false);
      const AccessPath::Kind path = plan_->scan_.path.kind;
      plan_->keyed_ = (path == AccessPath::Kind::kPoint || path == AccessPath::Kind::kKeys) &&
                      plan_->scan_.path.keys.size() <= kMaxKeyedWrites;
    }
    size_t bytes = sizeof(RowSelectionPlan) + plan_->table_->memory_bytes();
    bytes += BytesOf(plan_->set_);
    if (plan_->returning_ != nullptr) bytes += plan_->returning_->memory_bytes();
    bytes += expr::BytesOf(plan_->scan_.predicate);
    if (plan_->selection_ != nullptr) bytes += plan_->selection_->memory_bytes();
    plan_->memory_ = bytes;
    return DmlPlanPtr(std::move(plan_));
  }

 private:
  Status BindSet(const std::vector<sql::Assignment>& set) {
    const Schema& schema = *plan_->table_->schema;
    if (set.empty()) return InvalidOperation("UPDATE requires at least one assignment");
    for (const sql::Assignment& assignment : set) {
      BoundAssignment item;
      KDB_ASSIGN_OR_RETURN(item.ordinal,
                           FindAssigned(*plan_->table_, assignment, plan_->set_, options_.dialect));
      const Column& column = schema.column(item.ordinal);
      if (assignment.value != nullptr) {
        Result<ExprPtr> value = plan_->joined_
                                    ? NeedsAnalytics("other tables")
                                    : ExprBinder(scope_).BindForColumn(*assignment.value, column);
        if (value.code() == ErrorCode::kNeedsAnalytics) {
          plan_->selected_.push_back(plan_->set_.size());
        } else if (!value.ok()) {
          return value.status();
        } else {
          item.value = value.Take();
          KDB_RETURN_IF_ERROR(CheckConstant(*item.value).At(assignment.value->location));
        }
      }
      plan_->set_.push_back(std::move(item));
    }
    return Status::Ok();
  }

  // A constant is computed even if there are no rows, so its errors are always reported.
  [[nodiscard]] Status CheckConstant(const expr::Expr& value) const {
    if (value.node() == expr::Node::kConstant || !HasOnlyLiterals(value)) return Status::Ok();
    Arena arena;
    RunContext planning;
    planning.work = options_.work;
    expr::EvalFrame frame = MakeFrame(plan_->sources_, planning, &arena);
    (void)value.Eval(frame);
    return std::move(frame.error);
  }
  static bool HasOnlyLiterals(const expr::Expr& e) {
    if (e.node() == expr::Node::kConstant) return true;
    return e.deterministic() && !e.args().empty() &&
           std::all_of(e.args().begin(), e.args().end(),
                       [](const ExprPtr& arg) { return HasOnlyLiterals(*arg); });
  }

  // FROM or USING may name a table of the same name in another namespace.
  [[nodiscard]] sql::SelectItem ColumnItem(const Selection& s, std::string column) const {
    if (!s.alias.empty()) return {sql::BuildColumn({s.alias, std::move(column)}), ""};
    if (s.from.empty()) return {sql::BuildColumn({s.table, std::move(column)}), ""};
    return {sql::BuildColumn({plan_->table_->ns, s.table, std::move(column)}), ""};
  }

  // SELECT key, _seq, values ... FROM t WHERE predicate
  Status PlanSelection(const Selection& s) {
    const Schema& columns = *plan_->table_->schema;
    sql::Select select;
    // A STREAM row is found by its _seq; its first column only holds the place.
    select.items.push_back(ColumnItem(s, columns.primary_key()
                                             ? columns.column(*columns.primary_key()).name
                                             : std::string(kSeqColumn)));
    select.items.push_back(ColumnItem(s, std::string(kSeqColumn)));
    const size_t first_value = select.items.size();
    for (size_t i : plan_->selected_) {
      sql::SelectItem item;
      item.expr = sql::CloneExpr(*(*s.set)[i].value);
      item.alias = fmt::format("set_{}", i);
      select.items.push_back(std::move(item));
    }
    auto from = std::make_unique<sql::TableRef>();
    from->schema = s.schema;
    from->table = s.table;
    from->alias = s.alias;
    select.from.push_back(std::move(from));
    for (const sql::TableRefPtr& other : s.from) select.from.push_back(sql::CloneTable(*other));
    select.where = sql::CloneExpr(*s.where);
    for (size_t i = 0; i < plan_->selected_.size(); ++i) {
      const Column& column = columns.column(plan_->set_[plan_->selected_[i]].ordinal);
      CastAssignedLiterals(&select, first_value + i, column.type);
    }
    PlanOptions options = options_;
    options.default_limit = options.max_limit = 0;
    options.outputs_stored = true;
    KDB_ASSIGN_OR_RETURN(plan_->selection_,
                         PlanSelect(select, plan_->sources_, analytics_, options));
    return Status::Ok();
  }

  DmlKind kind_;
  AnalyticalEngine* analytics_;
  const PlanOptions& options_;
  std::shared_ptr<RowSelectionPlan> plan_;
  BindScope scope_ = BindScope::Of(options_);
};

Result<DmlPlanPtr> PlanUpdate(const sql::Update& update, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options) {
  return SelectionPlanner(DmlKind::kUpdate, sources, analytics, options)
      .Plan({update.schema, update.table, update.alias, update.location, &update.set, update.from,
             update.where.get(), update.returning});
}

Result<DmlPlanPtr> PlanDelete(const sql::Delete& statement, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options) {
  return SelectionPlanner(DmlKind::kDelete, sources, analytics, options)
      .Plan({statement.schema, statement.table, statement.alias, statement.location, nullptr,
             statement.from, statement.where.get(), statement.returning});
}

}  // namespace kalamdb::query
