#include "base/process_memory.h"

#include <fcntl.h>
#include <link.h>
#include <malloc.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <span>
#include <string_view>
#include <utility>

#include "base/heap_profile.h"
#include "base/small_heap.h"

namespace kalamdb {

namespace {

// The heap belongs to the process, as that of malloc does.
constinit SmallHeap small_heap;
constinit pthread_key_t thread_end{};
constinit bool small_heap_open = false;

struct ThreadHeap {
  enum class State : uint8_t { kNew, kRunning, kEnding };
  State state = State::kNew;
  bool lasting = false;
  SmallHeap::Cache cache;
};
constinit thread_local ThreadHeap thread_heap;

// Whether the thread may keep objects in its cache: the cache must be flushed when the thread ends.
bool MayCache() {
  if (thread_heap.state == ThreadHeap::State::kRunning) [[likely]]
    return true;
  if (thread_heap.state == ThreadHeap::State::kEnding || !small_heap_open) return false;
  if (pthread_setspecific(thread_end, &thread_heap) != 0) return false;
  thread_heap.state = ThreadHeap::State::kRunning;
  return true;
}

void EndThreadHeap(void*) {
  thread_heap.state = ThreadHeap::State::kEnding;
  small_heap.Flush(&thread_heap.cache);
}

// The read-only segments of the loaded objects. A segment without PF_W is backed by its file alone:
// RELRO data lies in a writable segment (only its protection changes later), so relocations are
// never lost.
class CodeSegments {
 public:
  // `inside`: an address of the only object that counts; null: all count.
  explicit CodeSegments(const void* inside) : inside_(reinterpret_cast<uintptr_t>(inside)) {}

  void Add(const dl_phdr_info& object) {
    const std::span segments(object.dlpi_phdr, object.dlpi_phnum);
    const auto has_address = [&](const ElfW(Phdr) & segment) {
      const uintptr_t begin = object.dlpi_addr + segment.p_vaddr;
      return segment.p_type == PT_LOAD && inside_ >= begin && inside_ < begin + segment.p_memsz;
    };
    if (inside_ != 0 && std::ranges::none_of(segments, has_address)) return;
    const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
    for (const ElfW(Phdr) & segment : segments) {
      if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
      if (count_ == ranges_.size()) DropPages();
      const uintptr_t begin = object.dlpi_addr + segment.p_vaddr;
      ranges_[count_++] = {begin & ~(page - 1), (begin + segment.p_memsz + page - 1) & ~(page - 1)};
    }
  }

  void DropPages() {
    for (const auto& [begin, end] : std::span(ranges_).first(std::exchange(count_, 0))) {
      madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED);
    }
  }

 private:
  const uintptr_t inside_;
  std::array<std::pair<uintptr_t, uintptr_t>, 128> ranges_;
  size_t count_ = 0;
};

// The lowest address of this thread's stack; null: it is not known. Allocates.
void* StackLimit() {
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return nullptr;
  void* lowest = nullptr;
  size_t size = 0;
  pthread_attr_getstack(&attributes, &lowest, &size);
  pthread_attr_destroy(&attributes);
  // Without a limit, what is called the first thread's stack reaches down to the heap.
  constexpr size_t kLargestStack = 64 << 20;
  return size > kLargestStack ? nullptr : lowest;
}

[[gnu::noinline]] void ReleaseUnusedStack(void* lowest) {
  // The call below needs a little of it.
  const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  const uintptr_t begin = (reinterpret_cast<uintptr_t>(lowest) + page - 1) & ~(page - 1);
  const uintptr_t end =
      (reinterpret_cast<uintptr_t>(__builtin_frame_address(0)) - page) & ~(page - 1);
  // The first thread's stack is mapped only as far as it has grown; the kernel passes over the
  // rest.
  if (begin < end) madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED);
}

// glibc keeps up to 7 freed pieces of each of 64 sizes for a thread, and takes them back into the
// heap from a thread that ends. It also keeps 40 MiB of the stacks of threads that have ended, with
// their upper pages resident: a larger stack pushes all of them out.
[[gnu::noinline]] void EmptyCachesOfGlibc() {
  constexpr size_t kPieces = 7, kStep = 16, kSmallest = 24, kLargest = 1032;
  constexpr size_t kStackBytes = 41 << 20;
  struct HandOver {
    std::mutex collecting;
    std::array<void*, kPieces*((kLargest - kSmallest) / kStep + 1)> pieces{};
  } kept;
  const auto free_all = [](void* argument) -> void* {
    auto* const taken = static_cast<HandOver*>(argument);
    const std::lock_guard lock(taken->collecting);
    for (void* piece : taken->pieces) std::free(piece);
    return nullptr;
  };
  // The thread starts first, because that allocates too.
  std::unique_lock collecting(kept.collecting);
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, kStackBytes);
  pthread_t thread;
  const bool started = pthread_create(&thread, &attributes, free_all, &kept) == 0;
  pthread_attr_destroy(&attributes);
  if (!started) return;
  size_t n = 0;
  for (size_t size = kSmallest; size <= kLargest; size += kStep) {
    // A malloc that finds the cache empty fills it again. So fill it first: then it has exactly
    // kPieces to take.
    std::array<void* volatile, kPieces> filling;
    for (auto& piece : filling) piece = std::malloc(size);
    for (void* piece : filling) std::free(piece);
    for (size_t i = 0; i < kPieces; ++i) kept.pieces[n++] = std::malloc(size);
  }
  collecting.unlock();
  pthread_join(thread, nullptr);
}

}  // namespace

void OpenSmallHeap() {
  small_heap_open = pthread_key_create(&thread_end, EndThreadHeap) == 0;
  small_heap.Open();
}

void* AllocateObject(size_t bytes) {
  void* const p = thread_heap.lasting ? small_heap.AllocateLasting(bytes)
                  : MayCache()        ? small_heap.Allocate(bytes, &thread_heap.cache)
                                      : nullptr;
  return p != nullptr ? p : std::malloc(bytes);
}

void FreeObject(void* p) {
  if (!small_heap.Owns(p)) return std::free(p);
  small_heap.Free(p, &thread_heap.cache);
  if (!MayCache()) small_heap.Flush(&thread_heap.cache);
}

void ExpectLastingObjects(bool lasting) { thread_heap.lasting = lasting; }

size_t SmallObjectBytes(const void* p) { return small_heap.Owns(p) ? small_heap.BytesOf(p) : 0; }

ProcessMemory ReadProcessMemory() {
  ProcessMemory m;
  FILE* f = std::fopen("/proc/self/status", "re");
  if (f == nullptr) return m;
  char line[256];
  unsigned long long kib;  // NOLINT(google-runtime-int): what sscanf reads
  while (std::fgets(line, sizeof line, f) != nullptr) {
    if (std::sscanf(line, "VmRSS: %llu", &kib) == 1) m.rss_bytes = kib << 10;
    if (std::sscanf(line, "VmSize: %llu", &kib) == 1) m.virtual_bytes = kib << 10;
    if (std::sscanf(line, "RssAnon: %llu", &kib) == 1) m.anonymous_bytes += kib << 10;
    if (std::sscanf(line, "VmSwap: %llu", &kib) == 1) m.anonymous_bytes += kib << 10;
    if (std::sscanf(line, "RssFile: %llu", &kib) == 1) m.file_bytes = kib << 10;
    if (std::sscanf(line, "VmHWM: %llu", &kib) == 1) m.peak_rss_bytes = kib << 10;
  }
  std::fclose(f);
  return m;
}

MemoryMap ReadMemoryMap() {
  MemoryMap map;
  FILE* f = std::fopen("/proc/self/smaps", "re");
  if (f == nullptr) return map;
  char line[512];
  uint64_t* kind = &map.mapped;
  // A stack lies above a page that nobody may touch.
  unsigned long long begin, end, guard_end = 0, kib;  // NOLINT(google-runtime-int)
  while (std::fgets(line, sizeof line, f) != nullptr) {
    char rights[8];
    int path = 0;
    if (std::sscanf(line, "%llx-%llx %7s %*s %*s %*s %n", &begin, &end, rights, &path) == 3 &&
        path > 0) {
      const std::string_view name(line + path);
      if (name.starts_with("[heap]") || small_heap.Owns(reinterpret_cast<void*>(begin))) {
        kind = &map.heap;
      } else if (name.starts_with("[stack")) {
        kind = &map.stacks;
      } else if (!name.empty() && name[0] == '/') {
        kind = &map.program;
      } else {
        kind = begin == guard_end ? &map.stacks : &map.mapped;
      }
      guard_end = std::strncmp(rights, "---", 3) == 0 ? end : 0;
    } else if (std::sscanf(line, "Anonymous: %llu", &kib) == 1 ||
               std::sscanf(line, "Swap: %llu", &kib) == 1) {
      *kind += kib << 10;
    }
  }
  std::fclose(f);
  return map;
}

HeapUse ReadHeapUse(const MemoryMap& map) {
  if (HasHeapProfiles()) {
    const ProfiledHeapUse use = ReadProfiledHeapUse();
    return {.allocated = use.allocated,
            .free = use.resident - std::min(use.allocated, use.resident),
            .active = use.active,
            .resident = use.resident,
            .retained = use.retained};
  }
  const struct mallinfo2 info = mallinfo2();
  const SmallHeap::Use small = small_heap.use();
  const uint64_t addresses = info.uordblks + info.fordblks + small.resident;
  return {.allocated = info.uordblks + small.allocated,
          .mapped = info.hblkhd,
          .free = info.fordblks + small.resident - small.allocated,
          .active = info.uordblks + small.resident + info.hblkhd,
          .resident = map.heap + info.hblkhd,
          .retained = addresses - std::min(addresses, map.heap)};
}

uint64_t ReadAnonymousBytes() {
  const int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  if (fd < 0) return 0;
  char line[128];
  const ssize_t n = read(fd, line, sizeof(line) - 1);
  close(fd);
  if (n <= 0) return 0;
  line[n] = '\0';
  unsigned long long resident = 0, of_files = 0;  // NOLINT(google-runtime-int): what sscanf reads
  if (std::sscanf(line, "%*u %llu %llu", &resident, &of_files) != 2 || resident < of_files)
    return 0;
  return (resident - of_files) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

void ReturnFreeHeap() {
  if (HasHeapProfiles()) return PurgeProfiledHeap();
  small_heap.Trim();
  malloc_trim(0);
}

// malloc uses the smallest gap that fits. Once it cuts a long row of pieces from one gap, no
// smaller gap is left.
DenseAllocation::DenseAllocation() {
  constexpr size_t kPieceBytes = 32;  // with malloc's header
  constexpr size_t kLongRow = (32 << 10) / kPieceBytes, kMostFillers = (1 << 20) / kPieceBytes;
  EmptyCachesOfGlibc();
  ReturnFreeHeap();  // so that a buffer that is never used takes no pages
  for (size_t count = 0, row = 0; count < kMostFillers && row < kLongRow; ++count) {
    auto* const filler = static_cast<Filler*>(std::malloc(sizeof(Filler)));
    if (filler == nullptr) return;
    const bool adjacent =
        reinterpret_cast<uintptr_t>(filler) == reinterpret_cast<uintptr_t>(last_) + kPieceBytes;
    row = adjacent ? row + 1 : 0;
    filler->previous = std::exchange(last_, filler);
  }
}

DenseAllocation::~DenseAllocation() {
  while (last_ != nullptr) std::free(std::exchange(last_, last_->previous));
}

void ReleaseThreadMemory() {
  void* const stack_limit = StackLimit();
  EmptyCachesOfGlibc();
  small_heap.Flush(&thread_heap.cache);
  if (stack_limit != nullptr) ReleaseUnusedStack(stack_limit);
}

// Lists the segments before it drops any: listing reads the objects' headers and runs the loader's
// code, which would bring those pages and their neighbours back. The outer iteration only holds the
// loader's lock, so that no object is unloaded between the two steps.
void DropCodePages(const void* inside) {
  CodeSegments segments(inside);
  dl_iterate_phdr(
      [](dl_phdr_info*, size_t, void* listed) {
        dl_iterate_phdr(
            [](dl_phdr_info* object, size_t, void* to) {
              static_cast<CodeSegments*>(to)->Add(*object);
              return 0;
            },
            listed);
        static_cast<CodeSegments*>(listed)->DropPages();
        return 1;
      },
      &segments);
}

void ReleaseIdleMemory() {
  ReturnFreeHeap();
  DropCodePages(nullptr);
}

uint64_t RaiseOpenFileLimit() {
  rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  if (limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
    getrlimit(RLIMIT_NOFILE, &limit);
  }
  return limit.rlim_cur;
}

}  // namespace kalamdb
