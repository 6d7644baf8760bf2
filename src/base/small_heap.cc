#include "base/small_heap.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstdio>
#include <cstdlib>

namespace kalamdb {
namespace {

// Beyond this the heap trims itself: large objects cannot use these pages.
constexpr size_t kMostEmptyPages = 512;

}  // namespace

void SmallHeap::Open() {
  // Larger pages of the kernel could not be given back one by one.
  if (sysconf(_SC_PAGESIZE) != kPageBytes) return;
  void* const pages = mmap(nullptr, kPages * kPageBytes, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (pages == MAP_FAILED) return;
  begin_ = static_cast<char*>(pages);
  reserved_ = kPages * kPageBytes;
  madvise(begin_, reserved_, MADV_NOHUGEPAGE);
}

void SmallHeap::AbortOnBadFree() {
  std::fputs("FATAL: memory was freed that was not allocated\n", stderr);
  std::abort();
}

bool SmallHeap::Refill(size_t size_class, Cache* cache) {
  if (reserved_ == 0) return false;
  auto& offsets = cache->offsets_[size_class];
  uint8_t& count = cache->counts_[size_class];
  const std::lock_guard lock(mutex_);
  do {
    const size_t number = PageWithRoom(size_class);
    if (number == kPages) break;
    offsets[count++] = Take(number);
  } while (count < Cache::kPlaces / 2 && Lowest(size_class) != kPages);
  std::reverse(offsets.begin(), offsets.begin() + count);
  return count != 0;
}

void* SmallHeap::AllocateLasting(size_t bytes) {
  if (reserved_ == 0 || bytes == 0 || bytes > kLargestLasting) return nullptr;
  const std::lock_guard lock(mutex_);
  const size_t number = PageWithRoom(kSizes + (bytes - 1) / kStep);
  return number == kPages ? nullptr : begin_ + Take(number);
}

void SmallHeap::FreeLasting(void* p) {
  const std::lock_guard lock(mutex_);
  Release(static_cast<uint32_t>(OffsetOf(p)));
  if (empty_resident_ > kMostEmptyPages) TrimLocked();
}

uint32_t SmallHeap::Take(size_t number) {
  Page& page = pages_[number];
  const size_t bytes = BytesOfClass(classes_[number]);
  size_t word = 0;
  while (page.taken[word] == UINT64_MAX) ++word;
  const int bit = std::countr_one(page.taken[word]);
  page.taken[word] |= uint64_t{1} << bit;
  ++page.count;
  if ((page.count + 1) * bytes > kPageBytes) Erase(classes_[number], number);
  use_.allocated += bytes;
  return static_cast<uint32_t>(number * kPageBytes + (word * kWordBits + bit) * bytes);
}

size_t SmallHeap::PageWithRoom(size_t size_class) {
  size_t page = Lowest(size_class);
  if (page != kPages) return page;
  page = std::min(Lowest(kEmpty), used_pages_);
  if (page == kPages) return page;
  if (!Erase(kEmpty, page)) ++used_pages_;
  if (Erase(kEmptyResident, page)) {
    --empty_resident_;
  } else {
    use_.resident += kPageBytes;
  }
  classes_[page] = static_cast<uint8_t>(size_class);
  Insert(size_class, page);
  return page;
}

void SmallHeap::Drain(size_t size_class, size_t kept, Cache* cache) {
  const std::lock_guard lock(mutex_);
  for (uint8_t& count = cache->counts_[size_class]; count > kept;)
    Release(cache->offsets_[size_class][--count]);
  if (empty_resident_ > kMostEmptyPages) TrimLocked();
}

void SmallHeap::Release(uint32_t offset) {
  const size_t number = offset / kPageBytes;
  Page& page = pages_[number];
  const uint32_t bytes = BytesOfClass(classes_[number]), within = offset % kPageBytes;
  uint64_t& word = page.taken[within / bytes / kWordBits];
  const uint64_t bit = uint64_t{1} << within / bytes % kWordBits;
  if ((word & bit) == 0 || within % bytes != 0) AbortOnBadFree();
  word &= ~bit;
  use_.allocated -= bytes;
  if (--page.count != 0) return Insert(classes_[number], number);
  Erase(classes_[number], number);
  Insert(kEmpty, number);
  Insert(kEmptyResident, number);
  ++empty_resident_;
}

void SmallHeap::Flush(Cache* cache) {
  for (size_t size_class = 0; size_class < kSizes; ++size_class) {
    if (cache->counts_[size_class] != 0) Drain(size_class, 0, cache);
  }
}

void SmallHeap::Trim() {
  const std::lock_guard lock(mutex_);
  TrimLocked();
}

void SmallHeap::TrimLocked() {
  for (size_t first; (first = Lowest(kEmptyResident)) != kPages;) {
    size_t end = first;
    while (end < kPages && Erase(kEmptyResident, end)) ++end;
    madvise(begin_ + first * kPageBytes, (end - first) * kPageBytes, MADV_DONTNEED);
  }
  use_.resident -= empty_resident_ * kPageBytes;
  empty_resident_ = 0;
}

SmallHeap::Use SmallHeap::use() {
  const std::lock_guard lock(mutex_);
  return use_;
}

size_t SmallHeap::Lowest(size_t set) {
  for (uint16_t& word = first_words_[set]; word * kWordBits < used_pages_; ++word) {
    if (const uint64_t bits = sets_[word][set]) return word * kWordBits + std::countr_zero(bits);
  }
  return kPages;
}

void SmallHeap::Insert(size_t set, size_t page) {
  sets_[page / kWordBits][set] |= uint64_t{1} << page % kWordBits;
  first_words_[set] = std::min(first_words_[set], static_cast<uint16_t>(page / kWordBits));
}

bool SmallHeap::Erase(size_t set, size_t page) {
  uint64_t& word = sets_[page / kWordBits][set];
  const uint64_t before = word;
  word &= ~(uint64_t{1} << page % kWordBits);
  return word != before;
}

}  // namespace kalamdb
