#include "expr/time_reader.h"

#include <array>

#include "base/ascii.h"
#include "expr/time_pattern.h"
#include "expr/utf8.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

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
    if (const PatternToken* const token = TokenAt(pattern_)) {
      pattern_.remove_prefix(token->text.size());
      SkipBlanks();
      KDB_RETURN_IF_ERROR(ReadAgreeingField(*token));
      if (Take(&pattern_, "TH")) SkipChars(&text_, 2);
      spare_blanks_ = 0;
      SkipBlanks();
    } else if (std::string quoted; TakeQuoted(&pattern_, &quoted)) {
      SkipLiterals(CountChars(quoted));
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
    const PatternToken* const next = TokenAt(pattern_);
    const bool fixed = !free_width_ && next != nullptr &&
                       (next->field == TimeField::kFraction ||
                        next->field == TimeField::kOffsetMinutes || IsPlainNumber(next->field));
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

  // A pattern may name a field twice, as the mistaken HH24:MM does. 0 says nothing.
  Status ReadAgreeingField(const PatternToken& token) {
    using Time = WrittenTime;
    const Time before = time_;
    KDB_RETURN_IF_ERROR(ReadField(token));
    for (const auto field :
         {&Time::year, &Time::month, &Time::day, &Time::hour, &Time::minute, &Time::second}) {
      if (before.*field == 0 || before.*field == time_.*field) continue;
      return ExecutionError(
          fmt::format("conflicting values for \"{}\" field in formatting string", token.text),
          Reason::kTimeFormat);
    }
    return {};
  }

  Status ReadField(const PatternToken& token) {
    const std::string_view name = token.text;
    int64_t ignored = 0;
    switch (token.field) {
      case TimeField::kYear4:
        before_christ_ = before_christ_ || Take(&text_, "-");
        return Number(name, 4, &time_.year);
      case TimeField::kYear3:
      case TimeField::kYear2:
      case TimeField::kYear1:
        KDB_RETURN_IF_ERROR(Number(name, name.size(), &time_.year));
        // The year that is nearest to 2020.
        if (int64_t& y = time_.year; digits_ < 4)
          y += y < 70 ? 2000 : y < 100 ? 1900 : y < 520 ? 2000 : 1000;
        return {};
      case TimeField::kMonth:
        return Number(name, 2, &time_.month);
      case TimeField::kMonthName:
      case TimeField::kMonthShort:
        return Name(name, kMonthNames, token.field == TimeField::kMonthShort ? 3 : 9, &time_.month);
      case TimeField::kDay:
        return Number(name, 2, &time_.day);
      case TimeField::kDayOfYear:
        return Number(name, 3, &time_.day_of_year);
      case TimeField::kDayName:
      case TimeField::kDayShort:
        return Name(name, kDayNames, token.field == TimeField::kDayShort ? 3 : 9, &ignored);
      case TimeField::kWeekday:
      case TimeField::kQuarter:
        return Number(name, 1, &ignored);
      case TimeField::kHour12:
        twelve_hours_ = true;
        [[fallthrough]];
      case TimeField::kHour24:
        return Number(name, 2, &time_.hour);
      case TimeField::kMinute:
        return Number(name, 2, &time_.minute);
      case TimeField::kSecond:
        return Number(name, 2, &time_.second);
      case TimeField::kMillis:
      case TimeField::kMicros:
      case TimeField::kFraction: {
        // Digits behind the point: .3 is 300 milliseconds.
        const size_t width = token.field == TimeField::kMillis ? 3
                             : token.field == TimeField::kMicros
                                 ? 6
                                 : static_cast<size_t>(name[2] - '0');
        int64_t n = 0;
        KDB_RETURN_IF_ERROR(Number(name, width, &n));
        if (token.field == TimeField::kFraction && digits_ > width) {
          return ExecutionError(fmt::format("too many digits for \"{}\"", name));
        }
        for (size_t i = std::min(digits_, width); i < 6; ++i) n *= 10;
        time_.micros += n;
        return {};
      }
      case TimeField::kOffsetHours:
      case TimeField::kOffsetMinutes: {
        const bool hours = token.field == TimeField::kOffsetHours;
        if (hours && !Take(&text_, "+")) west_ = Take(&text_, "-");
        int64_t n = 0;
        KDB_RETURN_IF_ERROR(Number(name, 2, &n));
        if (!hours && n > 59)
          return ExecutionError("time zone displacement out of range", Reason::kTimeOutOfRange);
        time_.offset_minutes += hours ? 60 * n : n;
        return {};
      }
      case TimeField::kFixedFormat:  // accepted, but reading stays lenient
        return {};
      case TimeField::kMeridiem:
        twelve_hours_ = true;
        return Either(name, "AM", "PM", &afternoon_);
      case TimeField::kMeridiemDots:
        twelve_hours_ = true;
        return Either(name, "A.M.", "P.M.", &afternoon_);
      case TimeField::kEra:
        return Either(name, "AD", "BC", &before_christ_);
      case TimeField::kEraDots:
        return Either(name, "A.D.", "B.C.", &before_christ_);
      default:
        return NotImplemented(fmt::format("Reading a time by \"{}\" is not supported", name));
    }
  }

  std::string_view text_, pattern_;  // what is left of them
  WrittenTime time_ = {.year = 0, .month = 0, .day = 0};
  size_t digits_ = 0;         // of the last number
  int64_t spare_blanks_ = 0;  // skipped since the last field, and not matched by the pattern yet
  bool free_width_ = false, twelve_hours_ = false, afternoon_ = false, before_christ_ = false;
  bool west_ = false;
};

}  // namespace

Result<WrittenTime> ReadTime(std::string_view text, std::string_view pattern) {
  return TimeReader(text, pattern).Read();
}

}  // namespace kalamdb::expr
