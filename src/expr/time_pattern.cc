#include "expr/time_pattern.h"

#include "base/ascii.h"

namespace kalamdb::expr {
namespace {

// When one keyword is a prefix of another, the longer comes first.
constexpr PatternToken kTokens[] = {
    {"Y,YYY", TimeField::kYearGrouped},
    {"YYYY", TimeField::kYear4},
    {"YYY", TimeField::kYear3},
    {"YY", TimeField::kYear2},
    {"Y", TimeField::kYear1},
    {"IYYY", TimeField::kIsoYear},
    {"IYY", TimeField::kIsoYear3},
    {"IY", TimeField::kIsoYear2},
    {"IDDD", TimeField::kIsoDayOfYear},
    {"J", TimeField::kJulianDay},
    {"MONTH", TimeField::kMonthName},
    {"SSSSS", TimeField::kSecondOfDay},
    {"SSSS", TimeField::kSecondOfDay},
    {"B.C.", TimeField::kEraDots},
    {"A.D.", TimeField::kEraDots},
    {"BC", TimeField::kEra},
    {"AD", TimeField::kEra},
    {"MON", TimeField::kMonthShort},
    {"MM", TimeField::kMonth},
    {"MI", TimeField::kMinute},
    {"MS", TimeField::kMillis},
    {"DDD", TimeField::kDayOfYear},
    {"DD", TimeField::kDay},
    {"DAY", TimeField::kDayName},
    {"DY", TimeField::kDayShort},
    {"D", TimeField::kWeekday},
    {"ID", TimeField::kIsoWeekday},
    {"IW", TimeField::kIsoWeek},
    {"I", TimeField::kIsoYear1},
    {"WW", TimeField::kWeek},
    {"W", TimeField::kWeekOfMonth},
    {"Q", TimeField::kQuarter},
    {"CC", TimeField::kCentury},
    {"HH24", TimeField::kHour24},
    {"HH12", TimeField::kHour12},
    {"HH", TimeField::kHour12},
    {"SS", TimeField::kSecond},
    {"US", TimeField::kMicros},
    {"A.M.", TimeField::kMeridiemDots},
    {"P.M.", TimeField::kMeridiemDots},
    {"AM", TimeField::kMeridiem},
    {"PM", TimeField::kMeridiem},
    {"TZH", TimeField::kOffsetHours},
    {"TZM", TimeField::kOffsetMinutes},
    {"TZ", TimeField::kZone},
    {"OF", TimeField::kOffset},
    {"RM", TimeField::kRomanMonth},
    {"FX", TimeField::kFixedFormat},
    {"FF1", TimeField::kFraction},
    {"FF2", TimeField::kFraction},
    {"FF3", TimeField::kFraction},
    {"FF4", TimeField::kFraction},
    {"FF5", TimeField::kFraction},
    {"FF6", TimeField::kFraction},
};

}  // namespace

bool StartsWithWord(std::string_view s, std::string_view upper) {
  if (s.size() < upper.size()) return false;
  for (size_t i = 0; i < upper.size(); ++i) {
    if (AsciiUpper(s[i]) != upper[i]) return false;
  }
  return true;
}

const PatternToken* TokenAt(std::string_view pattern) {
  for (const PatternToken& token : kTokens) {
    if (!StartsWithWord(pattern, token.text)) continue;
    // "Of" is a word.
    if (token.text == "OF" && !pattern.starts_with("OF") && !pattern.starts_with("of")) continue;
    return &token;
  }
  return nullptr;
}

bool TakeQuoted(std::string_view* pattern, std::string* out) {
  std::string_view& p = *pattern;
  if (p.starts_with("\\\"")) {
    out->push_back('"');
    p.remove_prefix(2);
    return true;
  }
  if (!p.starts_with('"')) return false;
  for (p.remove_prefix(1); !p.empty() && p[0] != '"'; p.remove_prefix(1)) {
    if (p[0] == '\\' && p.size() > 1) p.remove_prefix(1);
    out->push_back(p[0]);
  }
  if (!p.empty()) p.remove_prefix(1);
  return true;
}

}  // namespace kalamdb::expr
