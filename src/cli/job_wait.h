// Statements that start background jobs, for a person or a script that needs their outcome.
#pragma once

#include <string_view>

#include "cli/context.h"

namespace kalamdb::cli {

// Waits for the jobs of this type that have not ended. False: this account may not see jobs.
Result<bool> AwaitOpenJobs(Context* context, std::string_view type);

// Runs and prints the statement, and then waits for the jobs that its message names. Fails if one
// of them does, or at Ctrl+C; the jobs then go on.
Status RunAndAwaitJobs(Context* context, std::string_view sql);

}  // namespace kalamdb::cli
