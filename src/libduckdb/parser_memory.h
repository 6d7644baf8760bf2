// What DuckDB's parser keeps beyond a database (docs/decisions/091-what-duckdb-keeps-at-rest.md).
#pragma once

namespace kalamdb::analytics {

// Builds the tables that the parser keeps for ever, side by side. `library`: the handle from dlopen.
// Call it once per process, before a database is opened. False: a function is missing.
[[nodiscard]] bool PrepareParser(void* library);

// Frees the grammar once no database uses it. The next database compiles it again. Thread-safe.
void ReleaseGrammar();

}  // namespace kalamdb::analytics
