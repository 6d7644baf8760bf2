#include "postgres/set_functions.h"

#include <fmt/format.h>

#include "binder/expr_binder.h"
#include "postgres/group_keys.h"
#include "postgres/words.h"
#include "sql/build.h"
#include "sql/each_expr.h"
#include "sql/expr_children.h"
#include "types/convert.h"

namespace kalamdb::postgres {

namespace {

using sql::EachExpr;
using sql::Expr;
using sql::ExprKind;
using sql::ExprPtr;

constexpr std::string_view kSubscriptFunctions = "generate_subscripts _pg_expandarray";
constexpr std::string_view kTextRowFunctions =
    "string_to_table regexp_split_to_table regexp_matches";

// Only the first dimension of an array has subscripts here.
void CheckDimension(const Expr& call, Rewriter* rewriter) {
  const Expr* dimension = call.args.back().get();
  while (dimension->kind == ExprKind::kCast) dimension = dimension->args[0].get();
  const Datum* const value = rewriter->ConstantOf(*dimension);
  std::string text;
  if (value != nullptr && !value->null) AppendText(&text, *value);
  const bool comes_later = value == nullptr && dimension->kind == ExprKind::kParam;
  if (call.args.size() != 2 || (text != "1" && !comes_later))
    rewriter->Fail(NotImplemented("generate_subscripts takes an array and the dimension 1"));
}

// The value of a function over an array in the row of position kdb_step.
std::string AtStep(const Expr& call, bool alone) {
  if (call.name == "unnest") return "($1)[kdb_step]";
  if (call.name == "_pg_expandarray") return "ARRAY[($1)[kdb_step], kdb_step]";
  const std::string subscript =
      call.text == kCountsFromZero ? "kdb_step::int - 1" : "kdb_step::int";
  return alone ? subscript : "CASE WHEN kdb_step <= cardinality($1) THEN " + subscript + " END";
}

void MoveToFrom(ExprPtr* call, sql::Select* select) {
  auto table = std::make_unique<sql::TableRef>();
  table->kind = sql::TableRef::Kind::kFunction;
  table->alias = "kdb_step";  // two of them clash: they would not go in step
  table->function = std::exchange(*call, sql::BuildColumn({table->alias}));
  select->from.push_back(std::move(table));
}

// The positions in the arrays $1, $2 ...
std::string Steps(size_t arrays) {
  std::string lengths = "0";
  for (size_t i = 1; i <= arrays; ++i) lengths += fmt::format(", cardinality(${})", i);
  return fmt::format("generate_series(1, GREATEST({}))", lengths);
}

}  // namespace

bool GivesRows(const Expr& e) {
  return IsCall(e, "unnest generate_series") || IsCall(e, kSubscriptFunctions) ||
         IsCall(e, kTextRowFunctions);
}

void JoinSetFunctions(sql::Select* select, Rewriter* rewriter) {
  size_t calls = 0, series = 0, subscripts = 0;
  bool groups = false, sees_join = false;
  const GroupKeys keys(*select);
  for (size_t i = 0; i < select->items.size(); ++i) {
    const Expr* const e = select->items[i].expr.get();
    const size_t own = sql::CountNodes(*e, GivesRows);
    calls += own;
    series += sql::CountNodes(*e, [](const Expr& node) { return IsCall(node, "generate_series"); });
    subscripts +=
        sql::CountNodes(*e, [](const Expr& node) { return IsCall(node, kSubscriptFunctions); });
    groups = groups || (own != 0 && keys.Contains(select->items[i], i));
    sees_join = sees_join || (e->kind == ExprKind::kStar && e->path.empty()) ||
                query::ContainsAggregate(*e) ||
                sql::CountNodes(*e, [](const Expr& node) { return node.over != nullptr; }) != 0;
  }
  if (subscripts != 0 && sees_join && !groups) {
    rewriter->Fail(
        NotImplemented("generate_subscripts cannot stand beside *, a window or an aggregate"));
    return;
  }
  const bool series_alone = calls == 1 && series == 1 && select->from.empty() && !sees_join;
  if (subscripts == 0 && !groups && !series_alone) return;
  std::vector<ExprPtr> arrays;
  EachExpr each([&](ExprPtr* e) {
    Expr& call = **e;
    if (!GivesRows(call) || each.in_subquery()) return;
    if (call.name == "generate_series") return MoveToFrom(e, select);
    if (IsCall(call, kTextRowFunctions)) {
      if (calls > 1)
        rewriter->Fail(NotImplemented(fmt::format(
            "{} cannot stand beside this set-returning function: call it in FROM", call.name)));
      return MoveToFrom(e, select);
    }
    if (call.name == "generate_subscripts") CheckDimension(call, rewriter);
    arrays.push_back(rewriter->Copy(&call.args[0]));
    rewriter->Expand(e, AtStep(call, /*alone=*/calls == 1), call.args);
  });
  for (sql::SelectItem& item : select->items) each.Walk(&item.expr);
  if (arrays.empty()) return;
  select->from.push_back(std::make_unique<sql::TableRef>());
  rewriter->Derive(select->from.back().get(), "kdb_step",
                   "SELECT kdb_step FROM " + Steps(arrays.size()) + " kdb_step", arrays);
}

void ZipArrays(sql::TableRef* table, Rewriter* rewriter) {
  std::vector<ExprPtr>& arrays = table->function->args;
  if (arrays.empty() || (arrays.size() == 1 && !table->with_ordinality)) return;
  std::string items;
  for (size_t i = 1; i <= arrays.size(); ++i)
    items += fmt::format("{}unnest(${})", i > 1 ? ", " : "", i);
  if (table->with_ordinality) items += fmt::format(", {} AS ordinality", Steps(arrays.size()));
  rewriter->Derive(table, "unnest", "SELECT " + items, arrays);
}

void DeriveSubscripts(sql::TableRef* table, bool from_zero, Rewriter* rewriter) {
  rewriter->Derive(table, "generate_subscripts",
                   fmt::format("SELECT kdb_step::int - {:d} FROM {} kdb_step", from_zero, Steps(1)),
                   table->function->args);
}

}  // namespace kalamdb::postgres
