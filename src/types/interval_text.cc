#include "types/interval_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/ascii.h"
#include "base/characters.h"
#include "types/convert.h"

namespace kalamdb {
namespace {

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kDaysOfMonth = 30;
// Numbers are read with twelve decimal places.
constexpr Int128 kOneUnit = 1'000'000'000'000;
// No longer text is an interval, here as in PostgreSQL.
constexpr size_t kMaxIntervalBytes = 256;

// One of the three amounts is set.
struct IntervalUnit {
  std::string_view names;  // each between blanks; the full name is first
  int64_t months, days, micros;
};
constexpr IntervalUnit kIntervalUnits[] = {
    {" microsecond microseconds us usec usecs usecond useconds ", 0, 0, 1},
    {" millisecond milliseconds ms msec msecs msecond mseconds ", 0, 0, 1000},
    {" second seconds s sec secs ", 0, 0, kSecond},
    {" minute minutes m min mins ", 0, 0, 60 * kSecond},
    {" hour hours h hr hrs ", 0, 0, 3600 * kSecond},
    {" day days d ", 0, 1, 0},
    {" week weeks w ", 0, 7, 0},
    {" month months mon mons ", 1, 0, 0},
    {" quarter quarters ", 3, 0, 0},
    {" year years y yr yrs ", 12, 0, 0},
    {" decade decades dec decs ", 120, 0, 0},
    {" century centuries c cent ", 1200, 0, 0},
    {" millennium millennia millenniums mil mils ", 12000, 0, 0}};

const IntervalUnit* FindIntervalUnit(std::string_view name) {
  for (const IntervalUnit& unit : kIntervalUnits) {
    for (size_t at = 1; at < unit.names.size();) {
      const size_t end = unit.names.find(' ', at);
      if (unit.names.substr(at, end - at) == name) return &unit;
      at = end + 1;
    }
  }
  return nullptr;
}

// To the nearest whole number, and halves to the even one.
Int128 RoundUnits(Int128 amount) {
  const Int128 whole = amount / kOneUnit, rest = (amount < 0 ? -amount : amount) % kOneUnit;
  const bool away = rest * 2 > kOneUnit || (rest * 2 == kOneUnit && whole % 2 != 0);
  return away ? whole + (amount < 0 ? -1 : 1) : whole;
}

// Adds up the fields of a text in lower case. A function that returns false has met a wrong form.
class IntervalReader {
 public:
  explicit IntervalReader(std::string_view text) : rest_(text) {}

  bool Read() {
    SkipBlanks();
    return (Take("p") ? ReadIso() : ReadFields()) && seen_ != 0;
  }

  // Nothing: a part is out of range.
  [[nodiscard]] std::optional<Interval> interval() const {
    const Interval sum{static_cast<int32_t>(months_), static_cast<int32_t>(days_),
                       static_cast<int64_t>(micros_)};
    if (too_large_ || sum.months != months_ || sum.days != days_ || sum.micros != micros_)
      return std::nullopt;
    return sum;
  }

 private:
  bool ReadFields() {
    Take("@");
    for (SkipBlanks(); !rest_.empty(); SkipBlanks()) {
      if (Take("ago")) {
        months_ = -months_, days_ = -days_, micros_ = -micros_;
        SkipBlanks();
        return rest_.empty();
      }
      if (!ReadField()) return false;
    }
    return true;
  }

  bool ReadField() {
    const int sign = Sign();
    SkipBlanks();
    const std::optional<Int128> number = Number();
    if (!number) return false;
    if (Take(":")) return ReadClock(sign, *number);
    if (Take("-")) {
      const std::optional<Int128> months = Number();
      return months && IsWhole(*number) && IsWhole(*months) && *months < 12 * kOneUnit &&
             Add(sign * (*number * 12 + *months), "month");
    }
    SkipBlanks();
    const std::string_view unit = Word();
    return Add(sign * *number, unit.empty() ? ImpliedUnit() : unit);
  }

  // A number without a unit counts seconds at the end, and days before hours: '1 02:30:00'.
  [[nodiscard]] std::string_view ImpliedUnit() const {
    if (rest_.empty()) return "second";
    IntervalReader next(rest_);
    next.Sign();
    if (!next.Number()) return {};
    next.SkipBlanks();
    const bool hours = next.Take(":") || FindIntervalUnit(next.Word()) == FindIntervalUnit("hour");
    return hours ? "day" : "";
  }

  // hours:minutes, hours:minutes:seconds, or minutes:seconds with a fraction.
  bool ReadClock(int sign, Int128 hours) {
    std::optional<Int128> minutes = Number(), seconds = 0;
    if (!minutes) return false;
    if (Take(":")) {
      seconds = Number();
    } else if (!IsWhole(*minutes)) {
      seconds = std::exchange(minutes, std::exchange(hours, 0));
    }
    return seconds && IsWhole(hours) && IsWhole(*minutes) && *minutes < 60 * kOneUnit &&
           *seconds < 61 * kOneUnit && Add(sign * hours, "hour") &&
           Add(sign * *minutes, "minute") && Add(sign * *seconds, "second");
  }

  // ISO 8601, behind its P.
  bool ReadIso() {
    for (bool time = false; !rest_.empty();) {
      time = time || Take("t");
      const int sign = Sign();
      const std::optional<Int128> number = Number();
      const std::string_view unit = rest_.substr(0, 1), allowed = time ? "hms" : "ymwd";
      if (!number || !allowed.contains(unit)) return false;
      if (!Add(sign * *number, unit == "m" && !time ? "month" : unit)) return false;
      Take(unit);
    }
    return true;
  }

  // Each unit may occur once. A fraction goes to the smaller parts; that of a year to months only.
  bool Add(Int128 number, std::string_view name) {
    const IntervalUnit* const unit = FindIntervalUnit(name);
    if (unit == nullptr) return false;
    const uint32_t bit = 1U << (unit - kIntervalUnits);
    if ((seen_ & bit) != 0) return false;
    seen_ |= bit;
    Int128 months = number * unit->months;
    if (unit->months >= 12) months = RoundUnits(months) * kOneUnit;
    const Int128 days = number * unit->days + months % kOneUnit * kDaysOfMonth;
    months_ += months / kOneUnit;
    days_ += days / kOneUnit;
    // The whole part stands alone, so that no product overflows.
    micros_ += number / kOneUnit * unit->micros +
               RoundUnits(number % kOneUnit * unit->micros + days % kOneUnit * kMicrosPerDay);
    return true;
  }

  static bool IsWhole(Int128 number) { return number % kOneUnit == 0; }
  int Sign() { return !Take("+") && Take("-") ? -1 : 1; }

  // Times kOneUnit. A number that no part can hold is cut off, and spoils the whole interval.
  std::optional<Int128> Number() {
    constexpr Int128 kTooLarge = (Int128{1} << 64) * kOneUnit;
    const std::string_view whole = While(IsDigit), fraction = Take(".") ? While(IsDigit) : "";
    if (whole.empty() && fraction.empty()) return std::nullopt;
    Int128 number = 0, place = kOneUnit;
    for (const char c : whole) number = std::min(number * 10 + (c - '0') * kOneUnit, kTooLarge);
    too_large_ = too_large_ || number == kTooLarge;
    for (const char c : fraction) number += (c - '0') * (place /= 10);
    return number;
  }

  std::string_view Word() {
    return While([](char c) { return c >= 'a' && c <= 'z'; });
  }
  void SkipBlanks() {
    While([](char c) { return c == ' ' || c == ',' || (c >= '\t' && c <= '\r'); });
  }
  std::string_view While(bool (*test)(char)) {
    const std::string_view taken(rest_.begin(), std::ranges::find_if_not(rest_, test));
    rest_.remove_prefix(taken.size());
    return taken;
  }
  bool Take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  std::string_view rest_;
  Int128 months_ = 0, days_ = 0, micros_ = 0;
  bool too_large_ = false;
  uint32_t seen_ = 0;  // a bit for each of kIntervalUnits
};

}  // namespace

Result<Interval> ParseInterval(std::string_view text) {
  const std::string_view shown = CutAtCharacter(text, kMaxIntervalBytes);
  const std::string lower = AsciiLower(shown);
  IntervalReader reader(lower);
  if (shown.size() < text.size() || !reader.Read()) {
    return ExecutionError(fmt::format("invalid input syntax for type interval: \"{}\"", shown),
                          Reason::kTimeFormat);
  }
  if (const std::optional<Interval> interval = reader.interval()) return *interval;
  return ExecutionError(fmt::format("interval field value out of range: \"{}\"", shown),
                        Reason::kTimeFieldOutOfRange);
}

std::string_view FullUnitName(std::string_view name) {
  const IntervalUnit* const unit = FindIntervalUnit(name);
  return unit == nullptr ? name : unit->names.substr(1, unit->names.find(' ', 1) - 1);
}

bool ParseFixedInterval(std::string_view text, int64_t* micros) {
  const Result<Interval> interval = ParseInterval(text);
  if (!interval.ok() || interval->months != 0) return false;
  const Int128 total = Int128{interval->days} * kMicrosPerDay + interval->micros;
  constexpr Int128 kBound = Int128{1} << 62;
  *micros = static_cast<int64_t>(total);
  return total <= kBound && total >= -kBound;
}

}  // namespace kalamdb
