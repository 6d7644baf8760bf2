// Functions of dates and times: the statement's time, DATE_TRUNC, EXTRACT, constructors, TO_CHAR.
#include <cmath>
#include <limits>
#include <string>
#include <utility>

#include "base/ascii.h"
#include "base/characters.h"
#include "expr/number_format.h"
#include "expr/scalar.h"
#include "expr/time_format.h"
#include "expr/time_reader.h"
#include "types/interval_text.h"

namespace kalamdb::expr {
namespace {

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kDay = 86'400 * kSecond;

// Without the product of the whole days, which may not fit.
int64_t SinceMidnight(int64_t micros) { return (micros % kDay + kDay) % kDay; }

Datum Now(const ScalarCall& call, Args) { return call.Int(call.frame.now_micros); }
Datum Today(const ScalarCall& call, Args) {
  return call.Int(FloorDiv(call.frame.now_micros, kDay));
}
Datum TimeOfDay(const ScalarCall& call, Args) {
  return call.Int(SinceMidnight(call.frame.now_micros));
}

enum class Unit : uint8_t {
  kMicrosecond,
  kMillisecond,
  kSecond,
  kMinute,
  kHour,
  kDay,
  kWeek,
  kMonth,
  kQuarter,
  kYear,
  kDecade,
  kCentury,
  kMillennium,
  // For EXTRACT only.
  kEpoch,
  kDow,
  kIsoDow,
  kDoy,
  kIsoYear,
  kJulian,
};
struct UnitName {
  std::string_view name;
  Unit unit;
};
constexpr UnitName kUnits[] = {
    {"microsecond", Unit::kMicrosecond},
    {"millisecond", Unit::kMillisecond},
    {"second", Unit::kSecond},
    {"minute", Unit::kMinute},
    {"hour", Unit::kHour},
    {"day", Unit::kDay},
    {"week", Unit::kWeek},
    {"month", Unit::kMonth},
    {"quarter", Unit::kQuarter},
    {"year", Unit::kYear},
    {"decade", Unit::kDecade},
    {"century", Unit::kCentury},
    {"millennium", Unit::kMillennium},
    {"epoch", Unit::kEpoch},
    {"dow", Unit::kDow},
    {"isodow", Unit::kIsoDow},
    {"doy", Unit::kDoy},
    {"isoyear", Unit::kIsoYear},
    {"julian", Unit::kJulian},
};

bool FindUnit(std::string_view name, Unit* unit) {
  if (name.size() > 16) return false;
  const std::string lower = AsciiLower(name);
  const std::string_view full = FullUnitName(lower);
  for (const UnitName& u : kUnits) {
    if (u.name == full) {
      *unit = u.unit;
      return true;
    }
  }
  return false;
}
Datum UnknownUnit(const ScalarCall& call, std::string_view name) {
  return call.Fail(fmt::format("unit \"{}\" not recognized", CutAtCharacter(name, 64)));
}

// Returns `count` times `step` microseconds. The start of a period may lie below the range.
Datum Instant(const ScalarCall& call, int64_t count, int64_t step) {
  int64_t micros = 0;
  if (__builtin_mul_overflow(count, step, &micros))
    return call.Fail("timestamp out of range", Reason::kTimeOutOfRange);
  return call.Int(micros);
}
Datum Midnight(const ScalarCall& call, int64_t year, int month, int day) {
  return Instant(call, DaysFromCivil(year, month, day), kDay);
}
// The first year of the decade, century or millennium; the latter two begin with year 1.
int64_t CenturyStart(int64_t year, int64_t length) {
  return year > 0 ? (year - 1) / length * length + 1 : -((length - year) / length) * length + 1;
}

Datum DateTrunc(const ScalarCall& call, Args a) {
  Unit unit{};
  if (!FindUnit(a[0].text(), &unit) || unit >= Unit::kEpoch) return UnknownUnit(call, a[0].text());
  const int64_t t = a[1].i;
  const CivilTime c = CivilFromMicros(t);
  auto floor_to = [&](int64_t step) { return Instant(call, FloorDiv(t, step), step); };
  switch (unit) {
    case Unit::kMicrosecond:
      return call.Int(t);
    case Unit::kMillisecond:
      return floor_to(1000);
    case Unit::kSecond:
      return floor_to(kSecond);
    case Unit::kMinute:
      return floor_to(60 * kSecond);
    case Unit::kHour:
      return floor_to(3600 * kSecond);
    case Unit::kDay:
      return floor_to(kDay);
    case Unit::kWeek: {
      const int64_t days = FloorDiv(t, kDay);
      return Instant(call, days - (IsoWeekOf(days).weekday - 1), kDay);
    }
    case Unit::kMonth:
      return Midnight(call, c.year, c.month, 1);
    case Unit::kQuarter:
      return Midnight(call, c.year, (c.month - 1) / 3 * 3 + 1, 1);
    case Unit::kYear:
      return Midnight(call, c.year, 1, 1);
    case Unit::kDecade:
      return Midnight(call, FloorDiv(c.year, 10) * 10, 1, 1);
    case Unit::kCentury:
      return Midnight(call, CenturyStart(c.year, 100), 1, 1);
    default:
      return Midnight(call, CenturyStart(c.year, 1000), 1, 1);
  }
}

Datum DateTruncOfDay(const ScalarCall& call, Args a) {
  const Datum with_midnight[] = {a[0], Instant(call, a[1].i, kDay)};
  return with_midnight[1].null ? call.Null() : DateTrunc(call, with_midnight);
}

double Part(Unit unit, int64_t t, const CivilTime& c) {
  const int64_t days = FloorDiv(t, kDay);
  // Without the intermediate sum, so that .5 stays .5.
  const int64_t micros_of_minute = c.second * kSecond + c.micros;
  switch (unit) {
    case Unit::kMicrosecond:
      return static_cast<double>(micros_of_minute);
    case Unit::kMillisecond:
      return static_cast<double>(micros_of_minute) / 1e3;
    case Unit::kSecond:
      return static_cast<double>(micros_of_minute) / 1e6;
    case Unit::kMinute:
      return c.minute;
    case Unit::kHour:
      return c.hour;
    case Unit::kDay:
      return c.day;
    case Unit::kWeek:
      return IsoWeekOf(days).week;
    case Unit::kMonth:
      return c.month;
    case Unit::kQuarter:
      return (c.month - 1) / 3 + 1;
    case Unit::kYear:
      return static_cast<double>(c.year > 0 ? c.year : c.year - 1);
    case Unit::kDecade:
      return static_cast<double>(FloorDiv(c.year, 10));
    case Unit::kCentury:
      return static_cast<double>(c.year > 0 ? (c.year + 99) / 100 : -((99 - (c.year - 1)) / 100));
    case Unit::kMillennium:
      return static_cast<double>(c.year > 0 ? (c.year + 999) / 1000
                                            : -((999 - (c.year - 1)) / 1000));
    case Unit::kEpoch:
      return static_cast<double>(t) / 1e6;
    case Unit::kDow:
      return IsoWeekOf(days).weekday % 7;
    case Unit::kIsoDow:
      return IsoWeekOf(days).weekday;
    case Unit::kDoy:
      return static_cast<double>(days - DaysFromCivil(c.year, 1, 1) + 1);
    case Unit::kIsoYear:
      return static_cast<double>(IsoWeekOf(days).year > 0 ? IsoWeekOf(days).year
                                                          : IsoWeekOf(days).year - 1);
    case Unit::kJulian:
      return static_cast<double>(days + 2'440'588) +
             static_cast<double>(SinceMidnight(t)) / static_cast<double>(kDay);
  }
  return 0;
}
Datum DatePart(const ScalarCall& call, Args a) {
  Unit unit{};
  if (!FindUnit(a[0].text(), &unit)) return UnknownUnit(call, a[0].text());
  return call.Real(Part(unit, a[1].i, CivilFromMicros(a[1].i)));
}
Datum TimePart(const ScalarCall& call, Args a) {
  Unit unit{};
  if (!FindUnit(a[0].text(), &unit)) return UnknownUnit(call, a[0].text());
  if (unit > Unit::kHour && unit != Unit::kEpoch) {
    return call.Fail(fmt::format("unit \"{}\" not supported for type time", a[0].text()));
  }
  return call.Real(Part(unit, a[1].i, CivilFromMicros(a[1].i)));
}

Datum ToTimestamp(const ScalarCall& call, Args a) {
  const double seconds = ToDouble(a[0]);
  if (!(std::fabs(seconds) < 9.2e12))
    return call.Fail("timestamp out of range", Reason::kTimeOutOfRange);
  if (IsInteger(a[0].kind)) return call.Int(a[0].i * kSecond);
  return call.Int(std::llround(seconds * 1e6));
}
// Drivers send numbers as texts without a type.
Datum TextToTimestamp(const ScalarCall& call, Args a) {
  if (double seconds = 0; ParseDouble(a[0].text(), &seconds)) {
    const Datum number = Datum::Real(TypeKind::kDouble, seconds);
    return ToTimestamp(call, {&number, 1});
  }
  const Result<Datum> instant = CastDatum(a[0], call.type, call.frame.arena);
  if (!instant.ok()) call.frame.Fail(instant.status());
  return instant.ok() ? *instant : call.Null();
}
// The value is TIMESTAMP already: text was read as one.
Datum Same(const ScalarCall& call, Args a) { return call.Int(a[0].i); }
Datum DateOf(const ScalarCall& call, Args a) { return call.Int(FloorDiv(a[0].i, kDay)); }

// The day that is written, whatever the offset behind its time.
Datum DateOfText(const ScalarCall& call, Args a) {
  const Result<Datum> date = CastDatum(a[0], call.type, call.frame.arena);
  if (!date.ok()) call.frame.Fail(date.status());
  return date.ok() ? *date : call.Null();
}

// False where there is no such day between kFirstDay and `last`.
bool DayOf(int64_t year, int64_t month, int64_t day, int64_t last, int64_t* days) {
  constexpr int64_t kFarYear = 6'000'000;
  if (year < -kFarYear || year == 0 || year > kFarYear || month < 1 || month > 12) return false;
  if (year < 0) ++year;  // there is no year 0
  const int64_t first = DaysFromCivil(year, static_cast<int>(month), 1);
  const int64_t next =
      DaysFromCivil(month == 12 ? year + 1 : year, static_cast<int>(month % 12) + 1, 1);
  *days = first + day - 1;
  return day >= 1 && day <= next - first && *days >= kFirstDay && *days <= last;
}
bool ValidTime(int64_t hour, int64_t minute, double second) {
  return hour >= 0 && hour <= 23 && minute >= 0 && minute <= 59 && second >= 0 && second < 60;
}
int64_t MicrosOf(int64_t hour, int64_t minute, double second) {
  return (hour * 60 + minute) * 60 * kSecond + std::llround(second * 1e6);
}
Datum MakeDate(const ScalarCall& call, Args a) {
  int64_t days = 0;
  if (!DayOf(a[0].i, a[1].i, a[2].i, kLastDay, &days)) {
    return call.Fail(
        fmt::format("date field value out of range: {}-{:02}-{:02}", a[0].i, a[1].i, a[2].i),
        Reason::kTimeFieldOutOfRange);
  }
  return call.Int(days);
}
Datum MakeTime(const ScalarCall& call, Args a) {
  const double second = ToDouble(a[2]);
  if (!ValidTime(a[0].i, a[1].i, second) || MicrosOf(a[0].i, a[1].i, second) == kDay) {
    return call.Fail(
        fmt::format("time field value out of range: {}:{:02}:{}", a[0].i, a[1].i, second),
        Reason::kTimeFieldOutOfRange);
  }
  return call.Int(MicrosOf(a[0].i, a[1].i, second));
}
Datum MakeTimestamp(const ScalarCall& call, Args a) {
  const double second = ToDouble(a[5]);
  // Where 64 bits of microseconds end, 30 years before PostgreSQL's timestamps do.
  constexpr int64_t kLastWhole = std::numeric_limits<int64_t>::max() / kDay - 1;
  int64_t days = 0;
  if (!DayOf(a[0].i, a[1].i, a[2].i, kLastWhole, &days) || !ValidTime(a[3].i, a[4].i, second)) {
    return call.Fail(fmt::format("timestamp field value out of range: {}-{:02}-{:02} {}:{:02}:{}",
                                 a[0].i, a[1].i, a[2].i, a[3].i, a[4].i, second),
                     Reason::kTimeFieldOutOfRange);
  }
  return call.Int(days * kDay + MicrosOf(a[3].i, a[4].i, second));
}

constexpr size_t kMaxFormatBytes = 4096;
constexpr uint64_t kUnitsPerFormatByte = 100;

Datum ToChar(const ScalarCall& call, Args a) {
  if (a[1].text().size() > kMaxFormatBytes) return call.TooLong();
  if (IsNumeric(a[0].kind)) {
    if (!call.frame.Spend(kUnitsPerFormatByte * a[1].text().size())) return call.Null();
    const Result<std::string> text = FormatNumber(a[0], a[1].text());
    if (text.ok()) return call.Copy(*text);
    call.frame.Fail(text.status());
    return call.Null();
  }
  std::string out;
  AppendToChar(&out, a[1].text(), a[0].i);
  return call.Copy(out);
}

// TO_DATE and TO_TIMESTAMP.
Datum TimeByPattern(const ScalarCall& call, Args a) {
  if (a[0].text().size() > kMaxFormatBytes || a[1].text().size() > kMaxFormatBytes) {
    return call.TooLong();
  }
  if (!call.frame.Spend(kUnitsPerFormatByte * a[1].text().size())) return call.Null();
  const Result<WrittenTime> t = ReadTime(a[0].text(), a[1].text());
  if (!t.ok()) {
    call.frame.Fail(t.status());
    return call.Null();
  }
  constexpr int64_t kLastWhole = std::numeric_limits<int64_t>::max() / kDay - 2;
  const bool date = call.type.kind == TypeKind::kDate;
  int64_t days = 0;
  bool valid = DayOf(t->year, t->month, t->day, date ? kLastDay : kLastWhole - 366, &days) &&
               ValidTime(t->hour, t->minute, static_cast<double>(t->second)) &&
               t->micros < kSecond && std::abs(t->offset_minutes) < 16 * 60;
  // As in PostgreSQL, the day of the year supplies the month or the day that is not written.
  if (valid && t->day_of_year > 0 && (t->month == 1 || t->day == 1)) {
    CivilTime first{}, counted{};
    CivilDateFromDays(days, &first);
    CivilDateFromDays(DaysFromCivil(first.year, 1, 1) + t->day_of_year - 1, &counted);
    valid =
        counted.year == first.year && DayOf(t->year, t->month == 1 ? counted.month : t->month,
                                            t->day == 1 ? counted.day : t->day, kLastDay, &days);
  }
  if (!valid)
    return call.Fail(fmt::format("date/time field value out of range: \"{}\"", a[0].text()),
                     Reason::kTimeFieldOutOfRange);
  if (date) return call.Int(days);
  return call.Int(days * kDay + t->micros +
                  MicrosOf(t->hour, t->minute - t->offset_minutes, static_cast<double>(t->second)));
}

// Whether two periods overlap. Each begins at the earlier of its two instants; a period with an
// unknown end is known to contain its start.
Datum Overlaps(const ScalarCall& call, Args a) {
  struct Stretch {
    Datum start, end;
  };
  const auto stretch = [](const Datum& x, const Datum& y) {
    if (x.null || (!y.null && y.i < x.i)) return Stretch{y, x};
    return Stretch{x, y};
  };
  Stretch first = stretch(a[0], a[1]), second = stretch(a[2], a[3]);
  if (first.start.null || second.start.null) return call.Null();
  if (first.start.i > second.start.i) std::swap(first, second);
  if (first.start.i == second.start.i) {
    return first.end.null || second.end.null ? call.Null() : Datum::Bool(true);
  }
  if (first.end.null) return call.Null();
  if (second.start.i < first.end.i) return Datum::Bool(true);
  return second.end.null ? call.Null() : Datum::Bool(false);
}

constexpr Overload kTimeFunctions[] = {
    {"now", "", 'z', kPerStatement, Now},
    {"current_timestamp", "", 'z', kPerStatement, Now},
    {"localtimestamp", "", 's', kPerStatement, Now},
    {"transaction_timestamp", "", 'z', kPerStatement, Now},
    {"statement_timestamp", "", 'z', kPerStatement, Now},
    {"current_date", "", 'D', kPerStatement, Today},
    {"current_time", "", 'T', kPerStatement, TimeOfDay},
    {"localtime", "", 'T', kPerStatement, TimeOfDay},
    {"date_trunc", "ts", '1', kPlain, DateTrunc},
    {"date_trunc", "tD", 'z', kPlain, DateTruncOfDay},
    {"date_part", "ts", 'd', kPlain, DatePart},
    {"date_part", "tT", 'd', kPlain, TimePart},
    {"extract", "ts", 'd', kPlain, DatePart},
    {"extract", "tT", 'd', kPlain, TimePart},
    {"to_timestamp", "d", 'z', kPlain, ToTimestamp},
    {"to_timestamp", "s", 'z', kPlain, Same},
    {"to_timestamp", "j", 'z', kPlain, TextToTimestamp},
    {"to_timestamp", "tt", 'z', kPlain, TimeByPattern},
    {"to_date", "s", 'D', kPlain, DateOf},
    {"to_date", "tt", 'D', kPlain, TimeByPattern},
    {"date", "s", 'D', kPlain, DateOf},
    {"date", "j", 'D', kPlain, DateOfText},
    {"make_date", "iii", 'D', kPlain, MakeDate},
    {"make_time", "iid", 'T', kPlain, MakeTime},
    {"make_timestamp", "iiiiid", 's', kPlain, MakeTimestamp},
    {"to_char", "st", 't', kPlain, ToChar},
    {"to_char", "dt", 't', kPlain, ToChar},
    {"overlaps", "ssss", 'o', kTakesNull, Overlaps},
    {"overlaps", "TTTT", 'o', kTakesNull, Overlaps},
};

}  // namespace

std::span<const Overload> TimeFunctions() { return kTimeFunctions; }

}  // namespace kalamdb::expr
