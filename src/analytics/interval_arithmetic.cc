// Intervals have three parts that are computed for themselves: months, days and microseconds.
#include "analytics/interval_arithmetic.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "types/convert.h"
#include "types/datum.h"

namespace kalamdb::analytics {
namespace {

constexpr const char* kIntervalOutOfRange = "interval out of range";
constexpr const char* kTimestampOutOfRange = "timestamp out of range";
constexpr int64_t kLastWithTime = std::numeric_limits<int64_t>::max() / kMicrosPerDay;

bool ToWhole(double v, int32_t* out) {
  constexpr double kLowest = std::numeric_limits<int32_t>::min();
  constexpr double kHighest = std::numeric_limits<int32_t>::max();
  if (!(v >= kLowest && v <= kHighest)) return false;
  *out = static_cast<int32_t>(v);
  return true;
}

double RoundToMicros(double v) { return std::rint(v * 1e6) / 1e6; }

// `scale(v)`: v times the factor, or divided by the divisor.
template <typename Scale>
const char* ScaleInterval(const duckdb_interval& span, const Scale& scale, duckdb_interval* out) {
  constexpr double kDaysPerMonth = 30, kSecondsPerDay = 86400;
  const double months = scale(span.months), days = scale(span.days);
  if (!ToWhole(months, &out->months) || !ToWhole(days, &out->days)) return kIntervalOutOfRange;
  const double more_days = RoundToMicros((months - out->months) * kDaysPerMonth);
  double seconds = RoundToMicros((days - out->days + more_days - static_cast<int32_t>(more_days)) *
                                 kSecondsPerDay);
  int32_t carried = 0;
  if (std::fabs(seconds) >= kSecondsPerDay) {
    carried = static_cast<int32_t>(seconds / kSecondsPerDay);
    seconds -= carried * kSecondsPerDay;
  }
  if (__builtin_add_overflow(out->days, carried + static_cast<int32_t>(more_days), &out->days)) {
    return kIntervalOutOfRange;
  }
  const double micros = std::rint(scale(static_cast<double>(span.micros)) + seconds * 1e6);
  if (!(micros >= -0x1p63 && micros < 0x1p63)) return kIntervalOutOfRange;
  out->micros = static_cast<int64_t>(micros);
  return nullptr;
}

// The same day of another month, or the last one if that month is shorter.
int64_t AddMonths(int64_t day, int64_t months) {
  CivilTime date{};
  CivilDateFromDays(day, &date);
  const int64_t all = date.year * 12 + date.month - 1 + months;
  const auto first_of = [](int64_t month) {
    const int64_t year = month / 12 - (month % 12 < 0 ? 1 : 0);
    return DaysFromCivil(year, static_cast<int>(month - year * 12) + 1, 1);
  };
  const int64_t first = first_of(all);
  return first + std::min<int64_t>(date.day, first_of(all + 1) - first) - 1;
}

const char* Move(int64_t timestamp, int64_t months, int64_t days, Int128 micros, int64_t* out) {
  *out = timestamp;
  constexpr int64_t kInfinity = std::numeric_limits<int64_t>::max();
  if (timestamp == kInfinity || timestamp == -kInfinity) return nullptr;
  int64_t day = timestamp / kMicrosPerDay - (timestamp % kMicrosPerDay < 0 ? 1 : 0);
  const int64_t time = timestamp - day * kMicrosPerDay;
  const auto in_range = [&] { return day >= kFirstDay && day <= kLastWithTime; };
  if (months != 0) day = AddMonths(day, months);
  if (!in_range()) return kTimestampOutOfRange;
  day += days;
  if (!in_range()) return kTimestampOutOfRange;
  const Int128 moved = Int128{day} * kMicrosPerDay + time + micros;
  if (moved < Int128{kFirstDay} * kMicrosPerDay || moved >= kInfinity) return kTimestampOutOfRange;
  *out = static_cast<int64_t>(moved);
  return nullptr;
}

}  // namespace

const char* MultiplyInterval(duckdb_interval span, double factor, duckdb_interval* out) {
  return ScaleInterval(span, [factor](double v) { return v * factor; }, out);
}

const char* DivideInterval(duckdb_interval span, double divisor, duckdb_interval* out) {
  if (divisor == 0) return "division by zero";
  return ScaleInterval(span, [divisor](double v) { return v / divisor; }, out);
}

const char* MoveLater(int64_t timestamp, duckdb_interval span, int64_t* out) {
  return Move(timestamp, span.months, span.days, span.micros, out);
}

const char* MoveEarlier(int64_t timestamp, duckdb_interval span, int64_t* out) {
  return Move(timestamp, -int64_t{span.months}, -int64_t{span.days}, -Int128{span.micros}, out);
}

const char* MoveDateLater(int32_t date, duckdb_interval span, int64_t* out) {
  if (date < kFirstDay || date > kLastWithTime) return kTimestampOutOfRange;
  return MoveLater(date * kMicrosPerDay, span, out);
}

const char* MoveDateEarlier(int32_t date, duckdb_interval span, int64_t* out) {
  if (date < kFirstDay || date > kLastWithTime) return kTimestampOutOfRange;
  return MoveEarlier(date * kMicrosPerDay, span, out);
}

}  // namespace kalamdb::analytics
