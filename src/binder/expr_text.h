// A bound expression as SQL, for people to read.
#pragma once

#include <string>

#include "expr/expr.h"
#include "types/schema.h"

namespace kalamdb::query {

// `schema` names the columns; null where none occur. Long lists and texts are cut.
std::string ExprText(const expr::Expr& e, const Schema* schema);

}  // namespace kalamdb::query
