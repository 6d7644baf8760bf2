// Functions of DuckDB 1.5.6 that we replace, because a client can make them hang or crash
// (docs/decisions/070-duckdb-functions-are-replaced.md).
//
// The program exports functions of the same names (cmake/library-hooks.cmake), and the dynamic linker
// prefers them to the library's own.
#pragma once

namespace kalamdb::analytics {

// Finds the library's own functions, which the replacements call. `library`: the handle from
// dlopen. Call it once per process, before a database is opened. False: one is missing.
[[nodiscard]] bool FindReplacedFunctions(void* library);

}  // namespace kalamdb::analytics
