// `kalam mcp`: serves the Model Context Protocol to assistants (docs/agents.md).
#pragma once

#include "base/status.h"
#include "cli/context.h"

namespace kalamdb::cli {

// Returns when standard input ends or, with --http, at SIGINT or SIGTERM.
Status RunMcp(Context* context);

}  // namespace kalamdb::cli
