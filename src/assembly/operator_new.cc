// The server's operator new and delete (base/process_memory.h). Builds with sanitizers leave this
// file out, so that they see every object.
#include <new>

#include "base/heap_profile.h"
#include "base/process_memory.h"

namespace {

// Before the static objects of libraries are made. A heap profile sees only what malloc gives out.
[[gnu::constructor(101)]] void ChooseHeap() {
  if (!kalamdb::HasHeapProfiles()) kalamdb::OpenSmallHeap();
}

}  // namespace

// The forms for arrays and those that do not throw call these.
void* operator new(size_t bytes) {
  if (void* const p = kalamdb::AllocateObject(bytes)) return p;
  throw std::bad_alloc();
}
void operator delete(void* p) noexcept { kalamdb::FreeObject(p); }
void operator delete(void* p, size_t) noexcept { kalamdb::FreeObject(p); }

// RocksDB asks this of what it got from new.
extern "C" size_t __real_malloc_usable_size(void* p);
extern "C" size_t __wrap_malloc_usable_size(void* p) {
  const size_t bytes = kalamdb::SmallObjectBytes(p);
  return bytes != 0 ? bytes : __real_malloc_usable_size(p);
}
