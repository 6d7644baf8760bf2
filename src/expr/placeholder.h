// The error for a placeholder without a value, which both engines report when they plan and run.
#pragma once

#include <cstddef>

#include "base/status.h"

namespace kalamdb::expr {

// `index` counts from 0. `given`: how many values the request has.
Status PlaceholderWithoutValue(size_t index, size_t given);

}  // namespace kalamdb::expr
