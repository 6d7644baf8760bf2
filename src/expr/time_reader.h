// Reads instants by a pattern: TO_DATE and TO_TIMESTAMP. Private to src/expr.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/status.h"

namespace kalamdb::expr {

// The fields parsed from a text. Their ranges are not checked yet.
struct WrittenTime {
  int64_t year = -1;  // -1 is 1 BC
  int64_t month = 1, day = 1, day_of_year = 0;
  int64_t hour = 0, minute = 0, second = 0, micros = 0;
  int64_t offset_minutes = 0;  // east of Greenwich
};
// Reads a text by a pattern of TO_CHAR (time_format.h), which may have TZH and TZM too. Weeks,
// centuries and J are refused.
Result<WrittenTime> ReadTime(std::string_view text, std::string_view pattern);

}  // namespace kalamdb::expr
