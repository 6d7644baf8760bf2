// Deep copies of syntax: a statement's predicate becomes part of a SELECT that is made from it.
#pragma once

#include "sql/ast.h"

namespace kalamdb::sql {

ExprPtr CloneExpr(const Expr& e);
TableRefPtr CloneTable(const TableRef& table);
SelectPtr CloneSelect(const Select& s);

}  // namespace kalamdb::sql
