#include "client/cell_text.h"

#include <fmt/format.h>

#include <chrono>
#include <limits>
#include <utility>

#include "base/whole_number.h"
#include "client/json.h"
#include "client/text.h"
#include "types/convert.h"

namespace kalamdb::client {
namespace {

constexpr int64_t kMicrosPerSecond = 1'000'000;
constexpr int64_t kMicrosPerDay = 86'400 * kMicrosPerSecond;

std::optional<int64_t> Integer(const boost::json::value& cell) {
  if (cell.is_int64()) return cell.get_int64();
  if (!cell.is_string()) return std::nullopt;
  return ParseWhole<int64_t>(cell.get_string());
}

std::string Relative(int64_t micros) {
  const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
                       std::chrono::system_clock::now().time_since_epoch())
                       .count();
  const bool past = micros <= now;
  const auto seconds = static_cast<uint64_t>(past ? now - micros : micros - now) / kMicrosPerSecond;
  struct Unit {
    uint64_t seconds;
    const char* name;
  };
  constexpr Unit kUnits[] = {{365 * 86400, "year"}, {30 * 86400, "month"}, {86400, "day"},
                             {3600, "hour"},        {60, "minute"},        {1, "second"}};
  for (const Unit& unit : kUnits) {
    if (seconds < unit.seconds) continue;
    const uint64_t n = seconds / unit.seconds;
    const std::string text = fmt::format("{} {}{}", n, unit.name, n == 1 ? "" : "s");
    return past ? text + " ago" : "in " + text;
  }
  return "just now";
}

// Bytes travel as an array of numbers. SQL reads them as \x6162.
std::optional<std::string> BytesText(const boost::json::value& cell) {
  if (!cell.is_array()) return std::nullopt;
  std::string text = "\\x";
  for (const boost::json::value& byte : cell.get_array()) {
    if (!byte.is_int64() || byte.get_int64() < 0 || byte.get_int64() > 255) return std::nullopt;
    text += fmt::format("{:02x}", byte.get_int64());
  }
  return text;
}

// Microseconds since midnight as 10:11:12 or 10:11:12.5.
std::string TimeOfDayText(int64_t micros) {
  const int64_t second = micros / kMicrosPerSecond;
  std::string text = fmt::format("{:02}:{:02}:{:02}", second / 3600, second / 60 % 60, second % 60);
  if (const int64_t fraction = micros % kMicrosPerSecond; fraction != 0) {
    text += fmt::format(".{:06}", fraction);
    while (text.back() == '0') text.pop_back();
  }
  return text;
}

}  // namespace

TimestampFormat TimestampFormatByName(std::string_view name) {
  std::string key = AsciiLower(name);
  for (char& c : key) {
    if (c == '_') c = '-';
  }
  if (key == "iso8601-date" || key == "date") return TimestampFormat::kIso8601Date;
  if (key == "iso8601-datetime" || key == "datetime") return TimestampFormat::kIso8601DateTime;
  if (key == "unix-ms" || key == "ms") return TimestampFormat::kUnixMilliseconds;
  if (key == "unix-sec" || key == "unix" || key == "sec") return TimestampFormat::kUnixSeconds;
  if (key == "relative") return TimestampFormat::kRelative;
  if (key == "rfc2822") return TimestampFormat::kRfc2822;
  if (key == "rfc3339") return TimestampFormat::kRfc3339;
  return TimestampFormat::kIso8601;
}

std::string InstantText(int64_t micros, TimestampFormat format) {
  int64_t days = micros / kMicrosPerDay;
  int64_t rest = micros % kMicrosPerDay;
  if (rest < 0) {
    rest += kMicrosPerDay;
    --days;
  }
  CivilTime date{};
  CivilDateFromDays(days, &date);
  // There was no year 0: the calendar's year 0 is the year 1 BC.
  const int64_t year_number = date.year > 0 ? date.year : 1 - date.year;
  const std::string_view era = date.year > 0 ? "" : " BC";
  const std::string day_text = fmt::format("{:04}-{:02}-{:02}", year_number, date.month, date.day);
  const int64_t second = rest / kMicrosPerSecond;
  const std::string clock =
      fmt::format("{:02}:{:02}:{:02}", second / 3600, second / 60 % 60, second % 60);
  constexpr const char* kDays[] = {"Thu", "Fri", "Sat", "Sun",
                                   "Mon", "Tue", "Wed"};  // from 1970-01-01
  constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  switch (format) {
    case TimestampFormat::kIso8601:
      if (rest % 1000 != 0) {
        return fmt::format("{}T{}.{:06}Z{}", day_text, clock, rest % kMicrosPerSecond, era);
      }
      return fmt::format("{}T{}.{:03}Z{}", day_text, clock, rest % kMicrosPerSecond / 1000, era);
    case TimestampFormat::kIso8601Date:
      return fmt::format("{}{}", day_text, era);
    case TimestampFormat::kIso8601DateTime:
      return fmt::format("{}T{}Z{}", day_text, clock, era);
    case TimestampFormat::kUnixMilliseconds:
      return std::to_string(micros / 1000);
    case TimestampFormat::kUnixSeconds:
      return std::to_string(micros / kMicrosPerSecond);
    case TimestampFormat::kRelative:
      return Relative(micros);
    case TimestampFormat::kRfc2822:
      return fmt::format("{}, {:02} {} {:04} {} +0000{}", kDays[(days % 7 + 7) % 7], date.day,
                         kMonths[date.month - 1], year_number, clock, era);
    case TimestampFormat::kRfc3339:
      return fmt::format("{}T{}+00:00{}", day_text, clock, era);
  }
  return {};
}

std::string CellText(const boost::json::value& cell, std::string_view data_type,
                     TimestampFormat format) {
  if (cell.is_null()) return "NULL";
  if (data_type == "Timestamp" || data_type == "DateTime") {
    const std::optional<int64_t> value = Integer(cell);
    return value ? InstantText(*value, format) : "NULL";
  }
  if (data_type == "Date") {
    const std::optional<int64_t> days = Integer(cell);
    constexpr int64_t kMaxDays = std::numeric_limits<int64_t>::max() / kMicrosPerDay;
    if (!days || !std::in_range<int32_t>(*days)) return "NULL";
    if (*days > kMaxDays || *days < -kMaxDays) {  // no instant is so far away
      std::string text;
      AppendText(&text, Datum::Int(TypeKind::kDate, *days));
      return text;
    }
    // A day has no time of day to show.
    const bool by_default = format == TimestampFormat::kIso8601;
    return InstantText(*days * kMicrosPerDay, by_default ? TimestampFormat::kIso8601Date : format);
  }
  if (data_type == "Time") {
    const std::optional<int64_t> value = Integer(cell);
    if (value && *value >= 0 && *value <= kMicrosPerDay) return TimeOfDayText(*value);
  }
  if (data_type == "Bytes") {
    if (std::optional<std::string> bytes = BytesText(cell)) return *std::move(bytes);
  }
  if (cell.is_string()) return {cell.get_string().data(), cell.get_string().size()};
  return CompactJson(cell);
}

boost::json::value ReadableCell(const boost::json::value& cell, std::string_view data_type,
                                TimestampFormat format) {
  if (cell.is_null()) return cell;
  for (const std::string_view type : {"Timestamp", "DateTime", "Date", "Time", "Bytes"}) {
    if (type == data_type) return boost::json::string(CellText(cell, data_type, format));
  }
  return cell;
}

}  // namespace kalamdb::client
