// Writing and reading instants by a pattern, and ISO weeks.
#include "expr/time_format.h"

#include <array>

#include "base/ascii.h"
#include "expr/utf8.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

constexpr std::array<std::string_view, 12> kMonths = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
constexpr std::array<std::string_view, 12> kRomanMonths = {"I",   "II",   "III", "IV", "V",  "VI",
                                                           "VII", "VIII", "IX",  "X",  "XI", "XII"};
constexpr std::array<std::string_view, 7> kDays = {"Monday", "Tuesday",  "Wednesday", "Thursday",
                                                   "Friday", "Saturday", "Sunday"};

enum class Field : uint8_t {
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
struct Token {
  std::string_view text;  // upper case
  Field field;
};
// When one keyword is a prefix of another, the longer comes first.
constexpr Token kTokens[] = {
    {"Y,YYY", Field::kYearGrouped},
    {"YYYY", Field::kYear4},
    {"YYY", Field::kYear3},
    {"YY", Field::kYear2},
    {"Y", Field::kYear1},
    {"IYYY", Field::kIsoYear},
    {"IYY", Field::kIsoYear3},
    {"IY", Field::kIsoYear2},
    {"IDDD", Field::kIsoDayOfYear},
    {"J", Field::kJulianDay},
    {"MONTH", Field::kMonthName},
    {"SSSSS", Field::kSecondOfDay},
    {"SSSS", Field::kSecondOfDay},
    {"B.C.", Field::kEraDots},
    {"A.D.", Field::kEraDots},
    {"BC", Field::kEra},
    {"AD", Field::kEra},
    {"MON", Field::kMonthShort},
    {"MM", Field::kMonth},
    {"MI", Field::kMinute},
    {"MS", Field::kMillis},
    {"DDD", Field::kDayOfYear},
    {"DD", Field::kDay},
    {"DAY", Field::kDayName},
    {"DY", Field::kDayShort},
    {"D", Field::kWeekday},
    {"ID", Field::kIsoWeekday},
    {"IW", Field::kIsoWeek},
    {"I", Field::kIsoYear1},
    {"WW", Field::kWeek},
    {"W", Field::kWeekOfMonth},
    {"Q", Field::kQuarter},
    {"CC", Field::kCentury},
    {"HH24", Field::kHour24},
    {"HH12", Field::kHour12},
    {"HH", Field::kHour12},
    {"SS", Field::kSecond},
    {"US", Field::kMicros},
    {"A.M.", Field::kMeridiemDots},
    {"P.M.", Field::kMeridiemDots},
    {"AM", Field::kMeridiem},
    {"PM", Field::kMeridiem},
    {"TZH", Field::kOffsetHours},
    {"TZM", Field::kOffsetMinutes},
    {"TZ", Field::kZone},
    {"OF", Field::kOffset},
    {"RM", Field::kRomanMonth},
    {"FX", Field::kFixedFormat},
    {"FF1", Field::kFraction},
    {"FF2", Field::kFraction},
    {"FF3", Field::kFraction},
    {"FF4", Field::kFraction},
    {"FF5", Field::kFraction},
    {"FF6", Field::kFraction},
};

bool StartsWithWord(std::string_view s, std::string_view upper) {
  if (s.size() < upper.size()) return false;
  for (size_t i = 0; i < upper.size(); ++i) {
    if (AsciiUpper(s[i]) != upper[i]) return false;
  }
  return true;
}

const Token* TokenAt(std::string_view pattern) {
  for (const Token& token : kTokens) {
    if (!StartsWithWord(pattern, token.text)) continue;
    // "Of" is a word.
    if (token.text == "OF" && !pattern.starts_with("OF") && !pattern.starts_with("of")) continue;
    return &token;
  }
  return nullptr;
}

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
int64_t NumberOf(Field field, const Moment& m, int* width) {
  *width = 2;
  switch (field) {
    case Field::kYear4:
      *width = 4;
      return YearOfEra(m);
    case Field::kYear3:
      *width = 3;
      return YearOfEra(m) % 1000;
    case Field::kYear2:
      return YearOfEra(m) % 100;
    case Field::kYear1:
      *width = 1;
      return YearOfEra(m) % 10;
    case Field::kJulianDay:
      *width = 1;
      return m.days + kJulianDayOfEpoch;
    case Field::kSecondOfDay:
      *width = 1;
      return m.civil.hour * 3600 + m.civil.minute * 60 + m.civil.second;
    case Field::kIsoYear:
      *width = 4;
      return IsoYearOfEra(m);
    case Field::kIsoYear3:
      *width = 3;
      return IsoYearOfEra(m) % 1000;
    case Field::kIsoYear2:
      return IsoYearOfEra(m) % 100;
    case Field::kIsoYear1:
      *width = 1;
      return IsoYearOfEra(m) % 10;
    case Field::kIsoDayOfYear:
      *width = 3;
      return (m.week.week - 1) * 7 + m.week.weekday;
    case Field::kMonth:
      return m.civil.month;
    case Field::kDay:
      return m.civil.day;
    case Field::kDayOfYear:
      *width = 3;
      return m.day_of_year;
    case Field::kWeekday:
      *width = 1;
      return m.week.weekday % 7 + 1;
    case Field::kIsoWeekday:
      *width = 1;
      return m.week.weekday;
    case Field::kIsoWeek:
      return m.week.week;
    case Field::kWeek:
      return (m.day_of_year - 1) / 7 + 1;
    case Field::kWeekOfMonth:
      *width = 1;
      return (m.civil.day - 1) / 7 + 1;
    case Field::kQuarter:
      *width = 1;
      return (m.civil.month - 1) / 3 + 1;
    case Field::kCentury:  // there is none with the number 0
      if (m.civil.year > 0) return (m.civil.year + 99) / 100;
      *width = 3;
      return m.civil.year / 100 - 1;
    case Field::kHour12:
      return m.civil.hour % 12 == 0 ? 12 : m.civil.hour % 12;
    case Field::kHour24:
      return m.civil.hour;
    case Field::kMinute:
      return m.civil.minute;
    case Field::kSecond:
      return m.civil.second;
    case Field::kMillis:
      *width = 3;
      return m.civil.micros / 1000;
    case Field::kMicros:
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

void AppendField(std::string* out, Field field, std::string_view pattern, bool fill,
                 const Moment& m) {
  const size_t width = fill ? 9 : 0;
  switch (field) {
    case Field::kMonthName:
      return AppendName(out, kMonths[static_cast<size_t>(m.civil.month - 1)], pattern, width);
    case Field::kMonthShort:
      return AppendName(out, kMonths[static_cast<size_t>(m.civil.month - 1)].substr(0, 3), pattern,
                        0);
    case Field::kDayName:
      return AppendName(out, kDays[static_cast<size_t>(m.week.weekday - 1)], pattern, width);
    case Field::kDayShort:
      return AppendName(out, kDays[static_cast<size_t>(m.week.weekday - 1)].substr(0, 3), pattern,
                        0);
    case Field::kMeridiem:
    case Field::kMeridiemDots:
      return AppendMark(out, m.civil.hour < 12 ? "AM" : "PM", field == Field::kMeridiemDots,
                        pattern);
    case Field::kEra:
    case Field::kEraDots:
      return AppendMark(out, m.civil.year > 0 ? "AD" : "BC", field == Field::kEraDots, pattern);
    case Field::kYearGrouped:
      out->append(fmt::format("{},{:03}", YearOfEra(m) / 1000, YearOfEra(m) % 1000));
      return;
    case Field::kZone:
      out->append(pattern[0] == 't' ? "utc" : "UTC");
      return;
    case Field::kOffset:
      out->append(fill ? "+00" : "+0");
      return;
    case Field::kOffsetHours:
      out->append("+00");
      return;
    case Field::kOffsetMinutes:
      out->append("00");
      return;
    case Field::kFraction:
      out->append(fmt::format("{:06}", m.civil.micros), 0, static_cast<size_t>(pattern[2] - '0'));
      return;
    case Field::kRomanMonth:
      return AppendName(out, kRomanMonths[static_cast<size_t>(m.civil.month - 1)], pattern,
                        fill ? 4 : 0);
    case Field::kFixedFormat:
      return;
    default:
      break;
  }
  int digits = 0;
  const int64_t n = NumberOf(field, m, &digits);
  // Without its leading zeros a fraction would be another number.
  fill = fill || field == Field::kMillis || field == Field::kMicros;
  out->append(fill ? fmt::format("{:0{}}", n, digits) : fmt::format("{}", n));
}

class TimeReader {
 public:
  TimeReader(std::string_view text, std::string_view pattern) : text_(text), pattern_(pattern) {}

  // Fields behind the end of the text keep their defaults.
  Result<WrittenTime> Read() {
    SkipBlanks();
    while (!pattern_.empty() && !IsBlank(text_)) KDB_RETURN_IF_ERROR(Step());
    if (twelve_hours_) {
      if (time_.hour < 1 || time_.hour > 12) {
        return ExecutionError(
            fmt::format("hour \"{}\" is invalid for the 12-hour clock", time_.hour));
      }
      time_.hour = time_.hour % 12 + (afternoon_ ? 12 : 0);
    }
    if (before_christ_) time_.year = -time_.year;
    // 0 says nothing, as in PostgreSQL.
    if (time_.year == 0) time_.year = -1;
    time_.month = std::max<int64_t>(time_.month, 1);
    time_.day = std::max<int64_t>(time_.day, 1);
    if (west_) time_.offset_minutes = -time_.offset_minutes;
    return time_;
  }

 private:
  static bool IsSeparator(char c) { return static_cast<signed char>(c) > 0 && !IsLetterOrDigit(c); }
  static bool Take(std::string_view* s, std::string_view upper) {
    if (!StartsWithWord(*s, upper)) return false;
    s->remove_prefix(upper.size());
    return true;
  }
  static bool TakeFillMode(std::string_view* s) { return Take(s, "FM") || Take(s, "TM"); }
  static void SkipChars(std::string_view* s, int64_t n) { s->remove_prefix(CharOffset(*s, n)); }
  [[nodiscard]] Status Invalid(std::string_view field) const {
    return ExecutionError(fmt::format("invalid value \"{}\" for \"{}\"",
                                      text_.substr(0, CharOffset(text_, std::ssize(field))), field),
                          Reason::kTimeFormat);
  }

  void SkipBlanks() {
    for (; !text_.empty() && IsBlank(text_.substr(0, 1)); text_.remove_prefix(1)) ++spare_blanks_;
  }
  // A literal character of the pattern stands for any one character, and first for a blank that was
  // skipped.
  void SkipLiterals(int64_t count) {
    const int64_t skipped = std::clamp<int64_t>(spare_blanks_, 0, count);
    spare_blanks_ -= skipped;
    SkipChars(&text_, count - skipped);
  }

  Status Step() {
    free_width_ = TakeFillMode(&pattern_);
    if (const Token* const token = TokenAt(pattern_)) {
      pattern_.remove_prefix(token->text.size());
      SkipBlanks();
      KDB_RETURN_IF_ERROR(ReadField(*token));
      if (Take(&pattern_, "TH")) SkipChars(&text_, 2);
      spare_blanks_ = 0;
      SkipBlanks();
    } else if (Take(&pattern_, "\"")) {
      const int64_t quoted = CountChars(pattern_.substr(0, pattern_.find('"')));
      SkipLiterals(quoted);
      SkipChars(&pattern_, quoted + 1);
    } else if (!pattern_.empty()) {
      const bool separator = IsSeparator(pattern_[0]);
      SkipChars(&pattern_, 1);
      std::string_view next = pattern_;
      (void)TakeFillMode(&next);
      const bool sign = StartsWithWord(next, "TZH") && (text_[0] == '-' || text_[0] == '+');
      if (!separator) {
        SkipLiterals(1);
      } else if (IsSeparator(text_[0]) && !sign) {
        SkipChars(&text_, 1);
      } else {
        --spare_blanks_;
      }
    }
    return {};
  }

  // It has exactly `width` digits only where another number follows at once.
  Status Number(std::string_view field, size_t width, int64_t* value) {
    constexpr size_t kMostDigits = 9;
    const Token* const next = TokenAt(pattern_);
    int next_width = 0;
    const bool fixed =
        !free_width_ && next != nullptr &&
        (next->field == Field::kFraction || next->field == Field::kOffsetMinutes ||
         NumberOf(next->field, Moment{{1, 1, 1, 0, 0, 0, 0}, 0, {1, 1, 1}, 1}, &next_width) >= 0);
    digits_ = 0;
    while (digits_ < text_.size() && IsDigit(text_[digits_]) && !(fixed && digits_ == width))
      ++digits_;
    if (digits_ < (fixed ? width : 1) || digits_ > kMostDigits) return Invalid(field);
    ParseInt64(text_.substr(0, digits_), value);
    text_.remove_prefix(digits_);
    return {};
  }
  Status Name(std::string_view field, std::span<const std::string_view> names, size_t letters,
              int64_t* number) {
    for (size_t i = 0; i < names.size(); ++i) {
      *number = static_cast<int64_t>(i) + 1;
      if (Take(&text_, AsciiUpper(names[i].substr(0, letters)))) return {};
    }
    return Invalid(field);
  }
  // Sets `second` to whether the text has the second of two words.
  Status Either(std::string_view field, std::string_view one, std::string_view other,
                bool* second) {
    *second = Take(&text_, other);
    return *second || Take(&text_, one) ? Status() : Invalid(field);
  }

  Status ReadField(const Token& token) {
    const std::string_view name = token.text;
    int64_t ignored = 0;
    switch (token.field) {
      case Field::kYear4:
        before_christ_ = before_christ_ || Take(&text_, "-");
        return Number(name, 4, &time_.year);
      case Field::kYear3:
      case Field::kYear2:
      case Field::kYear1:
        KDB_RETURN_IF_ERROR(Number(name, name.size(), &time_.year));
        // The year that is nearest to 2020.
        if (int64_t& y = time_.year; digits_ < 4)
          y += y < 70 ? 2000 : y < 100 ? 1900 : y < 520 ? 2000 : 1000;
        return {};
      case Field::kMonth:
        return Number(name, 2, &time_.month);
      case Field::kMonthName:
      case Field::kMonthShort:
        return Name(name, kMonths, token.field == Field::kMonthShort ? 3 : 9, &time_.month);
      case Field::kDay:
        return Number(name, 2, &time_.day);
      case Field::kDayOfYear:
        return Number(name, 3, &time_.day_of_year);
      case Field::kDayName:
      case Field::kDayShort:
        return Name(name, kDays, token.field == Field::kDayShort ? 3 : 9, &ignored);
      case Field::kWeekday:
      case Field::kQuarter:
        return Number(name, 1, &ignored);
      case Field::kHour12:
        twelve_hours_ = true;
        [[fallthrough]];
      case Field::kHour24:
        return Number(name, 2, &time_.hour);
      case Field::kMinute:
        return Number(name, 2, &time_.minute);
      case Field::kSecond:
        return Number(name, 2, &time_.second);
      case Field::kMillis:
      case Field::kMicros:
      case Field::kFraction: {
        // Digits behind the point: .3 is 300 milliseconds.
        const size_t width = token.field == Field::kMillis   ? 3
                             : token.field == Field::kMicros ? 6
                                                             : static_cast<size_t>(name[2] - '0');
        int64_t n = 0;
        KDB_RETURN_IF_ERROR(Number(name, width, &n));
        if (token.field == Field::kFraction && digits_ > width) {
          return ExecutionError(fmt::format("too many digits for \"{}\"", name));
        }
        for (size_t i = std::min(digits_, width); i < 6; ++i) n *= 10;
        time_.micros += n;
        return {};
      }
      case Field::kOffsetHours:
      case Field::kOffsetMinutes: {
        const bool hours = token.field == Field::kOffsetHours;
        if (hours && !Take(&text_, "+")) west_ = Take(&text_, "-");
        int64_t n = 0;
        KDB_RETURN_IF_ERROR(Number(name, 2, &n));
        if (!hours && n > 59)
          return ExecutionError("time zone displacement out of range", Reason::kTimeOutOfRange);
        time_.offset_minutes += hours ? 60 * n : n;
        return {};
      }
      case Field::kFixedFormat:  // accepted, but reading stays lenient
        return {};
      case Field::kMeridiem:
        twelve_hours_ = true;
        return Either(name, "AM", "PM", &afternoon_);
      case Field::kMeridiemDots:
        twelve_hours_ = true;
        return Either(name, "A.M.", "P.M.", &afternoon_);
      case Field::kEra:
        return Either(name, "AD", "BC", &before_christ_);
      case Field::kEraDots:
        return Either(name, "A.D.", "B.C.", &before_christ_);
      default:
        return NotImplemented(fmt::format("Reading a time by \"{}\" is not supported", name));
    }
  }

  std::string_view text_, pattern_;  // what is left of them
  WrittenTime time_;
  size_t digits_ = 0;         // of the last number
  int64_t spare_blanks_ = 0;  // skipped since the last field, and not matched by the pattern yet
  bool free_width_ = false, twelve_hours_ = false, afternoon_ = false, before_christ_ = false;
  bool west_ = false;
};

}  // namespace

Result<WrittenTime> ReadTime(std::string_view text, std::string_view pattern) {
  return TimeReader(text, pattern).Read();
}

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
    if (p.starts_with("\\\"")) {
      out->push_back('"');
      p.remove_prefix(2);
      continue;
    }
    if (p[0] == '"') {
      const size_t close = p.find('"', 1);
      out->append(p, 1, close == std::string_view::npos ? close : close - 1);
      p = close == std::string_view::npos ? std::string_view() : p.substr(close + 1);
      continue;
    }
    // TM asks for names in the language of the server, and also turns off their padding.
    const bool bare = StartsWithWord(p, "FM") || StartsWithWord(p, "TM");
    const std::string_view at = bare ? p.substr(2) : p;
    const Token* const token = TokenAt(at);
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

}  // namespace kalamdb::expr
