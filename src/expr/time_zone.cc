// AT TIME ZONE: from an instant to what clocks show in a zone, and back. The zones are those of the
// system (tzdata).
#include <absl/time/time.h>
#include <dirent.h>
#include <sys/stat.h>

#include <cerrno>
#include <memory>
#include <optional>
#include <unordered_map>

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

Status UnknownZone(std::string_view written) {
  return ExecutionError(fmt::format("time zone \"{}\" not recognized", written),
                        Reason::kUndefinedTimeZone);
}

// Whether the call that has set errno may succeed later.
bool LackedResources() { return errno == EMFILE || errno == ENFILE || errno == ENOMEM; }

// `name` is `written` in lower case: names are matched without regard to case. Abseil caches every
// name that it is asked for, so we ask only for files that a directory lists.
Result<absl::TimeZone> ZoneOfFile(std::string_view name, std::string_view written) {
  const auto failure = [&] {
    return LackedResources()
               ? Status(ErrorCode::kUnavailable, "the time zones cannot be read now; retry")
               : UnknownZone(written);
  };
  std::string path = "/usr/share/zoneinfo";
  if (name.contains('.') || name == "localtime") return UnknownZone(written);
  while (!name.empty()) {
    const std::string_view part = name.substr(0, name.find('/'));
    name.remove_prefix(std::min(part.size() + 1, name.size()));
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(opendir(path.c_str()), closedir);
    if (directory == nullptr) return failure();
    const dirent* entry = readdir(directory.get());
    while (entry != nullptr && AsciiLower(entry->d_name) != part) entry = readdir(directory.get());
    if (entry == nullptr) return UnknownZone(written);
    path.append("/").append(entry->d_name);
  }
  struct stat file{};
  if (stat(path.c_str(), &file) != 0) return failure();
  if (!S_ISREG(file.st_mode)) return UnknownZone(written);
  // Abseil also remembers for ever that it could not open a path. With one more slash it tries anew.
  constexpr int kMostSpellings = 8;
  errno = 0;
  for (int i = 0; i < kMostSpellings && !LackedResources(); ++i, path = "/" + path) {
    if (absl::TimeZone zone; absl::LoadTimeZone(path, &zone)) return zone;
  }
  return failure();
}

Result<absl::TimeZone> LoadZone(std::string_view name, std::string_view written) {
  for (const auto& known : kZoneAbbreviations) {
    if (name == known.name) return absl::FixedTimeZone(known.hours * 3600);
  }
  if (const std::optional<absl::TimeZone> zone = ZoneOfOffset(name)) return *zone;
  return ZoneOfFile(name, written);
}

// A thread reads the disk once for each zone. It does so without WorkMeter::MayWait, because indexes
// and live filters always have a budget, and so could never use a zone.
Result<absl::TimeZone> FindZone(std::string_view written) {
  constexpr size_t kLongestName = 64;
  constexpr size_t kMostZones = 2048;  // more than tzdata has
  thread_local std::unordered_map<std::string, absl::TimeZone> zones;
  const std::string_view begin = written.substr(0, CharOffset(written, kLongestName));
  if (begin.size() < written.size()) return UnknownZone(begin);
  std::string name = AsciiLower(written);
  if (const auto known = zones.find(name); known != zones.end()) return known->second;
  KDB_ASSIGN_OR_RETURN(const absl::TimeZone zone, LoadZone(name, written));
  if (zones.size() >= kMostZones) zones.clear();
  zones.emplace(std::move(name), zone);
  return zone;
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
    // Each row is charged as if its zone were new, so that whether an index accepts a row does not
    // depend on the rows before it.
    constexpr uint64_t kUnitsPerConstant = 200, kUnitsPerName = 10'000;
    if (!frame.Spend(arg(0).uses_columns() ? kUnitsPerName : kUnitsPerConstant)) return Null();
    const Result<absl::TimeZone> zone = FindZone(name.text());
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
