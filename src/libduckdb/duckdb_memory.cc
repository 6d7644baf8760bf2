// jemalloc's extent hooks; see "arena.<i>.extent_hooks" in jemalloc(3).
#include "libduckdb/duckdb_memory.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <sys/mman.h>

#include <algorithm>
#include <string>

// DuckDB's jemalloc reads its last options from this variable while it is loaded. The program
// exports it (cmake/library-hooks.cmake).
extern "C" {
[[gnu::visibility("default")]] const char* duckdb_je_malloc_conf_2_conf_harder = nullptr;
}

namespace kalamdb::analytics {

// The table that jemalloc calls, in its layout, and what belongs to ours behind it. `true` means
// failure, but for alloc.
struct ExtentHooks {
  void* (*alloc)(ExtentHooks*, void*, size_t, size_t, bool*, bool*, unsigned);
  bool (*dalloc)(ExtentHooks*, void*, size_t, bool, unsigned);
  void (*destroy)(ExtentHooks*, void*, size_t, bool, unsigned);
  bool (*commit)(ExtentHooks*, void*, size_t, size_t, size_t, unsigned);
  bool (*decommit)(ExtentHooks*, void*, size_t, size_t, size_t, unsigned);
  bool (*purge_lazy)(ExtentHooks*, void*, size_t, size_t, size_t, unsigned);
  bool (*purge_forced)(ExtentHooks*, void*, size_t, size_t, size_t, unsigned);
  bool (*split)(ExtentHooks*, void*, size_t, size_t, size_t, bool, unsigned);
  bool (*merge)(ExtentHooks*, void*, size_t, void*, size_t, bool, unsigned);

  static void* Alloc(ExtentHooks* hooks, void* address, size_t size, size_t alignment, bool* zero,
                     bool* commit, unsigned arena);
  static bool Commit(ExtentHooks* hooks, void* address, size_t size, size_t offset, size_t length,
                     unsigned arena);
  static bool Decommit(ExtentHooks* hooks, void* address, size_t size, size_t offset, size_t length,
                       unsigned arena);
  // Allows every merge, as jemalloc's own hook does on Linux. But that one first sets up the calling
  // thread. On a thread that has only freed so far, this allocates under a lock that it holds already.
  static bool Merge(ExtentHooks*, void*, size_t, void*, size_t, bool, unsigned) { return false; }
};

namespace {

// What each thread may take beyond the limit, once. Its first allocation is its cache for small
// allocations, about 30 KiB. If that fails, jemalloc 5.3 crashes on the next allocation.
constexpr size_t kThreadReserve = 256 << 10;
// MALLCTL_ARENAS_ALL.
constexpr const char* kPurgeAll = "arena.4096.purge";

struct BoundedHooks {
  ExtentHooks table;  // first: jemalloc knows its address
  decltype(ExtentHooks::alloc) system_alloc;
  DuckDbMemory* memory;
};

BoundedHooks* Bounded(ExtentHooks* hooks) { return reinterpret_cast<BoundedHooks*>(hooks); }

bool TakeFromReserve(size_t bytes) {
  thread_local constinit size_t reserve = kThreadReserve;
  if (bytes > reserve) return false;
  reserve -= bytes;
  return true;
}

}  // namespace

bool DuckDbMemory::Take(size_t bytes) {
  const size_t limit = limit_.load(std::memory_order_relaxed);
  size_t held = held_.load(std::memory_order_relaxed);
  bool exempt = false;
  do {
    const bool fits = bytes <= limit && held <= limit - bytes;
    if (!fits && !exempt && !(exempt = TakeFromReserve(bytes) || !unwinding_.IsSafe())) {
      refused_.store(true, std::memory_order_relaxed);
      return false;
    }
  } while (!held_.compare_exchange_weak(held, held + bytes, std::memory_order_relaxed));
  return true;
}

// Memory that was allocated before the hooks were installed is returned without having been
// counted.
void DuckDbMemory::Return(size_t bytes) {
  size_t held = held_.load(std::memory_order_relaxed);
  while (
      !held_.compare_exchange_weak(held, held - std::min(bytes, held), std::memory_order_relaxed)) {
  }
}

// Addresses are free until they are committed. jemalloc never gives them back, and relies on it
// when it joins neighbours.
void* ExtentHooks::Alloc(ExtentHooks* hooks, void* address, size_t size, size_t alignment,
                         bool* zero, bool* commit, unsigned arena) {
  BoundedHooks* bounded = Bounded(hooks);
  const bool committed = *commit;
  if (committed && !bounded->memory->Take(size)) return nullptr;
  void* extent = bounded->system_alloc(hooks, address, size, alignment, zero, commit, arena);
  if (extent == nullptr && committed) bounded->memory->Return(size);
  *commit = committed;
  return extent;
}

bool ExtentHooks::Commit(ExtentHooks* hooks, void*, size_t, size_t, size_t length, unsigned) {
  return !Bounded(hooks)->memory->Take(length);
}

bool ExtentHooks::Decommit(ExtentHooks* hooks, void* address, size_t, size_t offset, size_t length,
                           unsigned) {
  if (madvise(static_cast<char*>(address) + offset, length, MADV_DONTNEED) != 0) return true;
  Bounded(hooks)->memory->Return(length);
  return false;
}

// Each arena keeps some 100 KiB for ever. DuckDB would make one for each core, and one for huge
// pieces.
void DuckDbMemory::Configure(int threads) {
  constexpr int kThreadsOfOneArena = 4;
  duckdb_je_malloc_conf_2_conf_harder =
      threads <= kThreadsOfOneArena ? "oversize_threshold:0,narenas:1" : "oversize_threshold:0";
}

DuckDbMemory* DuckDbMemory::Install(void* library) {
  const auto control = reinterpret_cast<Control>(dlsym(library, "duckdb_je_mallctl"));
  if (control == nullptr) return nullptr;
  unsigned arenas = 0;
  size_t size = sizeof(arenas);
  if (control("arenas.narenas", &arenas, &size, nullptr, 0) != 0) return nullptr;
  auto* memory = new DuckDbMemory(library);
  memory->control_ = control;
  BoundedHooks* bounded = nullptr;
  for (unsigned i = 0; i < arenas; ++i) {
    const std::string name = fmt::format("arena.{}.extent_hooks", i);
    ExtentHooks* system = nullptr;
    size = sizeof(system);
    if (control(name.c_str(), &system, &size, nullptr, 0) != 0) continue;
    if (bounded == nullptr) {
      bounded = new BoundedHooks{*system, system->alloc, memory};
      memory->hooks_ = bounded;
      bounded->table.alloc = ExtentHooks::Alloc;
      bounded->table.commit = ExtentHooks::Commit;
      bounded->table.decommit = ExtentHooks::Decommit;
      bounded->table.merge = ExtentHooks::Merge;
    }
    ExtentHooks* ours = &bounded->table;
    control(name.c_str(), nullptr, nullptr, &ours, sizeof(ours));
  }
  memory->ReturnFree();
  return memory;
}

void DuckDbMemory::ReturnFree() const {
  control_("thread.tcache.flush", nullptr, nullptr, nullptr, 0);
  control_(kPurgeAll, nullptr, nullptr, nullptr, 0);
}

}  // namespace kalamdb::analytics
