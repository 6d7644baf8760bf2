// Turns DuckDB's error messages into our errors.
#pragma once

#include <string_view>

#include "base/status.h"

namespace kalamdb::analytics {

// Begins the message of QueryMemoryExceeded. A callback hands it to DuckDB when it cannot allocate.
inline constexpr const char* kQueryMemoryExceeded = "Query memory limit exceeded";

[[gnu::cold]] Status QueryMemoryExceeded();

// Whether DuckDB's error says that memory was refused. Null counts as such: the C API drops the
// exception of an allocation that fails outside of the statement itself.
bool IsOutOfMemory(const char* text);

// Translates DuckDB's error for `sql` into the message and code that clients see. Sets `broken` if
// the database must not be used again.
Status TranslateError(const char* text, std::string_view sql, bool* broken);

}  // namespace kalamdb::analytics
