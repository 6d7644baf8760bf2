// The pages of a library that the loader has filled with addresses, and that never change again.
//
// They are anonymous memory, 0.9 MiB for DuckDB. Backed by a file, they can be given back like the
// library's code (docs/decisions/091-what-duckdb-keeps-at-rest.md).
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string>

namespace kalamdb::analytics {

class RelocatedPages {
 public:
  RelocatedPages() = default;
  // Copies them to a file without a name in `directory`, and maps that in their place, read-only.
  // Pages for which this fails stay as they are. `library`: a handle from dlopen with RTLD_NOW.
  RelocatedPages(void* library, const std::string& directory);

  // They come back from the file when they are read. Thread-safe.
  void Drop() const;

 private:
  // The RELRO segment and the jump slots; empty: still anonymous.
  std::array<std::span<std::byte>, 2> in_file_;
};

}  // namespace kalamdb::analytics
