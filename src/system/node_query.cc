#include "system/node_query.h"

#include <algorithm>
#include <vector>

#include "base/ascii.h"
#include "base/sql_scanner.h"
#include "system/table_families.h"

namespace kalamdb::system {
namespace {

constexpr size_t kLongestNodeQuery = 2048;

bool DescribesNode(std::string_view name) {
  for (const std::span<const TableSpec> family :
       {ClusterTables(), MemoryTables(), ServerLogTables(), SettingsTables(), StatsTables()}) {
    if (std::ranges::contains(family, name, &TableSpec::name)) return true;
  }
  return false;
}

bool IsOneOfWords(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, word);
}

}  // namespace

bool IsNodeQuery(std::string_view request) {
  if (request.size() > kLongestNodeQuery) return false;
  std::vector<std::string> words;
  for (SqlScanner scanner(request); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    if (!token.is_blank_or_comment()) words.push_back(AsciiLower(token.In(request)));
  }
  if (!words.empty() && words.back() == ";") words.pop_back();
  if (words.empty() || words.front() != "select") return false;
  // Each of these can bring in another table, or another statement.
  const auto reads = [](std::string_view word) {
    return IsOneOfWords(word, {"select", "from", "table", ";"});
  };
  if (std::ranges::count_if(words, reads) != 2) return false;
  const std::span<const std::string> from(std::ranges::find(words, "from"), words.end());
  return from.size() >= 4 && from[1] == "system" && from[2] == "." && DescribesNode(from[3]) &&
         (from.size() == 4 ||
          IsOneOfWords(from[4], {"where", "group", "having", "order", "limit", "offset", "fetch"}));
}

}  // namespace kalamdb::system
