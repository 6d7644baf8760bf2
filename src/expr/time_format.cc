#include "expr/time_format.h"

#include <array>

#include "base/ascii.h"
#include "expr/time_pattern.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

constexpr std::array<std::string_view, 12> kRomanMonths = {"I",   "II",   "III", "IV", "V",  "VI",
                                                           "VII", "VIII", "IX",  "X",  "XI", "XII"};

// A name in the case of its pattern: MONTH, Month, month; padded to `width`.
void AppendName(std::string* out, std::string_view name, std::string_view pattern, size_t width) {
  const bool upper = pattern[0] == AsciiUpper(pattern[0]) && pattern[1] == AsciiUpper(pattern[1]);
  const bool lower = pattern[0] == AsciiLower(pattern[0]);
  for (size_t i = 0; i < name.size(); ++i) {
    out->push_back(upper ? AsciiUpper(name[i]) : lower ? AsciiLower(name[i]) : name[i]);
  }
  for (size_t i = name.size(); i < width; ++i) out->push_back(' ');
}

std::string_view Ordinal(int64_t n) {
  if (n / 10 % 10 == 1) return "th";
  switch (n % 10) {
    case 1:
      return "st";
    case 2:
      return "nd";
    case 3:
      return "rd";
    default:
      return "th";
  }
}

struct Moment {
  CivilTime civil;
  int64_t days;
  IsoWeek week;
  int day_of_year;
};

constexpr int64_t kJulianDayOfEpoch = 2'440'588;

// The year before 1 is 1 BC.
int64_t YearOfEra(const Moment& m) { return m.civil.year > 0 ? m.civil.year : 1 - m.civil.year; }
int64_t IsoYearOfEra(const Moment& m) { return m.week.year > 0 ? m.week.year : 1 - m.week.year; }

// Number and width of a numeric field; -1 for the others.
int64_t NumberOf(TimeField field, const Moment& m, int* width) {
  *width = 2;
  switch (field) {
    case TimeField::kYear4:
      *width = 4;
      return YearOfEra(m);
    case TimeField::kYear3:
      *width = 3;
      return YearOfEra(m) % 1000;
    case TimeField::kYear2:
      return YearOfEra(m) % 100;
    case TimeField::kYear1:
      *width = 1;
      return YearOfEra(m) % 10;
    case TimeField::kJulianDay:
      *width = 1;
      return m.days + kJulianDayOfEpoch;
    case TimeField::kSecondOfDay:
      *width = 1;
      return m.civil.hour * 3600 + m.civil.minute * 60 + m.civil.second;
    case TimeField::kIsoYear:
      *width = 4;
      return IsoYearOfEra(m);
    case TimeField::kIsoYear3:
      *width = 3;
      return IsoYearOfEra(m) % 1000;
    case TimeField::kIsoYear2:
      return IsoYearOfEra(m) % 100;
    case TimeField::kIsoYear1:
      *width = 1;
      return IsoYearOfEra(m) % 10;
    case TimeField::kIsoDayOfYear:
      *width = 3;
      return (m.week.week - 1) * 7 + m.week.weekday;
    case TimeField::kMonth:
      return m.civil.month;
    case TimeField::kDay:
      return m.civil.day;
    case TimeField::kDayOfYear:
      *width = 3;
      return m.day_of_year;
    case TimeField::kWeekday:
      *width = 1;
      return m.week.weekday % 7 + 1;
    case TimeField::kIsoWeekday:
      *width = 1;
      return m.week.weekday;
    case TimeField::kIsoWeek:
      return m.week.week;
    case TimeField::kWeek:
      return (m.day_of_year - 1) / 7 + 1;
    case TimeField::kWeekOfMonth:
      *width = 1;
      return (m.civil.day - 1) / 7 + 1;
    case TimeField::kQuarter:
      *width = 1;
      return (m.civil.month - 1) / 3 + 1;
    case TimeField::kCentury:  // there is none with the number 0
      if (m.civil.year > 0) return (m.civil.year + 99) / 100;
      *width = 3;
      return m.civil.year / 100 - 1;
    case TimeField::kHour12:
      return m.civil.hour % 12 == 0 ? 12 : m.civil.hour % 12;
    case TimeField::kHour24:
      return m.civil.hour;
    case TimeField::kMinute:
      return m.civil.minute;
    case TimeField::kSecond:
      return m.civil.second;
    case TimeField::kMillis:
      *width = 3;
      return m.civil.micros / 1000;
    case TimeField::kMicros:
      *width = 6;
      return m.civil.micros;
    default:
      return -1;
  }
}

// Two letters in the case of their pattern, with dots behind them or without.
void AppendMark(std::string* out, std::string_view mark, bool dots, std::string_view pattern) {
  const bool lower = pattern[0] == AsciiLower(pattern[0]);
  for (const char c : mark) {
    out->push_back(lower ? AsciiLower(c) : c);
    if (dots) out->push_back('.');
  }
}

void AppendField(std::string* out, TimeField field, std::string_view pattern, bool fill,
                 const Moment& m) {
  const size_t width = fill ? 9 : 0;
  switch (field) {
    case TimeField::kMonthName:
      return AppendName(out, kMonthNames[static_cast<size_t>(m.civil.month - 1)], pattern, width);
    case TimeField::kMonthShort:
      return AppendName(out, kMonthNames[static_cast<size_t>(m.civil.month - 1)].substr(0, 3),
                        pattern, 0);
    case TimeField::kDayName:
      return AppendName(out, kDayNames[static_cast<size_t>(m.week.weekday - 1)], pattern, width);
    case TimeField::kDayShort:
      return AppendName(out, kDayNames[static_cast<size_t>(m.week.weekday - 1)].substr(0, 3),
                        pattern, 0);
    case TimeField::kMeridiem:
    case TimeField::kMeridiemDots:
      return AppendMark(out, m.civil.hour < 12 ? "AM" : "PM", field == TimeField::kMeridiemDots,
                        pattern);
    case TimeField::kEra:
    case TimeField::kEraDots:
      return AppendMark(out, m.civil.year > 0 ? "AD" : "BC", field == TimeField::kEraDots, pattern);
    case TimeField::kYearGrouped:
      out->append(fmt::format("{},{:03}", YearOfEra(m) / 1000, YearOfEra(m) % 1000));
      return;
    case TimeField::kZone:
      out->append(pattern[0] == 't' ? "utc" : "UTC");
      return;
    case TimeField::kOffset:
      out->append(fill ? "+00" : "+0");
      return;
    case TimeField::kOffsetHours:
      out->append("+00");
      return;
    case TimeField::kOffsetMinutes:
      out->append("00");
      return;
    case TimeField::kFraction:
      out->append(fmt::format("{:06}", m.civil.micros), 0, static_cast<size_t>(pattern[2] - '0'));
      return;
    case TimeField::kRomanMonth:
      return AppendName(out, kRomanMonths[static_cast<size_t>(m.civil.month - 1)], pattern,
                        fill ? 4 : 0);
    case TimeField::kFixedFormat:
      return;
    default:
      break;
  }
  int digits = 0;
  const int64_t n = NumberOf(field, m, &digits);
  // Without its leading zeros a fraction would be another number.
  fill = fill || field == TimeField::kMillis || field == TimeField::kMicros;
  out->append(fill ? fmt::format("{:0{}}", n, digits) : fmt::format("{}", n));
}

}  // namespace

IsoWeek IsoWeekOf(int64_t days) {
  // Day 0, 1970-01-01, was a Thursday.
  const int64_t monday_based = ((days + 3) % 7 + 7) % 7;
  const int64_t thursday = days - monday_based + 3;
  CivilTime t{};
  CivilDateFromDays(thursday, &t);
  const int64_t first = DaysFromCivil(t.year, 1, 1);
  return {t.year, static_cast<int>((thursday - first) / 7 + 1), static_cast<int>(monday_based + 1)};
}

void AppendToChar(std::string* out, std::string_view p, int64_t micros) {
  Moment m{CivilFromMicros(micros), 0, {}, 0};
  m.days = DaysFromCivil(m.civil.year, m.civil.month, m.civil.day);
  m.week = IsoWeekOf(m.days);
  m.day_of_year = static_cast<int>(m.days - DaysFromCivil(m.civil.year, 1, 1) + 1);
  while (!p.empty()) {
    if (TakeQuoted(&p, out)) continue;
    // TM asks for names in the language of the server, and also turns off their padding.
    const bool bare = StartsWithWord(p, "FM") || StartsWithWord(p, "TM");
    const std::string_view at = bare ? p.substr(2) : p;
    const PatternToken* const token = TokenAt(at);
    if (token == nullptr) {
      if (bare) {
        p = at;
        continue;
      }
      out->push_back(p[0]);
      p.remove_prefix(1);
      continue;
    }
    AppendField(out, token->field, at, !bare, m);
    p = at.substr(token->text.size());
    int width = 0;
    const int64_t n = NumberOf(token->field, m, &width);
    if (n >= 0 && StartsWithWord(p, "TH")) {
      for (const char c : Ordinal(n)) out->push_back(p[0] == 'T' ? AsciiUpper(c) : c);
      p.remove_prefix(2);
    }
  }
}

bool IsPlainNumber(TimeField field) {
  int width = 0;
  return NumberOf(field, Moment{{1, 1, 1, 0, 0, 0, 0}, 0, {1, 1, 1}, 1}, &width) >= 0;
}

}  // namespace kalamdb::expr
