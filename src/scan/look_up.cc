#include "scan/look_up.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/ascii.h"
#include "binder/expr_binder.h"
#include "binder/relations.h"
#include "expr/functions.h"
#include "expr/user_functions.h"
#include "scan/index_range.h"
#include "scan/scan_cursor.h"
#include "scan/visibility.h"
#include "shard/staged_references.h"
#include "sql/expr_children.h"
#include "types/row_codec.h"

namespace kalamdb::query {

using expr::ExprPtr;

class LookUpExpr final : public expr::Expr {
 public:
  // The look-up finds a row only if `outer` equals the value of `inner` in a row of `rows`.
  struct Listing {
    ScanSpec rows;  // does not depend on the row that asks
    ExprPtr inner, outer;
  };

  // `outer`: over the row that asks; the scan's predicate has them as $1, $2, ... `unknown`: rows
  // that make the answer NULL when `scan` finds none.
  LookUpExpr(Sources sources, ScanSpec scan, std::optional<ScanSpec> unknown,
             std::vector<ExprPtr> outer, std::optional<Listing> listing)
      : sources_(std::move(sources)),
        scan_(std::move(scan)),
        unknown_(std::move(unknown)),
        outer_(std::move(outer)),
        listing_(std::move(listing)) {
    sources_.catalog = nullptr;  // may be that of a transaction, which this outlives
    node_ = expr::Node::kLookUp;
    type_ = DataType::Of(TypeKind::kBoolean);
    title_ = fmt::format("(row of {})", scan_.table->qualified());
    name_ = title_;
    for (const ExprPtr& e : outer_) {
      uses_columns_ = uses_columns_ || e->uses_columns();
      size_ += e->size();
      depth_ = std::max(depth_, e->depth() + 1);
    }
  }

  [[nodiscard]] const std::vector<ExprPtr>& outer() const { return outer_; }

  Datum Eval(expr::EvalFrame& frame) const override {
    auto* const run = static_cast<LookUpContext*>(frame.context);
    if (run == nullptr) {
      frame.Fail(InternalError("a look-up outside of a run"));
      return Datum::Null(TypeKind::kBoolean);
    }
    std::vector<Value> values;
    values.reserve(outer_.size());
    for (const ExprPtr& e : outer_) {
      const Datum d = e->Eval(frame);
      if (!frame.error.ok()) return Datum::Null(TypeKind::kBoolean);
      values.emplace_back(d);
    }
    LookUpContext::Answer& last = LastOf(run);
    const auto same = [](const Value& a, const Value& b) {
      return Identical(a.datum(), b.datum());
    };
    if (last.look_up == this &&
        std::equal(values.begin(), values.end(), last.values.begin(), last.values.end(), same)) {
      return last.result;
    }
    std::string key = ++run->misses_ > kMissesBeforeCache ? CacheKey(values) : std::string();
    if (const auto known = run->earlier_.find(key); known != run->earlier_.end())
      return known->second;
    Result<bool> found = Find(scan_, run->context_, values, frame.work);
    Datum result = Datum::Bool(found.ok() && *found);
    if (found.ok() && !*found && unknown_) {
      found = Find(*unknown_, run->context_, values, frame.work);
      if (found.ok() && *found) result = Datum::Null(TypeKind::kBoolean);
    }
    if (!found.ok()) {
      last.look_up = nullptr;
      frame.Fail(found.status());
      return Datum::Null(TypeKind::kBoolean);
    }
    last = {this, std::move(values), result};
    if (run->earlier_.size() == kMostCachedResults) run->earlier_.clear();
    if (!key.empty()) run->earlier_.emplace(std::move(key), result);
    return result;
  }

  // `outer IN (values)`, which is true wherever the look-up is. Null: there is no short list.
  Result<ExprPtr> AsList(const RunContext& context, Effort effort, WorkMeter* work) const {
    constexpr size_t kFewRows = 256, kMostRows = 2000, kMostBytes = 256 << 10;
    if (!listing_) return ExprPtr();
    if (effort == Effort::kLow) {
      KDB_ASSIGN_OR_RETURN(const bool cold, HasVisibleColdRows(sources_, *scan_.table, context));
      if (cold) return ExprPtr();
    }
    KDB_ASSIGN_OR_RETURN(const RunContext inner, InnerContext(context, {}, work));
    ScanCursor cursor(sources_, listing_->rows, inner);
    cursor.LimitRows(effort == Effort::kLow ? kFewRows : kMostRows);
    std::vector<ExprPtr> operands = {listing_->outer};
    for (size_t bytes = 0; bytes <= kMostBytes;) {
      Result<bool> next = cursor.Next();
      if (next.code() == ErrorCode::kLimit && work->status().ok()) break;
      KDB_ASSIGN_OR_RETURN(const bool found, std::move(next));
      if (!found && operands.size() == 1)
        return expr::MakeConstant(Value(Datum::Bool(false)), type_);
      if (!found) return expr::MakeCall("in", std::move(operands));
      const Datum d = cursor.row().Column(listing_->inner->index());
      if (d.null) continue;
      bytes += d.has_bytes() ? d.s.size : 0;
      operands.push_back(expr::MakeConstant(Value(d), listing_->inner->type()));
    }
    return ExprPtr();
  }

 private:
  static constexpr size_t kMissesBeforeCache = 4, kMostCachedResults = 1024,
                          kMostCachedKeyBytes = 128;

  // Empty: the result is not kept. Fractions that differ can have one key form.
  [[nodiscard]] std::string CacheKey(std::span<const Value> values) const {
    const auto address = reinterpret_cast<uintptr_t>(this);
    std::string key(reinterpret_cast<const char*>(&address), sizeof address);
    for (const Value& value : values) {
      const Datum& d = value.datum();
      key += d.null ? 'n' : 'v';
      if (d.null) continue;
      if ((IsNumeric(d.kind) && !IsInteger(d.kind)) || !AppendKey(d, &key).ok()) return {};
    }
    return key.size() <= kMostCachedKeyBytes ? key : std::string();
  }

  LookUpContext::Answer& LastOf(LookUpContext* run) const {
    for (LookUpContext::Answer& answer : run->last_) {
      if (answer.look_up == this) return answer;
    }
    return run->last_.emplace_back(
        LookUpContext::Answer{nullptr, {}, Datum::Null(TypeKind::kBoolean)});
  }

  Result<RunContext> InnerContext(const RunContext& context, std::span<const Value> values,
                                  WorkMeter* work) const {
    if (context.references != nullptr && context.view.of_transaction()) {
      KDB_RETURN_IF_ERROR(context.references->BeforeLookUp(scan_.table->id, work));
    }
    RunContext inner = context;
    inner.skips_policies = true;
    inner.params = values;
    inner.work = work;
    return inner;
  }

  Result<bool> Find(const ScanSpec& scan, const RunContext& context, std::span<const Value> values,
                    WorkMeter* work) const {
    KDB_ASSIGN_OR_RETURN(const RunContext inner, InnerContext(context, values, work));
    if (scan.path.kind == AccessPath::Kind::kIndex && scan.path.exact) {
      Arena arena;
      expr::EvalFrame frame = MakeFrame(sources_, inner, &arena);
      KDB_ASSIGN_OR_RETURN(const std::optional<storage::RowRange> range,
                           IndexRange(*scan.table, scan.path, inner, frame));
      if (!range) return false;
      std::string key;
      return NamesOneEntry(*scan.table, scan.path)
                 ? inner.view.FindByEntry(range->lower, range->prefix, &key)
                 : HasEntry(sources_, *range, inner.view);
    }
    bool found = false;
    KDB_RETURN_IF_ERROR(
        Scan(sources_, scan, inner, [&found](std::string_view, const StoredRow&) -> Result<bool> {
          found = true;
          return false;
        }));
    return found;
  }

  Sources sources_;
  const ScanSpec scan_;
  const std::optional<ScanSpec> unknown_;
  const std::vector<ExprPtr> outer_;
  const std::optional<Listing> listing_;
  std::string title_;
};

void AppendColumns(const expr::Expr& e, std::vector<size_t>* ordinals) {
  if (e.node() == expr::Node::kColumn) ordinals->push_back(e.index());
  for (const ExprPtr& arg : e.args()) AppendColumns(*arg, ordinals);
  if (e.node() != expr::Node::kLookUp) return;
  for (const ExprPtr& outer : static_cast<const LookUpExpr&>(e).outer()) {
    AppendColumns(*outer, ordinals);
  }
}

Result<ExprPtr> WithoutLookUps(const ExprPtr& condition, const RunContext& context, Effort effort,
                               expr::EvalFrame& frame) {
  const auto is_look_up = [](const expr::Expr& e) { return e.node() == expr::Node::kLookUp; };
  if (!expr::HasNode(*condition, is_look_up)) return condition;
  if (condition->same_for_all_rows()) {
    const bool holds = expr::EvalPaidPredicate(*condition, frame);
    if (!frame.error.ok()) return frame.error;
    return expr::MakeConstant(Value(Datum::Bool(holds)), condition->type());
  }
  if (is_look_up(*condition)) {
    return static_cast<const LookUpExpr&>(*condition).AsList(context, effort, frame.work);
  }
  const std::string_view op = condition->node() == expr::Node::kCall ? condition->name() : "";
  if (op != "and" && op != "or") return ExprPtr();
  std::vector<ExprPtr> operands;
  for (const ExprPtr& arg : condition->args()) {
    KDB_ASSIGN_OR_RETURN(ExprPtr wider, WithoutLookUps(arg, context, effort, frame));
    if (wider == nullptr && op == "or") return wider;
    // An empty list in an OR would hide the other sides from the indexes.
    const bool adds_nothing = wider == nullptr || (op == "or" && IsNeverTrue(*wider));
    if (!adds_nothing) operands.push_back(std::move(wider));
  }
  if (operands.size() > 1) return expr::MakeCall(op, std::move(operands));
  if (operands.size() == 1) return operands[0];
  return op == "or" ? expr::MakeConstant(Value(Datum::Bool(false)), condition->type()) : nullptr;
}

namespace {

Status Refuse(std::string_view what) {
  return InvalidSql(fmt::format(
      "A look-up is EXISTS (SELECT ... FROM t WHERE ...) or x IN (SELECT c FROM t WHERE ...): {}",
      what));
}

bool ReturnsRows(const sql::Expr& e) {
  const expr::FunctionInfo* const function =
      e.kind == sql::ExprKind::kCall ? expr::FindFunction(e.name) : nullptr;
  return function != nullptr && function->kind == expr::FunctionKind::kTable;
}

Status CheckShape(const sql::Select& s, bool in) {
  const bool plain = s.with.empty() && s.set_op == sql::SetOp::kNone && s.values.empty() &&
                     !s.distinct && s.distinct_on.empty() && s.group_by.empty() &&
                     s.having == nullptr && s.windows.empty() && s.limit == nullptr &&
                     s.offset == nullptr;
  if (!plain) return Refuse("not with grouping, LIMIT, WITH or set operations");
  if (s.from.size() != 1 || s.from[0]->kind != sql::TableRef::Kind::kTable ||
      !s.from[0]->column_aliases.empty()) {
    return Refuse("from one table");
  }
  // A look-up does not compute the select list of EXISTS, so that list must not change the number
  // of rows.
  for (const sql::SelectItem& item : s.items) {
    if (ContainsAggregate(*item.expr)) return Refuse("without aggregates");
    if (sql::AnyNode(*item.expr, ReturnsRows)) return Refuse("without functions that return rows");
  }
  if (in && (s.items.size() != 1 || s.items[0].expr->kind == sql::ExprKind::kStar)) {
    return Refuse("of one column");
  }
  return {};
}

// Turns names in the inner query that belong only to the outer row into parameters.
class OuterNames final : public OuterBinder {
 public:
  // `inner`: what the inner query calls its table.
  OuterNames(const BindScope& outer, std::string_view inner)
      : outer_(outer), inner_(AsciiLower(inner)) {
    outer_.outer = nullptr;
  }

  Result<ExprPtr> BindSubquery(const sql::Expr&, const BindScope&) override {
    return Refuse("not within another");
  }
  Result<ExprPtr> BindOuterColumn(const sql::Expr& ast) override {
    Result<ExprPtr> column = ExprBinder(outer_).Bind(ast);
    if (column.code() == ErrorCode::kColumnNotFound) return ExprPtr();
    if (!column.ok()) return column;
    const size_t parts = ast.path.size();
    if (parts == 1 || AsciiLower(ast.path[parts - 2]) == inner_) {
      ambiguous.push_back(AsciiLower(ast.path.back()));
    }
    return Add(column.Take());
  }
  // The parameter that stands for an expression over the outer row.
  ExprPtr Add(ExprPtr e) {
    const DataType type = e->type();
    values.push_back(std::move(e));
    return expr::MakeOuterValue(values.size() - 1, type);
  }

  std::vector<ExprPtr> values;
  std::vector<std::string> ambiguous;  // a column of that name in the inner table would go first

 private:
  BindScope outer_;
  const std::string inner_;
};

// Matches the rows for which the comparison is unknown: the value or the column is NULL.
Result<ExprPtr> Unknown(ExprPtr column, ExprPtr value) {
  KDB_ASSIGN_OR_RETURN(ExprPtr missing, expr::MakeCall("is null", {std::move(column)}));
  KDB_ASSIGN_OR_RETURN(ExprPtr unasked, expr::MakeCall("is null", {std::move(value)}));
  return expr::MakeCall("or", {std::move(missing), std::move(unasked)});
}

// The id of the column that `predicate` compares with CURRENT_USER().
std::optional<uint32_t> UserColumn(const Schema& schema, const ExprPtr& predicate) {
  std::vector<ExprPtr> conjuncts;
  if (predicate != nullptr) expr::SplitConjuncts(predicate, &conjuncts);
  for (const ExprPtr& c : conjuncts) {
    if (c->node() != expr::Node::kCall || c->name() != "=" || c->args().size() != 2) continue;
    for (const size_t side : {0, 1}) {
      const expr::Expr& column = *c->args()[side];
      const expr::Expr& user = *c->args()[1 - side];
      if (column.node() == expr::Node::kColumn && user.node() == expr::Node::kCall &&
          expr::ReturnsUser(user.name()) && column.type().kind == TypeKind::kText) {
        return schema.column(column.index()).id;
      }
    }
  }
  return std::nullopt;
}

// The predicate of `scan` has the values `outer` as its parameters. Conjuncts that use them are left out, except
// for the first that compares one with a column of its own type, or two integers.
Result<std::optional<LookUpExpr::Listing>> ListingOf(const ScanSpec& scan,
                                                     const std::vector<ExprPtr>& outer) {
  const auto is_outer = [](const expr::Expr& e) { return e.node() == expr::Node::kParam; };
  std::vector<ExprPtr> conjuncts;
  if (scan.predicate != nullptr) expr::SplitConjuncts(scan.predicate, &conjuncts);
  LookUpExpr::Listing listing;
  listing.rows.table = scan.table;
  for (const ExprPtr& c : conjuncts) {
    if (!expr::HasNode(*c, is_outer)) {
      KDB_ASSIGN_OR_RETURN(listing.rows.predicate, expr::Both(listing.rows.predicate, c));
      continue;
    }
    if (listing.inner != nullptr || c->node() != expr::Node::kCall || c->name() != "=") continue;
    const size_t side = is_outer(*c->args()[0]) ? 0 : 1;
    const ExprPtr &value = c->args()[side], &column = c->args()[1 - side];
    if (!is_outer(*value) || column->node() != expr::Node::kColumn) continue;
    const ExprPtr& asked = outer[value->index()];
    const bool integers = IsInteger(column->type().kind) && IsInteger(asked->type().kind);
    if (!asked->uses_columns() || (column->type() != asked->type() && !integers)) continue;
    listing.inner = column;
    listing.outer = asked;
  }
  if (listing.inner == nullptr) return std::optional<LookUpExpr::Listing>();
  listing.rows.path = ChooseAccessPath(*scan.table, listing.rows.predicate, false);
  return std::optional(std::move(listing));
}

}  // namespace

void LookUpBinder::CountNullAsFalse(const sql::Expr& condition) {
  null_is_false_ = sql::FiltersOf(condition);
}

Result<ExprPtr> LookUpBinder::BindSubquery(const sql::Expr& ast, const BindScope& scope) {
  const bool in = ast.sublink == sql::SubLink::kAny && ast.name == "=";
  if (!in && ast.sublink != sql::SubLink::kExists) return Refuse("no other subquery");
  const sql::Select& select = *ast.subquery;
  KDB_RETURN_IF_ERROR(CheckShape(select, in));
  const sql::TableRef& from = *select.from[0];
  KDB_ASSIGN_OR_RETURN(
      TableLookup found,
      OnlyTable(FindRelation(sources_, from.schema, from.table, ns_)).At(from.location));
  if (found.table == nullptr || found.table->kind != TableKind::kShared) {
    return Refuse("from a SHARED table");
  }
  ScanSpec scan;
  scan.table = found.table;
  OuterNames names(scope, from.alias.empty() ? from.table : from.alias);
  BindScope inner;
  inner.schema = found.table->schema.get();
  inner.ns = found.table->ns;
  inner.table = from.table;
  inner.alias = from.alias;
  inner.work = scope.work;
  inner.outer = &names;
  if (select.where != nullptr) {
    KDB_ASSIGN_OR_RETURN(scan.predicate, ExprBinder(inner).Bind(*select.where));
    KDB_RETURN_IF_ERROR(CheckIsCondition(*scan.predicate, "WHERE"));
  }
  scan.wants_one = true;
  std::optional<ScanSpec> unknown;
  if (in) {
    KDB_ASSIGN_OR_RETURN(ExprPtr test, ExprBinder(scope).Bind(*ast.args[0]));
    KDB_ASSIGN_OR_RETURN(ExprPtr column, ExprBinder(inner).Bind(*select.items[0].expr));
    const ExprPtr value = names.Add(std::move(test));
    if (!null_is_false_.contains(&ast)) {
      unknown = scan;
      KDB_ASSIGN_OR_RETURN(ExprPtr nobody_knows, Unknown(column, value));
      KDB_ASSIGN_OR_RETURN(unknown->predicate, expr::Both(scan.predicate, std::move(nobody_knows)));
      unknown->path = ChooseAccessPath(*scan.table, unknown->predicate, false);
    }
    KDB_ASSIGN_OR_RETURN(ExprPtr equal, expr::MakeCall("=", {std::move(column), value}));
    KDB_ASSIGN_OR_RETURN(scan.predicate, expr::Both(std::move(scan.predicate), std::move(equal)));
  }
  scan.path = ChooseAccessPath(*scan.table, scan.predicate, false);
  if ((scan.path.kind == AccessPath::Kind::kOwner && !scan.path.has_probes) ||
      scan.path.kind == AccessPath::Kind::kSeqRange) {
    unindexed_.push_back(scan.table->qualified());
  }
  tables_.push_back({scan.table, UserColumn(*scan.table->schema, scan.predicate)});
  reads_clock_ |= scan.predicate != nullptr && !scan.predicate->deterministic();
  for (const ExprPtr& value : names.values) reads_clock_ |= !value->deterministic();
  LookUpNames& meant = names_.emplace_back();
  meant.table = scan.table->id;
  meant.outer = std::move(names.ambiguous);
  std::vector<size_t> read;
  if (scan.predicate != nullptr) AppendColumns(*scan.predicate, &read);
  for (const size_t ordinal : std::set<size_t>(read.begin(), read.end())) {
    meant.inner.push_back(scan.table->schema->column(ordinal));
  }
  KDB_ASSIGN_OR_RETURN(auto listing, ListingOf(scan, names.values));
  return ExprPtr(std::make_shared<LookUpExpr>(sources_, std::move(scan), std::move(unknown),
                                              std::move(names.values), std::move(listing)));
}

}  // namespace kalamdb::query
