// --consume and \consume: the messages of a topic on standard output.
#pragma once

#include <string_view>

#include "base/status.h"
#include "cli/context.h"

namespace kalamdb::cli {

// TOPIC [--group G] [--partition N] [--from earliest|latest|N] [--limit N] [--timeout S]
Result<ConsumeOptions> ParseConsume(std::string_view arguments);

// Polls until the limit, the timeout, Ctrl+C or three errors in a row. With a group, what was
// printed is acknowledged after about a second, and at the end.
Status RunConsume(Context* context, const ConsumeOptions& options);

}  // namespace kalamdb::cli
