// A library for LD_PRELOAD that refuses chosen allocations of DuckDB. failing_allocations.py
// chooses them through the file that FAILING_ALLOCATOR_FILE names.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>

#include "libduckdb/unwinding.h"

namespace {

// RTLD_NEXT does not see a library that was opened with RTLD_LOCAL.
void* DuckDb() { return dlopen("libduckdb.so", RTLD_NOW | RTLD_NOLOAD); }

// As failing_allocations.py writes it. Allocations are numbered from 0.
struct Choice {
  std::atomic<int64_t> next;
  std::atomic<int64_t> first_refused;
  std::atomic<int64_t> last_refused;
};

// Like the server's own limit, this one refuses only where that is safe.
bool IsRefused() {
  static auto* const choice =
      static_cast<Choice*>(mmap(nullptr, sizeof(Choice), PROT_READ | PROT_WRITE, MAP_SHARED,
                                open(getenv("FAILING_ALLOCATOR_FILE"), O_RDWR | O_CLOEXEC), 0));
  static const kalamdb::analytics::Unwinding unwinding(DuckDb());
  const int64_t number = choice->next.fetch_add(1);
  return number >= choice->first_refused && number <= choice->last_refused && unwinding.IsSafe();
}

}  // namespace

// Allocator::DefaultAllocate and DefaultReallocate, into which jemalloc's functions are inlined.
#define KDB_ALLOCATE "_ZN6duckdb9Allocator15DefaultAllocateEPNS_20PrivateAllocatorDataEm"
#define KDB_REALLOCATE "_ZN6duckdb9Allocator17DefaultReallocateEPNS_20PrivateAllocatorDataEPhmm"

#pragma GCC visibility push(default)
void* Allocate(void* data, size_t bytes) asm(KDB_ALLOCATE);
void* Reallocate(void* data, void* p, size_t old_bytes, size_t bytes) asm(KDB_REALLOCATE);
#pragma GCC visibility pop

void* Allocate(void* data, size_t bytes) {
  static auto* const allocate =
      reinterpret_cast<decltype(&Allocate)>(dlsym(DuckDb(), KDB_ALLOCATE));
  return IsRefused() ? nullptr : allocate(data, bytes);
}

void* Reallocate(void* data, void* p, size_t old_bytes, size_t bytes) {
  static auto* const reallocate =
      reinterpret_cast<decltype(&Reallocate)>(dlsym(DuckDb(), KDB_REALLOCATE));
  return IsRefused() ? nullptr : reallocate(data, p, old_bytes, bytes);
}
