// A number that names an output of a query, as in ORDER BY 2. Both engines read it here.
#pragma once

#include <fmt/format.h>

#include <string_view>

#include "base/status.h"
#include "sql/ast.h"

namespace kalamdb::sql {

// The position, from 1, that the whole number `e` names among so many outputs. `clause` is for the
// error.
inline Result<size_t> Ordinal(const Expr& e, size_t outputs, std::string_view clause) {
  const int64_t n = e.value.datum().i;
  if (n < 1 || static_cast<uint64_t>(n) > outputs) {
    return InvalidSql(fmt::format("{} position {} is not in select list", clause, n),
                      Reason::kPositionNotInSelectList)
        .At(e.location);
  }
  return static_cast<size_t>(n);
}

}  // namespace kalamdb::sql
