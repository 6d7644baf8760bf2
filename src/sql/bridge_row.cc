// Comparisons of rows, (a, b) < (c, d), written out as comparisons of their members: so every
// engine answers them as PostgreSQL does, NULLs included.
#include <fmt/format.h>

#include <algorithm>

#include "sql/bridge.h"
#include "sql/repeated_argument.h"

namespace kalamdb::sql {

namespace {

// Each member makes the tree two levels deeper. An index has at most as many columns.
constexpr size_t kMostOrderedMembers = 32;

PgNodes Members(const PgNode* row) { return {row->row_expr->args, row->row_expr->n_args}; }

}  // namespace

// Members are converted twice where the order of rows is asked for, so each level of nesting
// doubles the tree.
ExprPtr Bridge::RowComparison(std::string_view op, const PgNode* left, const PgNode* right,
                              int location) {
  const PgNodes a = Members(left), b = Members(right);
  if (a.size() != b.size() || a.empty()) {
    Refuse("unequal number of entries in row expressions", location);
    return nullptr;
  }
  const TwiceConverted nested(this);
  if (failed()) return nullptr;
  const auto compare = [&](std::string_view how, size_t i) {
    ExprPtr one = ToExpr(a[i]);
    return MakeOperator(how, location, std::move(one), ToExpr(b[i]));
  };
  const bool all = op == "=" || op == "is not distinct from";
  if (all || op == "<>" || op == "is distinct from") {
    ExprPtr e = Make(ExprKind::kOperator, location);
    e->name = all ? "and" : "or";
    for (size_t i = 0; i < a.size() && !failed(); ++i) e->args.push_back(compare(op, i));
    return e->args.size() == 1 ? std::move(e->args[0]) : std::move(e);
  }
  if (op != "<" && op != "<=" && op != ">" && op != ">=") {
    Unsupported(fmt::format("rows as operands of '{}'", op));
    return nullptr;
  }
  if (a.size() > kMostOrderedMembers) {
    Unsupported(fmt::format("'{}' of rows with more than {} members", op, kMostOrderedMembers));
    return nullptr;
  }
  // a < c OR (a = c AND b <= d)
  ExprPtr e = compare(op, a.size() - 1);
  for (size_t i = a.size() - 1; i-- > 0 && !failed();) {
    ExprPtr equal = compare("=", i);
    if (!failed() && !CheckMayRepeat(&equal).ok())
      Unsupported(
          "a function like random() before the last member of rows that are compared by order");
    ExprPtr rest = MakeOperator("and", location, std::move(equal), std::move(e));
    ExprPtr before = compare(op.substr(0, 1), i);
    e = MakeOperator("or", location, std::move(before), std::move(rest));
  }
  return e;
}

// A row is NULL when all of its members are, and not NULL when none is.
ExprPtr Bridge::RowNullTest(std::string_view test, const PgNode* row, int location) {
  ExprPtr e = Make(ExprKind::kOperator, location);
  e->name = "and";
  for (const PgNode* member : Members(row)) {
    if (!failed()) e->args.push_back(MakeOperator(test, location, ToExpr(member)));
  }
  if (e->args.empty()) Unsupported("a row without members");
  return e->args.size() == 1 ? std::move(e->args[0]) : std::move(e);
}

}  // namespace kalamdb::sql
