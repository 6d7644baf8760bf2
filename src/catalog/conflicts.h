// The errors of work that loses against a change by another session. All ask for another attempt.
#pragma once

#include <fmt/format.h>

#include <string_view>

#include "base/status.h"
#include "catalog/table.h"

namespace kalamdb::catalog {

// The definition of a table is not the one that the work has begun with. The caller looks the table
// up again. `table`: its qualified name, if it is known.
inline Status TableChanged(std::string_view table = {}) {
  return {ErrorCode::kRetry,
          table.empty() ? "a table changed" : fmt::format("{}: the table changed", table)};
}

inline Status CheckNotStale(const TableInfo& table) {
  return table.IsStale() ? TableChanged(table.qualified()) : Status();
}

// `event` is a sentence in the past tense, such as "table t got an index".
inline Status HappenedSinceBegin(std::string_view event) {
  return {ErrorCode::kConflict, fmt::format("{} since the transaction began; retry", event)};
}

// `what` names a definition that the transaction changes or relies on.
inline Status ChangedByOthers(std::string_view what) {
  return {ErrorCode::kConflict, fmt::format("{} was changed by somebody else since; retry", what)};
}

}  // namespace kalamdb::catalog
