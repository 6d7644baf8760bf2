// TO_CHAR for numbers. Private to src/expr.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "types/datum.h"

namespace kalamdb::expr {

// Writes a number of any kind in the pattern of PostgreSQL's to_char: 9 0 . D , G L S MI PL SG PR
// FM, "quoted" text. Errors: the pattern is wrong, or has EEEE, RN, TH or V.
Result<std::string> FormatNumber(const Datum& number, std::string_view pattern);

}  // namespace kalamdb::expr
