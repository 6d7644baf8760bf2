// AT TIME ZONE: from an instant to what clocks show in a zone, and back. The zones are those of the
// system (tzdata).
#include <absl/time/time.h>
#include <dirent.h>
#include <sys/stat.h>

#include <memory>
#include <mutex>
#include <optional>

#include "base/ascii.h"
#include "expr/node.h"
#include "expr/utf8.h"
#include "types/type_marks.h"

namespace kalamdb::expr {
namespace {

// These mean one offset all year, also where tzdata has a zone of the name.
constexpr struct {
  char name[5];
  int hours;
} kZoneAbbreviations[] = {{"z", 0},    {"utc", 0},  {"gmt", 0},  {"wet", 0},  {"bst", 1},
                          {"cet", 1},  {"met", 1},  {"cest", 2}, {"eet", 2},  {"eest", 3},
                          {"jst", 9},  {"edt", -4}, {"est", -5}, {"cdt", -5}, {"cst", -6},
                          {"mdt", -6}, {"mst", -7}, {"pdt", -7}, {"pst", -8}};

// +02, -03:30, UTC+2. As in POSIX, and so in PostgreSQL, plus is west of Greenwich.
std::optional<absl::TimeZone> ZoneOfOffset(std::string_view name) {
  while (!name.empty() && name[0] >= 'a' && name[0] <= 'z') name.remove_prefix(1);
  const bool east = name.starts_with('-');
  if (east || name.starts_with('+')) name.remove_prefix(1);
  const size_t colon = name.find(':');
  int64_t hours = 0, minutes = 0;
  if (name.empty() || !IsDigit(name[0]) || !ParseInt64(name.substr(0, colon), &hours) ||
      (colon != name.npos && !ParseInt64(name.substr(colon + 1), &minutes)) || hours > 23 ||
      minutes < 0 || minutes > 59) {
    return std::nullopt;
  }
  return absl::FixedTimeZone(static_cast<int>((hours * 60 + minutes) * (east ? 60 : -60)));
}

// Names are matched without regard to case. Abseil caches every name that it is asked for, so we
// ask only for files that a directory lists.
std::optional<absl::TimeZone> ZoneOfFile(std::string_view name) {
  std::string path = "/usr/share/zoneinfo";
  if (name.find('.') != name.npos || name == "localtime") return std::nullopt;
  while (!name.empty()) {
    const std::string_view part = name.substr(0, name.find('/'));
    name.remove_prefix(std::min(part.size() + 1, name.size()));
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(opendir(path.c_str()), closedir);
    if (directory == nullptr) return std::nullopt;
    const dirent* entry = readdir(directory.get());
    while (entry != nullptr && AsciiLower(entry->d_name) != part) entry = readdir(directory.get());
    if (entry == nullptr) return std::nullopt;
    path.append("/").append(entry->d_name);
  }
  struct stat file {};
  absl::TimeZone zone;
  if (stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode) ||
      !absl::LoadTimeZone(path, &zone)) {
    return std::nullopt;
  }
  return zone;
}

Result<absl::TimeZone> FindZone(std::string_view written) {
  constexpr size_t kLongestName = 64;
  const std::string name = AsciiLower(written.substr(0, CharOffset(written, kLongestName)));
  const auto unknown = [&] {
    return ExecutionError(
        fmt::format("time zone \"{}\" not recognized", written.substr(0, name.size())),
        Reason::kUndefinedTimeZone);
  };
  // Each call in an expression keeps the last name that it has found.
  if (name.size() < written.size()) return unknown();
  for (const auto& known : kZoneAbbreviations) {
    if (name == known.name) return absl::FixedTimeZone(known.hours * 3600);
  }
  if (const std::optional<absl::TimeZone> zone = ZoneOfOffset(name)) return *zone;
  if (const std::optional<absl::TimeZone> zone = ZoneOfFile(name)) return *zone;
  return unknown();
}

// Operands: the zone, the time.
class TimeZoneNode final : public Operation {
 public:
  TimeZoneNode(DataType type, std::vector<ExprPtr> args)
      : Operation(Node::kCall, "timezone", type, std::move(args)) {}

  Datum Eval(EvalFrame& frame) const override {
    constexpr int64_t kMicrosPerSecond = 1'000'000;
    const Datum name = Read(0, frame), time = arg(1).Eval(frame);
    if (name.null || time.null) return Null();
    const Result<absl::TimeZone> zone = Zone(name.text(), frame);
    if (!zone.ok()) {
      frame.Fail(zone.status());
      return Null();
    }
    const int64_t seconds = time.i / kMicrosPerSecond - (time.i % kMicrosPerSecond < 0 ? 1 : 0);
    int64_t shift = 0;
    if (MarkOf(type_) == TypeMark::kZoned) {
      // A skipped local time gets the offset from before the transition, a repeated one the offset
      // from after it.
      const absl::TimeZone::TimeInfo found = zone->At(absl::CivilSecond(1970) + seconds);
      shift = absl::ToUnixSeconds(found.kind == found.SKIPPED ? found.pre : found.post) - seconds;
    } else {
      shift = zone->At(absl::FromUnixSeconds(seconds)).offset;
    }
    int64_t micros = 0;
    if (__builtin_add_overflow(time.i, shift * kMicrosPerSecond, &micros)) {
      return Fail(frame, "timestamp out of range", Reason::kTimeOutOfRange);
    }
    return Datum::Int(TypeKind::kTimestamp, micros);
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    return std::make_shared<TimeZoneNode>(type_, std::move(args));
  }

 private:
  // Consecutive rows often have the same zone name. Each row is still charged in full, so that
  // whether an index accepts a row does not depend on the rows before it.
  Result<absl::TimeZone> Zone(std::string_view name, EvalFrame& frame) const {
    constexpr uint64_t kUnitsPerConstant = 200, kUnitsPerName = 10'000;
    if (!frame.Spend(arg(0).uses_columns() ? kUnitsPerName : kUnitsPerConstant)) return frame.error;
    const std::lock_guard lock(mutex_);
    if (last_name_.empty() || name != last_name_) {
      KDB_ASSIGN_OR_RETURN(last_zone_, FindZone(name));
      last_name_ = name;
    }
    return last_zone_;
  }

  mutable std::mutex mutex_;
  mutable std::string last_name_;
  mutable absl::TimeZone last_zone_;
};

}  // namespace

Result<ExprPtr> MakeTimeZone(std::string_view, std::vector<ExprPtr> args) {
  const Expr& time = *args[1];
  // A date and a text count as instants, as in PostgreSQL.
  const bool loose = IsUntyped(time) || IsBareNull(time) || time.type().kind == TypeKind::kDate;
  if ((!loose && !IsDateTimeKind(time.type().kind)) ||
      (!IsTextual(args[0]->type().kind) && !IsBareNull(*args[0]))) {
    return InvalidSql(fmt::format("function timezone({}, {}) does not exist",
                                  SqlTypeName(args[0]->type()), SqlTypeName(time.type())),
                      Reason::kUndefinedFunction);
  }
  const DataType zoned = MarkedType(TypeMark::kZoned);
  if (loose) {
    KDB_ASSIGN_OR_RETURN(args[1], MakeCast(args[1], zoned));
  }
  const bool instant = MarkOf(args[1]->type()) == TypeMark::kZoned;
  return ExprPtr(
      std::make_shared<TimeZoneNode>(instant ? Unmarked(zoned) : zoned, std::move(args)));
}

}  // namespace kalamdb::expr
