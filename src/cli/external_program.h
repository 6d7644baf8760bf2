// Runs the user's editor or pager, which takes over the terminal for a while.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::cli {

// Opens `text` in VISUAL, EDITOR or vi, and returns it as it was saved.
Result<std::string> OpenInEditor(std::string_view text);

// Shows `text` in PAGER, or in less where PAGER is not set. False when there is no such program,
// or when PAGER is empty: nothing has been shown then.
bool ShowInPager(std::string_view text);

}  // namespace kalamdb::cli
