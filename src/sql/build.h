// Makes nodes of a syntax tree, for code that rewrites a statement. They have no location, unless
// they take that of their first operand.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/ast.h"

namespace kalamdb::sql {

template <typename... Operands>
ExprPtr BuildNode(ExprKind kind, std::string_view name = {}, Operands... operands) {
  auto e = std::make_unique<Expr>();
  e->kind = kind;
  e->name = name;
  (e->args.push_back(std::move(operands)), ...);
  if (!e->args.empty()) e->location = e->args[0]->location;
  return e;
}

template <typename... Operands>
ExprPtr BuildOperator(std::string_view name, Operands... operands) {
  return BuildNode(ExprKind::kOperator, name, std::move(operands)...);
}

// In ORDER BY and GROUP BY, a whole number stands for an output.
inline ExprPtr BuildLiteral(const Datum& value) {
  ExprPtr e = BuildNode(ExprKind::kLiteral);
  e->value = value;
  return e;
}

inline ExprPtr BuildColumn(std::vector<std::string> path) {
  ExprPtr e = BuildNode(ExprKind::kColumn);
  e->path = std::move(path);
  return e;
}

inline ExprPtr BuildCast(ExprPtr operand, const DataType& type, int array_depth = 0) {
  ExprPtr e = BuildNode(ExprKind::kCast, {}, std::move(operand));
  e->type = type;
  e->array_depth = array_depth;
  return e;
}

}  // namespace kalamdb::sql
