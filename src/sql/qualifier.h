// Which table the names before a column or a star mean.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace kalamdb::sql {

// A table or view as FROM names it.
struct QualifiedRelation {
  std::string_view ns, table;
  std::string_view alias;  // empty: none

  // An alias hides the other names. Without one, the qualifier is table, ns.table or
  // kalam.ns.table. An empty qualifier fits every relation.
  [[nodiscard]] bool IsNamedBy(std::span<const std::string> qualifier) const {
    const size_t n = qualifier.size();
    if (n == 0) return true;
    if (!alias.empty()) return n == 1 && qualifier[0] == alias;
    return n <= 3 && qualifier[n - 1] == table && (n < 2 || qualifier[n - 2] == ns) &&
           (n < 3 || qualifier[0] == "kalam");
  }
};

}  // namespace kalamdb::sql
