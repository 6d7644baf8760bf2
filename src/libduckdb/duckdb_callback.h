// Our callbacks report errors to DuckDB as values: an exception must not unwind through its frames.
#pragma once

#include <exception>
#include <new>

#include "base/status.h"
#include "libduckdb/duckdb_errors.h"

namespace kalamdb::analytics {

// For data that DuckDB keeps for us and gives back to be destroyed.
template <typename T>
void DeleteOwned(void* p) {
  delete static_cast<T*>(p);
}

// Runs `body`, which returns a Status; `tell(const char*)` hands a failure to DuckDB.
template <typename Body, typename Tell>
void AnswerDuckDb(const Body& body, const Tell& tell) noexcept {
  const auto quietly = [&](const char* text) {
    try {
      tell(text);
    } catch (...) {
      // No memory even for the message. DuckDB will run out of memory at its next step.
    }
  };
  try {
    const Status status = body();
    if (!status.ok()) quietly(std::string(status.message()).c_str());
  } catch (const std::bad_alloc&) {
    quietly(kQueryMemoryExceeded);
  } catch (const std::exception& e) {
    quietly(e.what());
  } catch (...) {
    quietly("unknown exception");
  }
}

}  // namespace kalamdb::analytics
