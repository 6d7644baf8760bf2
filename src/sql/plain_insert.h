// INSERT INTO table [(columns)] VALUES (constants), ...: most INSERTs are nothing more, and reading
// them from their tokens takes a tenth of what PostgreSQL's grammar takes.
#pragma once

#include <optional>
#include <string_view>

#include "sql/ast.h"
#include "sql/lexer.h"

namespace kalamdb::sql {

// Returns the tree that ParseQuery would build with the grammar. Nothing: the statement is more
// complex, or has an error, and the grammar must parse it.
std::optional<Insert> ParsePlainInsert(std::string_view text, Tokens tokens);

}  // namespace kalamdb::sql
