// Writes a name so that a parser of SQL reads it as that name.
#pragma once

#include <string>
#include <string_view>

namespace kalamdb::expr {

// The name itself, or the name in double quotes if it is a keyword or has other characters than
// a-z, 0-9 and _. This is PostgreSQL's quote_ident.
std::string QuoteIfNeeded(std::string_view name);

}  // namespace kalamdb::expr
