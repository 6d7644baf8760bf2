// Translates constants that PostgreSQL's clients send as texts: arrays like '{1,2}', their use in
// = ANY and <> ALL, and the casts that give such values their types.
#pragma once

#include "postgres/rewriter.h"

namespace kalamdb::postgres {

// Values of these kinds come as text (values.h).
bool NeedsCast(TypeKind kind);
sql::ExprPtr CastTo(const DataType& type, sql::ExprPtr operand, int array_depth = 0);
inline bool IsArrayCast(const sql::Expr& e) {
  return e.kind == sql::ExprKind::kCast && e.array_depth == 1;
}

// A constant like '{1,2}' becomes an array. `element` kNull: of texts that take the type they
// meet.
void MakeArray(sql::ExprPtr* e, DataType element, Rewriter* rewriter);
// `e` is ANY or ALL with two operands. = ANY and <> ALL of a constant array become IN and NOT IN.
void TranslateAnyOrAll(sql::ExprPtr* e, Rewriter* rewriter);

}  // namespace kalamdb::postgres
