// The names that PostgreSQL gives the columns of a result.
#pragma once

#include <string>

#include "sql/statement.h"

namespace kalamdb::postgres {

// Of an item of a select list that has no alias.
std::string LabelOf(const sql::Expr& e);
// A view's text is read as over HTTP, where `sum(n)` is the name of its column. So the view gets
// PostgreSQL's names as a list of columns.
void NameColumns(sql::CreateView* view);

}  // namespace kalamdb::postgres
