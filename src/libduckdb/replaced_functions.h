// Functions of DuckDB 2.0.1 that we replace, most because a client can make them hang or crash
// (docs/decisions/070-duckdb-functions-are-replaced.md).
//
// The program exports functions of the same names (cmake/library-hooks.cmake), and the dynamic linker
// prefers them to the library's own.
#pragma once

#include <dlfcn.h>

#include <cstdint>

// Declares a member function of DuckDB by its mangled name, with the object as first parameter.
#define KDB_REPLACES(name) asm(name) __attribute__((visibility("default")))

namespace kalamdb::analytics {

// False: the library has no function of that name.
template <typename Function>
bool FindFunction(void* library, Function** function, const char* name) {
  *function = reinterpret_cast<Function*>(dlsym(library, name));
  return *function != nullptr;
}

// Finds the library's own functions, which the replacements call. `library`: the handle from
// dlopen. Call it once per process, before a database is opened. False: one is missing.
[[nodiscard]] bool FindReplacedFunctions(void* library);

// For how many rows DuckDB is calling a scalar function of ours on this thread. If all arguments are
// the same for these rows, the function sees only one of them.
[[nodiscard]] uint64_t RowsOfCall();

}  // namespace kalamdb::analytics
