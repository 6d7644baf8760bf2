// A hard limit on DuckDB's memory.
//
// DuckDB's own limit counts the blocks of its buffers, not the texts and lists in its vectors. Its
// allocator (jemalloc) takes both from the system in extents, and calls our hooks for each. Beyond
// the limit the hooks refuse, and the statement fails with DuckDB's out-of-memory error. They do not
// refuse where an exception would end the process (unwinding.h).
#pragma once

#include <atomic>
#include <cstddef>

#include "libduckdb/unwinding.h"

namespace kalamdb::analytics {

class DuckDbMemory {
 public:
  // Call it before the library is loaded. `threads`: how many work on one query.
  static void Configure(int threads);
  // `library`: the handle from dlopen. Call it once per process, before DuckDB allocates much. The
  // result is never destroyed, as the library is never closed. Null if the allocator takes no
  // hooks.
  static DuckDbMemory* Install(void* library);

  // Holds for all databases of the process.
  void SetLimit(size_t bytes) { limit_.store(bytes, std::memory_order_relaxed); }
  [[nodiscard]] size_t limit() const { return limit_.load(std::memory_order_relaxed); }
  // Bytes that the allocator holds, free ones that it keeps for a while included.
  [[nodiscard]] size_t held() const { return held_.load(std::memory_order_relaxed); }
  // Whether an allocation was refused since the last call.
  [[nodiscard]] bool TakeRefusal() { return refused_.exchange(false, std::memory_order_relaxed); }
  // Returns the allocator's free memory to the system. Thread-safe.
  void ReturnFree() const;

 private:
  friend struct ExtentHooks;
  explicit DuckDbMemory(void* library) : unwinding_(library) {}

  // Counts `bytes` more; false, and nothing counted, when they are too many.
  bool Take(size_t bytes);
  void Return(size_t bytes);

  using Control = int (*)(const char*, void*, size_t*, void*, size_t);  // mallctl
  const Unwinding unwinding_;
  Control control_ = nullptr;
  const void* hooks_ = nullptr;  // the allocator calls them for as long as the process lives
  std::atomic<size_t> limit_{SIZE_MAX};
  std::atomic<size_t> held_{0};
  std::atomic<bool> refused_{false};
};

}  // namespace kalamdb::analytics
