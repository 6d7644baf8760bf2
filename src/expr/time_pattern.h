// The parts of a pattern such as 'YYYY-MM-DD "at" HH24', for writing and for reading instants.
// Private to src/expr.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace kalamdb::expr {

inline constexpr std::array<std::string_view, 12> kMonthNames = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
inline constexpr std::array<std::string_view, 7> kDayNames = {
    "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"};

enum class TimeField : uint8_t {
  kYearGrouped,
  kYear4,
  kYear3,
  kYear2,
  kYear1,
  kIsoYear,
  kIsoYear3,
  kIsoYear2,
  kIsoYear1,
  kIsoDayOfYear,
  kRomanMonth,
  kFraction,
  kOffset,
  kOffsetHours,
  kOffsetMinutes,
  kFixedFormat,
  kMonth,
  kMonthName,
  kMonthShort,
  kDay,
  kDayOfYear,
  kDayName,
  kDayShort,
  kWeekday,
  kIsoWeekday,
  kIsoWeek,
  kWeek,
  kWeekOfMonth,
  kQuarter,
  kCentury,
  kJulianDay,
  kSecondOfDay,
  kEra,
  kEraDots,
  kHour12,
  kHour24,
  kMinute,
  kSecond,
  kMillis,
  kMicros,
  kMeridiem,
  kMeridiemDots,
  kZone,
};
struct PatternToken {
  std::string_view text;  // upper case
  TimeField field;
};

// The keyword at the start of `pattern`; null: there is none.
const PatternToken* TokenAt(std::string_view pattern);

// Whether the field is written as one number of the calendar or the clock, such as DD or MS.
bool IsPlainNumber(TimeField field);

// Whether `s` starts with `upper`, in any case.
bool StartsWithWord(std::string_view s, std::string_view upper);

// Takes the quoted text or the \" at the start of `pattern`, and appends what it stands for to
// `out`. False: the pattern starts otherwise.
bool TakeQuoted(std::string_view* pattern, std::string* out);

}  // namespace kalamdb::expr
