// Operators and the predicates that PostgreSQL's grammar writes as operators.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/bridge.h"

namespace kalamdb::sql {

namespace {

using std::string_view_literals::operator""sv;

constexpr std::array kBinary = {
    "+"sv,  "-"sv,  "*"sv,  "/"sv,   "%"sv,  "^"sv,   "="sv,  "<>"sv, "<"sv,  ">"sv,  "<="sv,
    ">="sv, "||"sv, "->"sv, "->>"sv, "#>"sv, "#>>"sv, "@>"sv, "<@"sv, "?"sv,  "?|"sv, "?&"sv,
    "~"sv,  "~*"sv, "!~"sv, "!~*"sv, "&"sv,  "|"sv,   "#"sv,  "<<"sv, ">>"sv, "&&"sv, "@@"sv};

struct PatternOperator {
  std::string_view spelling;
  std::string_view name;
  bool negated;
};
constexpr std::array kPatterns = {
    PatternOperator{"~~", "like", false}, PatternOperator{"!~~", "like", true},
    PatternOperator{"~~*", "ilike", false}, PatternOperator{"!~~*", "ilike", true}};

bool IsBinaryOperator(std::string_view name) { return std::ranges::contains(kBinary, name); }

}  // namespace

// `a OPERATOR(pg_catalog.+) b` names a schema; no other than PostgreSQL's own exists.
std::string Bridge::OperatorName(PgNodes name) {
  std::string schema;
  std::string op;
  for (const PgNode* node : name) {
    schema = std::move(op);
    op = node->string->sval;
  }
  if (!schema.empty() && schema != "pg_catalog") Unsupported("operators of a schema");
  return op;
}

ExprPtr Bridge::ToOperator(const PgQuery__AExpr& m) {
  const int location = Location(m.location);
  switch (m.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP:
      return PlainOperator(m, location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
      return Quantified(m, "any", location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL:
      return Quantified(m, "all", location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
      return Comparison("is distinct from", m.lexpr, m.rexpr, location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT:
      return Comparison("is not distinct from", m.lexpr, m.rexpr, location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF: {
      ExprPtr e = MakeOperator("nullif", location, ToExpr(m.lexpr), ToExpr(m.rexpr));
      e->kind = ExprKind::kCall;
      return e;
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN:
      return InList(m, location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_LIKE:
      return PatternMatch(m, "like", location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_ILIKE:
      return PatternMatch(m, "ilike", location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_SIMILAR:
      return PatternMatch(m, "similar to", location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
      return Between(m, false, location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN:
      return Negated(Between(m, false, location));
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM:
      return Between(m, true, location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM:
      return Negated(Between(m, true, location));
    default:
      Unsupported("this operator");
      return nullptr;
  }
}

ExprPtr Bridge::Quantified(const PgQuery__AExpr& m, std::string_view quantifier, int location) {
  const std::string op = OperatorName({m.name, m.n_name});
  if (std::ranges::contains(kPatterns, op, &PatternOperator::spelling)) {
    Unsupported("LIKE with ANY or ALL");
    return nullptr;
  }
  if (!IsBinaryOperator(op))
    Refuse(fmt::format("Unsupported operator '{}'", op), Reason::kUnsupportedSyntax);
  ExprPtr value = ToExpr(m.lexpr);
  ExprPtr array = ToExpr(m.rexpr);
  if (failed()) return nullptr;
  // Dumps write a list of VARCHARs as ARRAY['a'::varchar, ...]::text[], which converts nothing.
  const auto casts_to_text = [](const ExprPtr& e, int depth = 0) {
    return e->kind == ExprKind::kCast && e->type.kind == TypeKind::kText && e->array_depth == depth;
  };
  if (casts_to_text(array, 1) && array->args[0]->kind == ExprKind::kArray) {
    const std::vector<ExprPtr>& items = array->args[0]->args;
    if (!items.empty() && std::all_of(items.begin(), items.end(), casts_to_text)) {
      array = std::move(array->args[0]);
    }
  }
  // = ANY (ARRAY[a, b]) is IN (a, b), <> ALL (ARRAY[a, b]) is NOT IN.
  const bool any = quantifier == "any";
  if (array->kind == ExprKind::kArray && !array->args.empty() && op == (any ? "=" : "<>")) {
    ExprPtr in = MakeOperator("in", location, std::move(value));
    for (ExprPtr& item : array->args) in->args.push_back(std::move(item));
    return any ? std::move(in) : Negated(std::move(in));
  }
  ExprPtr e = MakeOperator(quantifier, location, std::move(value), std::move(array));
  e->text = op;
  return e;
}

ExprPtr Bridge::PlainOperator(const PgQuery__AExpr& m, int location) {
  std::string op = OperatorName({m.name, m.n_name});
  if (m.lexpr == nullptr) {
    ExprPtr operand = ToExpr(m.rexpr);
    // ORDER BY 1 and ORDER BY a name an output; +1 and +a do not.
    if (op == "+" && !failed() && operand->kind != ExprKind::kLiteral &&
        operand->kind != ExprKind::kColumn)
      return operand;
    if (op != "+" && op != "-" && op != "~" && op != "!!") {
      Refuse(fmt::format("Unsupported operator '{}'", op), Reason::kUnsupportedSyntax);
      return nullptr;
    }
    return MakeOperator(op, location, std::move(operand));
  }
  const PgNode* left = m.lexpr;
  const PgNode* right = m.rexpr;
  for (const PatternOperator& p : kPatterns) {
    if (p.spelling != op) continue;
    ExprPtr value = ToExpr(left);
    ExprPtr e = MakeOperator(p.name, location, std::move(value), ToExpr(right));
    return p.negated ? Negated(std::move(e)) : std::move(e);
  }
  if (!IsBinaryOperator(op)) {
    const std::string_view hint = op == "<=>" ? ": use COSINE_DISTANCE(a, b)" : "";
    Refuse(fmt::format("Unsupported operator '{}'{}", op, hint), Reason::kUnsupportedSyntax);
  }
  return Comparison(op, left, right, location);
}

// Or any other operator of two values.
ExprPtr Bridge::Comparison(std::string_view op, const PgNode* left, const PgNode* right,
                           int location) {
  if (CaseOf(left) == PG_QUERY__NODE__NODE_ROW_EXPR &&
      CaseOf(right) == PG_QUERY__NODE__NODE_ROW_EXPR) {
    return RowComparison(op, left, right, location);
  }
  ExprPtr value = ToExpr(left);
  return MakeOperator(op, location, std::move(value), ToExpr(right));
}

ExprPtr Bridge::PatternMatch(const PgQuery__AExpr& m, std::string_view name, int location) {
  ExprPtr left = ToExpr(m.lexpr);
  // ESCAPE, and every SIMILAR TO, is a call of an internal function around the pattern.
  ExprPtr pattern;
  ExprPtr escape;
  const PgNode* right = m.rexpr;
  bool wrapped = false;
  if (CaseOf(right) == PG_QUERY__NODE__NODE_FUNC_CALL) {
    const PgQuery__FuncCall& call = *right->func_call;
    if (call.n_funcname == 2 && call.funcname[0]->string->sval == std::string_view("pg_catalog") &&
        (call.n_args == 1 || call.n_args == 2)) {
      const std::string_view function = call.funcname[1]->string->sval;
      wrapped = function == "like_escape" || function == "similar_to_escape";
    }
    if (wrapped) {
      std::vector<ExprPtr> args = ToExprs({call.args, call.n_args});
      if (!args.empty()) pattern = std::move(args[0]);
      if (args.size() > 1) escape = std::move(args[1]);
    }
  }
  if (!wrapped) pattern = ToExpr(right);
  const std::string op = OperatorName({m.name, m.n_name});
  ExprPtr e = MakeOperator(name, location, std::move(left), std::move(pattern), std::move(escape));
  return op.starts_with('!') ? Negated(std::move(e)) : std::move(e);
}

ExprPtr Bridge::InList(const PgQuery__AExpr& m, int location) {
  const PgNode* needle = m.lexpr;
  const bool rows = CaseOf(needle) == PG_QUERY__NODE__NODE_ROW_EXPR;
  ExprPtr e =
      rows ? Make(ExprKind::kOperator, location) : MakeOperator("in", location, ToExpr(needle));
  if (rows) e->name = "or";
  for (const PgNode* item : ItemsOf(m.rexpr)) {
    if (failed()) break;
    std::optional<TwiceConverted> again;  // a comparison of two rows counts for itself
    if (rows && CaseOf(item) != PG_QUERY__NODE__NODE_ROW_EXPR) again.emplace(this);
    e->args.push_back(rows ? Comparison("=", needle, item, location) : ToExpr(item));
  }
  if (rows && e->args.size() == 1) e = std::move(e->args[0]);
  return OperatorName({m.name, m.n_name}) == "=" ? std::move(e) : Negated(std::move(e));
}

// BETWEEN SYMMETRIC is BETWEEN in either order of the bounds.
ExprPtr Bridge::Between(const PgQuery__AExpr& m, bool symmetric, int location) {
  const PgNode* needle = m.lexpr;
  const auto once = [&](bool swapped) {
    if (CaseOf(needle) == PG_QUERY__NODE__NODE_ROW_EXPR) Unsupported("BETWEEN of rows");
    ExprPtr value = ToExpr(needle);
    std::vector<ExprPtr> bounds = ToExprs(ItemsOf(m.rexpr));
    if (bounds.size() != 2) {
      if (!failed()) Unsupported("BETWEEN without two bounds");
      return ExprPtr();
    }
    if (swapped) std::swap(bounds[0], bounds[1]);
    return MakeOperator("between", location, std::move(value), std::move(bounds[0]),
                        std::move(bounds[1]));
  };
  if (!symmetric) return once(false);
  const TwiceConverted nested(this);
  if (failed()) return nullptr;
  ExprPtr straight = once(false);
  return MakeOperator("or", location, std::move(straight), once(true));
}

}  // namespace kalamdb::sql
