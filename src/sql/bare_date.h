// Refuses a date without quotes.
#pragma once

#include <string_view>

#include "base/status.h"
#include "sql/lexer.h"

namespace kalamdb::sql {

// 2025-01-01 is the number 2023, which beside a time counts as microseconds. A DELETE of the rows
// after that day would take all, and a policy for them would show all.
Status CheckNoBareDate(std::string_view text, Tokens tokens);

}  // namespace kalamdb::sql
