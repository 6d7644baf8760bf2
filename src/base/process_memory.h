// The process's own memory: what it is, and giving it back.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kalamdb {

struct ProcessMemory {
  uint64_t rss_bytes = 0;        // resident, pages of files included
  uint64_t anonymous_bytes = 0;  // resident pages of no file, plus what of them is in swap
  uint64_t virtual_bytes = 0;
  uint64_t file_bytes = 0;      // resident pages of files
  uint64_t peak_rss_bytes = 0;  // since the start
};
ProcessMemory ReadProcessMemory();

// Where the anonymous memory is.
struct MemoryMap {
  uint64_t program = 0;  // data of the program and its libraries
  uint64_t stacks = 0;
  uint64_t heap = 0;
  uint64_t mapped = 0;  // what was asked of the system in one piece
};
// Walks all mappings: some milliseconds.
MemoryMap ReadMemoryMap();

// What the allocator has given out and keeps.
struct HeapUse {
  uint64_t allocated = 0;  // of the heap
  uint64_t mapped = 0;     // large pieces beside it
  uint64_t free = 0;       // addresses of the heap that nobody has; few of them need be resident
  // Of heap and large pieces together.
  uint64_t active = 0;  // pages that hold objects; malloc tells only the bytes of its objects
  uint64_t resident = 0;
  uint64_t retained = 0;  // free addresses without pages
};
HeapUse ReadHeapUse(const MemoryMap& map);
// anonymous_bytes without what is in swap: a few microseconds, so it suits frequent checks. 0 when
// the system does not tell.
uint64_t ReadAnonymousBytes();

// For a program's operator new. Once it is open, small objects come from the one SmallHeap of the
// process, and all others from malloc. Null: there is no memory.
void OpenSmallHeap();
void* AllocateObject(size_t bytes);
void FreeObject(void* p);
// Says whether the objects that this thread allocates from now on will probably live long.
void ExpectLastingObjects(bool lasting);
// Returns 0 if `p` does not belong to the small heap.
size_t SmallObjectBytes(const void* p);

// Returns the free pages of the heap to the kernel. This can take some milliseconds.
void ReturnFreeHeap();

// While this object lives, it fills the small gaps of malloc's heap, so that new allocations lie
// side by side. Use it around code that never frees what it allocates: in a gap, each allocation
// would keep a page resident for ever.
class DenseAllocation {
 public:
  DenseAllocation();
  ~DenseAllocation();
  DenseAllocation(const DenseAllocation&) = delete;
  DenseAllocation& operator=(const DenseAllocation&) = delete;

 private:
  struct Filler {
    Filler* previous;
  };
  Filler* last_ = nullptr;
};

// Gives back what the allocator keeps of freed pieces for the calling thread, and the pages of its
// stack that it does not need now: for threads that become idle, before the heap is given back.
// Starts a thread for a moment.
void ReleaseThreadMemory();

// Gives the free heap back, and unmaps the resident pages of program code: they stay in the page
// cache and come back by a minor fault. Pages that hold relocations or data are left alone.
void ReleaseIdleMemory();

// Unmaps the code pages of the program or library that holds the address `inside`; null: of all.
void DropCodePages(const void* inside);

// Raises the soft limit of open files to the hard limit. Returns the limit in effect.
uint64_t RaiseOpenFileLimit();

}  // namespace kalamdb
