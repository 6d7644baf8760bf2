#include "postgres/settings.h"

#include <fmt/format.h>

#include <charconv>
#include <cmath>

#include "postgres/messages.h"
#include "postgres/translation.h"
#include "postgres/words.h"
#include "sql/lexer.h"
#include "types/convert.h"

namespace kalamdb::postgres {

namespace {

enum class Takes : uint8_t {
  kNothing,
  kAnything,  // and shows it
  kSwitch,    // on or off
  kSynonyms,  // only other words for the value that it has
  kIgnored    // anything, and keeps the value that it has
};

struct SettingInfo {
  std::string_view name, value;
  Takes takes;
  std::string_view synonyms = {};  // separated by |
};

constexpr std::string_view kWeakerIsolation = "read committed|read uncommitted";
constexpr SettingInfo kSettings[] = {
    {"application_name", "", Takes::kAnything},
    {"bytea_output", "hex", Takes::kSynonyms},
    {"check_function_bodies", "on", Takes::kSwitch},
    {"client_encoding", "UTF8", Takes::kSynonyms, "utf-8|'utf-8'|unicode|sql_ascii"},
    {"client_min_messages", "notice", Takes::kAnything},
    {"copy_in_parts", "off", Takes::kSwitch},
    {"datestyle", "ISO, MDY", Takes::kSynonyms, "iso|iso,mdy|iso, ymd"},
    {"default_table_access_method", "heap", Takes::kSynonyms},
    {"default_tablespace", "", Takes::kSynonyms},
    {"default_transaction_isolation", "repeatable read", Takes::kSynonyms, kWeakerIsolation},
    {"default_transaction_read_only", "off", Takes::kSwitch},
    {"extra_float_digits", "1", Takes::kIgnored, "2|3"},
    {"idle_in_transaction_session_timeout", "0", Takes::kIgnored},
    {"idle_session_timeout", "0", Takes::kIgnored},
    {"in_hot_standby", "off", Takes::kNothing},
    {"integer_datetimes", "on", Takes::kNothing},
    {"intervalstyle", "postgres", Takes::kIgnored},
    {"jit", "off", Takes::kIgnored},
    {"lc_collate", "C", Takes::kNothing},
    {"lc_ctype", "C.UTF-8", Takes::kNothing},
    {"lock_timeout", "0", Takes::kAnything},  // nobody waits for a lock
    {"maintenance_work_mem", "64MB", Takes::kIgnored},
    {"max_identifier_length", "63", Takes::kNothing},
    {"max_index_keys", "32", Takes::kNothing},
    {"row_security", "on", Takes::kSynonyms, "off"},  // policies always hold
    {"search_path", "public", Takes::kAnything},
    {"server_encoding", "UTF8", Takes::kNothing},
    {"server_version", "15.0", Takes::kNothing},  // whose grammar reads the queries
    {"server_version_num", "150000", Takes::kNothing},
    {"standard_conforming_strings", "on", Takes::kSynonyms, "true|1"},
    {"statement_timeout", "0", Takes::kAnything},
    {"synchronous_commit", "on", Takes::kIgnored},
    {"timezone", "UTC", Takes::kIgnored, "etc/utc|gmt|0|+00:00"},
    {"transaction_isolation", "repeatable read", Takes::kSynonyms, kWeakerIsolation},
    {"transaction_read_only", "off", Takes::kSwitch},
    {"transaction_timeout", "0", Takes::kIgnored},
    {"work_mem", "4MB", Takes::kIgnored},
    {"xmloption", "content", Takes::kSynonyms}};

// Clients are told these, and every change of them.
constexpr std::string_view kReported =
    "application_name client_encoding DateStyle default_transaction_read_only in_hot_standby "
    "integer_datetimes IntervalStyle server_encoding server_version standard_conforming_strings "
    "TimeZone";

const SettingInfo* FindSetting(std::string_view folded) {
  const auto* found = std::ranges::find(kSettings, folded, &SettingInfo::name);
  return found == std::end(kSettings) ? nullptr : found;
}

bool IsSynonym(const SettingInfo& info, std::string_view value) {
  const std::string lower = sql::FoldCase(value);
  return lower == sql::FoldCase(info.value) ||
         std::ranges::contains(WordsOf(info.synonyms, '|'), lower);
}

Status NoSuchSetting(std::string_view name) {
  return NotFound(fmt::format("unrecognized configuration parameter \"{}\"", name));
}

// "500", "1.5s", "1 min". A part of a millisecond counts as one, because 0 means no timeout.
std::optional<uint32_t> MillisOf(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string_view unit = Trim(text.substr(static_cast<size_t>(end - text.data())));
  const uint32_t factor = unit.empty() || unit == "ms" ? 1
                          : unit == "s"                ? 1000
                          : unit == "min"              ? 60'000
                          : unit == "h"                ? 3'600'000
                          : unit == "d"                ? 86'400'000
                                                       : 0;
  const double millis = std::ceil(number * factor);
  if (error != std::errc() || factor == 0 || !(millis >= 0 && millis <= UINT32_MAX))
    return std::nullopt;
  return static_cast<uint32_t>(millis);
}

std::string FirstOfPath(std::string_view path) {
  for (const std::string_view part : WordsOf(path, ',')) {
    std::string name = sql::FoldCase(Trim(part));
    std::erase(name, '"');
    if (!name.empty() && !IsAmong(name, "$user pg_catalog")) return name;
  }
  return "pg_catalog";
}

}  // namespace

Status Settings::Set(std::string_view name, std::string_view value) {
  if (name.size() + value.size() > kMostBytes) return LimitExceeded("the setting is too long");
  const std::string key = sql::FoldCase(name);
  const SettingInfo* info = FindSetting(key);
  // Names with a point belong to the application.
  if (info == nullptr)
    return !key.contains('.') ? NoSuchSetting(name) : Keep(key, std::string(value));
  const Status invalid(ErrorCode::kInvalidParameter,
                       fmt::format("invalid value for parameter \"{}\": \"{}\"", key, value));
  switch (info->takes) {
    case Takes::kNothing:
      return InvalidOperation(fmt::format("parameter \"{}\" cannot be changed", key));
    case Takes::kSynonyms:
      return IsSynonym(*info, value)
                 ? Status()
                 : NotImplemented(fmt::format("{} is always \"{}\" here", key, info->value));
    case Takes::kIgnored:
      return {};
    case Takes::kSwitch: {
      bool on = false;
      if (!ParseBool(value, &on)) return invalid;
      if (key.ends_with("transaction_read_only")) read_only_ = on;
      return Keep(key, on ? "on" : "off");
    }
    case Takes::kAnything:
      break;
  }
  if (key == "statement_timeout") {
    const std::optional<uint32_t> millis = MillisOf(value);
    if (!millis) return invalid;
    timeout_millis_ = *millis;
  }
  if (key == "search_path") ns_ = FirstOfPath(value);
  return Keep(key, std::string(value));
}

Status Settings::Keep(std::string name, std::string value) {
  std::erase_if(changed_, [&](const auto& entry) { return entry.first == name; });
  if (const SettingInfo* info = FindSetting(name); info != nullptr && info->value == value)
    return {};
  changed_.emplace_back(std::move(name), std::move(value));
  size_t bytes = 0;
  for (const auto& entry : changed_)
    bytes += sizeof entry + entry.first.size() + entry.second.size();
  return bytes <= kMostBytes ? Status() : LimitExceeded("the session has too many settings");
}

bool Settings::Ignores(std::string_view name, std::string_view value) {
  const SettingInfo* info = FindSetting(sql::FoldCase(name));
  return info != nullptr && info->takes == Takes::kIgnored && !IsSynonym(*info, value);
}

Result<std::string> Settings::Get(std::string_view name) const {
  const std::string key = sql::FoldCase(name.substr(0, kMostBytes));
  if (key == "transaction_read_only") return std::string(read_only_ ? "on" : "off");
  for (const auto& [changed, value] : changed_) {
    if (changed == key) return value;
  }
  const SettingInfo* info = FindSetting(key);
  if (info == nullptr) return NoSuchSetting(key);
  return std::string(info->value);
}

Settings::Entries Settings::All() const {
  Entries all;
  for (const SettingInfo& info : kSettings) all.emplace_back(info.name, *Get(info.name));
  return all;
}

void Settings::Report(const Settings* before, std::string* out) const {
  for (const std::string_view name : WordsOf(kReported)) {
    const std::string value = *Get(name);
    if (before == nullptr || *before->Get(name) != value)
      MessageWriter(out, 'S').Text(name).Text(value);
  }
}

Result<engine::Translator::Use> Settings::Translate(const Input& input,
                                                    sql::Statement* statement) const {
  return TranslateStatement(*this, input, statement);
}

}  // namespace kalamdb::postgres
