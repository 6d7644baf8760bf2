// Backslash commands.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cli/context.h"

namespace kalamdb::cli {

enum class AfterCommand { kContinue, kQuit };

// The command that `text` is as a whole: what begins with a backslash, and `exit`, `quit` and
// `help` with or without a semicolon. Empty for everything else.
std::string_view MetaCommandIn(std::string_view text);
// Whether more than comments and semicolons follow the name of a command.
bool HasArguments(std::string_view command);
// Whether the last line of several is `\q` or `\quit`, outside quotes and comments.
bool EndsWithQuit(std::string_view text);

// Runs one line that begins with a backslash.
Result<AfterCommand> RunMetaCommand(Context* context, std::string_view line);

// All names of commands, with their backslash.
std::vector<std::string> ShellCommands();

}  // namespace kalamdb::cli
