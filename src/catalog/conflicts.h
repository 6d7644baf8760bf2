// The errors of a transaction that loses against another session. Both ask the client to retry.
#pragma once

#include <fmt/format.h>

#include <string_view>

#include "base/status.h"

namespace kalamdb::catalog {

// `event` is a sentence in the past tense, such as "table t got an index".
inline Status HappenedSinceBegin(std::string_view event) {
  return {ErrorCode::kConflict, fmt::format("{} since the transaction began; retry", event)};
}

// `what` names a definition that the transaction changes or relies on.
inline Status ChangedByOthers(std::string_view what) {
  return {ErrorCode::kConflict, fmt::format("{} was changed by somebody else since; retry", what)};
}

}  // namespace kalamdb::catalog
