#include "sql/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/characters.h"
#include "sql/lexer.h"

namespace kalamdb::sql {

namespace {

using std::string_view_literals::operator""sv;

constexpr std::array kReservedNamespaces = {"system"sv,
                                            "sys"sv,
                                            "root"sv,
                                            "kalamdb"sv,
                                            "kalam"sv,
                                            "main"sv,
                                            "default"sv,
                                            "sql"sv,
                                            "admin"sv,
                                            "internal"sv,
                                            "information_schema"sv,
                                            "pg_catalog"sv,
                                            "datafusion"sv};
constexpr std::array kSystemNamespaces = {"system"sv, "information_schema"sv, "pg_catalog"sv,
                                          "datafusion"sv};
constexpr std::array kReservedColumns = {
    "_seq"sv,     "_deleted"sv, "_id"sv,        "_row_id"sv,  "_rowid"sv, "_key"sv,
    "_updated"sv, "_created"sv, "_timestamp"sv, "_version"sv, "_hash"sv,  "_commit_seq"sv};
// Sorted.
constexpr std::array kReservedWords = {
    "alter"sv,     "analyze"sv,   "anti"sv,        "cluster"sv,    "create"sv,    "cross"sv,
    "database"sv,  "delete"sv,    "distribute"sv,  "drop"sv,       "end"sv,       "except"sv,
    "exists"sv,    "explain"sv,   "fetch"sv,       "for"sv,        "from"sv,      "full"sv,
    "global"sv,    "group"sv,     "having"sv,      "index"sv,      "inner"sv,     "insert"sv,
    "intersect"sv, "interval"sv,  "into"sv,        "join"sv,       "lateral"sv,   "left"sv,
    "limit"sv,     "minus"sv,     "natural"sv,     "offset"sv,     "on"sv,        "order"sv,
    "outer"sv,     "partition"sv, "pivot"sv,       "qualify"sv,    "returning"sv, "right"sv,
    "schema"sv,    "select"sv,    "semi"sv,        "set"sv,        "sort"sv,      "struct"sv,
    "table"sv,     "tables"sv,    "tablesample"sv, "tablespace"sv, "top"sv,       "trim"sv,
    "union"sv,     "unpivot"sv,   "update"sv,      "using"sv,      "values"sv,    "view"sv,
    "where"sv,     "window"sv,    "with"sv};

// The rules that namespaces, tables and columns share.
std::string CommonReason(std::string_view name, Dialect dialect, bool leading_underscore = false) {
  if (name.empty()) return "Name cannot be empty";
  const size_t characters = CountCharacters(name);
  if (characters > kMaxNameLength) {
    return fmt::format("Name is too long ({} characters, max {})", characters, kMaxNameLength);
  }
  if (name.contains(' ')) return "Name cannot contain spaces";
  if (name[0] == '_' && !leading_underscore) {
    return "Name cannot start with underscore (reserved for system columns)";
  }
  if (name[0] >= '0' && name[0] <= '9') return "Name cannot start with a number";
  for (char c : name) {
    const bool fine =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    if (!fine) {
      return fmt::format(
          "Name '{}' contains invalid characters (only alphanumeric and underscore allowed)", name);
    }
  }
  if (dialect == Dialect::kKalam && IsReservedWord(name)) {
    return fmt::format("Name '{}' is a reserved SQL keyword and cannot be used", name);
  }
  return {};
}

}  // namespace

std::string BadNamespaceNameReason(std::string_view name) {
  if (std::ranges::contains(kReservedNamespaces, FoldCase(name))) {
    return fmt::format("Namespace '{}' is reserved and cannot be used", name);
  }
  return CommonReason(name, Dialect::kKalam);
}

std::string BadTableNameReason(std::string_view name, Dialect dialect) {
  return CommonReason(name, dialect, dialect == Dialect::kPostgres);
}

std::string BadColumnNameReason(std::string_view name, Dialect dialect) {
  std::string reason = IsReservedColumn(name)
                           ? fmt::format("Column name '{}' is reserved and cannot be used", name)
                           : CommonReason(name, dialect);
  if (reason.empty()) return reason;
  return fmt::format("Invalid column name '{}': {}", name, reason);
}

bool IsSystemNamespace(std::string_view name) {
  return std::ranges::contains(kSystemNamespaces, FoldCase(name));
}

bool IsReservedColumn(std::string_view name) {
  return std::ranges::contains(kReservedColumns, FoldCase(name));
}

bool IsReservedWord(std::string_view word) {
  return std::binary_search(kReservedWords.begin(), kReservedWords.end(), FoldCase(word));
}

bool IsStorageId(std::string_view id) {
  return !id.empty() && id.size() <= 128 &&
         id.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-") ==
             std::string_view::npos;
}

Status CheckLocalDirectory(std::string_view title, std::string_view directory) {
  if (!directory.starts_with('~') && !directory.contains("://")) return {};
  return InvalidSql(fmt::format(
      "{} path must be a directory on the server's machine: a URL or '~' is not understood",
      title));
}

}  // namespace kalamdb::sql
