// Reads the text of an INTERVAL as PostgreSQL does, for both engines.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/status.h"

namespace kalamdb {

struct Interval {
  int32_t months = 0;
  int32_t days = 0;
  int64_t micros = 0;
};

// Takes "1 day 02:30", "-5 min", "1.5 hours", "3600", "1-2" (years and months), "@ 2 days ago" and
// "P1Y2DT3H". Errors: kExecution.
Result<Interval> ParseInterval(std::string_view text);
// "hour" for "hrs", and so on. Other texts, and those not in lower case, come back as they are.
std::string_view FullUnitName(std::string_view name);
// Microseconds of an INTERVAL literal without months and years; false when it has some or is
// malformed.
bool ParseFixedInterval(std::string_view text, int64_t* micros);

}  // namespace kalamdb
