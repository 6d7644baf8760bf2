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

bool SmallHeap::Refill(size_t size, Cache* cache) {
  if (reserved_ == 0) return false;
  const size_t bytes = (size + 1) * kStep, places = kPageBytes / bytes;
  auto& offsets = cache->offsets_[size];
  uint8_t& count = cache->counts_[size];
  const std::lock_guard lock(mutex_);
  do {
    const size_t number = PageWithRoom(size);
    if (number == kPages) break;
    Page& page = pages_[number];
    for (size_t word = 0; count < Cache::kPlaces / 2 && page.count < places; ++page.count) {
      while (page.taken[word] == UINT64_MAX) ++word;
      const int bit = std::countr_one(page.taken[word]);
      page.taken[word] |= uint64_t{1} << bit;
      offsets[count++] =
          static_cast<uint32_t>(number * kPageBytes + (word * kWordBits + bit) * bytes);
    }
    if (page.count == places) Erase(size, number);
  } while (count < Cache::kPlaces / 2 && Lowest(size) != kPages);
  std::reverse(offsets.begin(), offsets.begin() + count);
  use_.allocated += count * bytes;
  return count != 0;
}

size_t SmallHeap::PageWithRoom(size_t size) {
  size_t page = Lowest(size);
  if (page != kPages) return page;
  page = std::min(Lowest(kEmpty), used_pages_);
  if (page == kPages) return page;
  if (!Erase(kEmpty, page)) ++used_pages_;
  if (Erase(kEmptyResident, page)) {
    --empty_resident_;
  } else {
    use_.resident += kPageBytes;
  }
  sizes_[page] = static_cast<uint8_t>(size);
  Insert(size, page);
  return page;
}

void SmallHeap::Drain(size_t size, size_t kept, Cache* cache) {
  const std::lock_guard lock(mutex_);
  for (uint8_t& count = cache->counts_[size]; count > kept;)
    Release(cache->offsets_[size][--count]);
  if (empty_resident_ > kMostEmptyPages) TrimLocked();
}

void SmallHeap::Release(uint32_t offset) {
  const size_t number = offset / kPageBytes;
  Page& page = pages_[number];
  const uint32_t bytes = (sizes_[number] + 1) * kStep, within = offset % kPageBytes;
  uint64_t& word = page.taken[within / bytes / kWordBits];
  const uint64_t bit = uint64_t{1} << within / bytes % kWordBits;
  if ((word & bit) == 0 || within % bytes != 0) AbortOnBadFree();
  word &= ~bit;
  use_.allocated -= bytes;
  if (--page.count != 0) return Insert(sizes_[number], number);
  Erase(sizes_[number], number);
  Insert(kEmpty, number);
  Insert(kEmptyResident, number);
  ++empty_resident_;
}

void SmallHeap::Flush(Cache* cache) {
  for (size_t size = 0; size < kSizes; ++size) {
    if (cache->counts_[size] != 0) Drain(size, 0, cache);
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
