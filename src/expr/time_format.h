// Instants by a pattern: TO_CHAR, TO_DATE and TO_TIMESTAMP. Private to src/expr.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::expr {

// Writes `micros` in the pattern of PostgreSQL's to_char: YYYY YY MM MON MONTH DD DDD DY DAY D ID
// IW IYYY Q WW CC HH HH12 HH24 MI SS MS US AM PM TZ, FM and TH after or before them, "quoted" text.
void AppendToChar(std::string* out, std::string_view pattern, int64_t micros);

// The fields parsed from a text. Their ranges are not checked yet.
struct WrittenTime {
  int64_t year = -1;  // -1 is 1 BC
  int64_t month = 1, day = 1, day_of_year = 0;
  int64_t hour = 0, minute = 0, second = 0, micros = 0;
  int64_t offset_minutes = 0;  // east of Greenwich
};
// Reads a text by such a pattern, which may have TZH and TZM too. Weeks, centuries and J are
// refused.
Result<WrittenTime> ReadTime(std::string_view text, std::string_view pattern);

// The ISO year, week and weekday of a day.
struct IsoWeek {
  int64_t year;
  int week;     // 1..53
  int weekday;  // 1 Monday .. 7 Sunday
};
IsoWeek IsoWeekOf(int64_t days);

}  // namespace kalamdb::expr
