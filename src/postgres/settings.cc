#include "postgres/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "postgres/messages.h"
#include "sql/lexer.h"

namespace kalamdb::postgres {

namespace {

const SettingInfo* Find(std::string_view name) {
  const std::vector<SettingInfo>& all = Settings::All();
  const auto found = std::ranges::find(all, name, &SettingInfo::name);
  return found == all.end() ? nullptr : &*found;
}

// Whether answers are as they are with that value.
bool Fits(std::string_view name, std::string_view value) {
  std::string lower = sql::FoldCase(value);
  std::erase(lower, '\'');  // some clients quote what is a text already
  const auto is_one_of = [&](std::initializer_list<std::string_view> values) {
    return std::find(values.begin(), values.end(), lower) != values.end();
  };
  if (name == "client_encoding") {
    return is_one_of({"utf8", "utf-8", "unicode", "sql_ascii", "auto"});
  }
  if (name == "datestyle") return lower.starts_with("iso");
  if (name == "standard_conforming_strings") return is_one_of({"on", "true", "1", "yes"});
  if (name == "bytea_output") return lower == "hex";
  if (name == "intervalstyle") return lower == "postgres";
  if (name == "transaction_isolation" || name == "default_transaction_isolation") {
    return is_one_of({"repeatable read", "read committed", "read uncommitted"});
  }
  return true;
}

// That never change.
bool IsFixed(std::string_view name) {
  return name.starts_with("server_") || name == "integer_datetimes" || name == "is_superuser" ||
         name == "max_identifier_length" || name == "in_hot_standby";
}

}  // namespace

const std::vector<SettingInfo>& Settings::All() {
  static const std::vector<SettingInfo> kAll = {
      {"application_name", "", "What the client calls itself.", "application_name"},
      {"bytea_output", "hex", "How BYTES are written."},
      {"check_function_bodies", "on", "Without effect."},
      {"client_encoding", "UTF8", "Of all texts.", "client_encoding"},
      {"client_min_messages", "notice", "Without effect."},
      {"datestyle", "ISO, MDY", "How dates are written.", "DateStyle"},
      {"default_table_access_method", "heap", "Without effect."},
      {"default_tablespace", "", "Without effect."},
      {"default_toast_compression", "lz4", "Without effect."},
      {"default_transaction_isolation", "repeatable read", "There is no other."},
      {"default_transaction_read_only", "off", "Without effect.", "default_transaction_read_only"},
      {"extra_float_digits", "1", "Numbers are always written so that they are read as they were."},
      {"idle_in_transaction_session_timeout", "0", "See transaction_timeout_secs of the server."},
      {"in_hot_standby", "off", "Whether this server only reads.", "in_hot_standby"},
      {"integer_datetimes", "on", "Times are counted in microseconds.", "integer_datetimes"},
      {"intervalstyle", "postgres", "How intervals are written.", "IntervalStyle"},
      {"is_superuser", "off", "Roles are in system.users.", "is_superuser"},
      {"jit", "off", "Without effect."},
      {"lc_collate", "C", "Texts are in the order of their bytes."},
      {"lc_ctype", "C.UTF-8", "Of upper and lower case."},
      {"lc_messages", "C", "Without effect."},
      {"lc_monetary", "C", "Without effect."},
      {"lock_timeout", "0", "Nobody waits for locks."},
      {"max_identifier_length", "63", "Of names, in bytes."},
      {"max_index_keys", "32", "Columns of an index."},
      {"row_security", "on", "Policies always hold."},
      {"search_path", "\"$user\", public",
       "The first namespace that there is has unqualified names."},
      {"server_encoding", "UTF8", "Of all texts.", "server_encoding"},
      {"server_version", kServerVersion, "The PostgreSQL whose dialect this is.", "server_version"},
      {"server_version_num", "150000", "The same as a number."},
      {"session_authorization", "default", "Without effect."},
      {"standard_conforming_strings", "on", "A backslash is one in plain strings.",
       "standard_conforming_strings"},
      {"statement_timeout", "0", "See execution.handler_timeout_seconds of the server."},
      {"synchronous_commit", "on", "What is answered is on the disk."},
      {"timezone", "UTC", "Instants are written in UTC.", "TimeZone"},
      {"transaction_isolation", "repeatable read", "There is no other."},
      {"transaction_read_only", "off", "Without effect."},
      {"wal_level", "replica", "Without effect."},
      {"xmloption", "content", "Without effect."}};
  return kAll;
}

Status Settings::Set(std::string_view name, std::string_view value) {
  std::string key = sql::FoldCase(name);
  const SettingInfo* info = Find(key);
  // Names with a point belong to the application.
  if (info == nullptr && key.find('.') == std::string::npos) {
    return NotFound(fmt::format("unrecognized configuration parameter \"{}\"", name));
  }
  if (IsFixed(key)) {
    return {ErrorCode::kInvalidParameter, fmt::format("parameter \"{}\" cannot be changed", key)};
  }
  if (!Fits(key, value)) {
    return {ErrorCode::kInvalidParameter,
            fmt::format("invalid value for parameter \"{}\": \"{}\"", key, value)};
  }
  const auto found = std::ranges::find(changed_, key, &std::pair<std::string, std::string>::first);
  if (found != changed_.end()) {
    found->second = value;
    return {};
  }
  constexpr size_t kMost = 64, kLongest = 4096;
  if (changed_.size() >= kMost || key.size() + value.size() > kLongest) {
    return LimitExceeded("too many settings in one session, or too long ones");
  }
  if (info == nullptr || info->value != value) changed_.emplace_back(std::move(key), value);
  return {};
}

Status Settings::Reset(std::string_view name) {
  const std::string key = sql::FoldCase(name);
  std::erase_if(changed_, [&](const auto& setting) { return setting.first == key; });
  return Find(key) != nullptr || key.find('.') != std::string::npos
             ? Status()
             : NotFound(fmt::format("unrecognized configuration parameter \"{}\"", name));
}

Result<std::string> Settings::Get(std::string_view name) const {
  const std::string key = sql::FoldCase(name);
  for (const auto& [changed, value] : changed_) {
    if (changed == key) return value;
  }
  const SettingInfo* info = Find(key);
  if (info == nullptr) {
    return NotFound(fmt::format("unrecognized configuration parameter \"{}\"", name));
  }
  return std::string(info->value);
}

void Settings::Report(std::string* out, std::string_view name) const {
  const SettingInfo* info = Find(sql::FoldCase(name));
  if (info == nullptr || info->reported_as.empty()) return;
  MessageWriter(out, 'S').Text(info->reported_as).Text(*Get(info->name));
}

void Settings::Report(std::string* out) const {
  for (const SettingInfo& info : All()) Report(out, info.name);
}

}  // namespace kalamdb::postgres
