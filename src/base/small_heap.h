// A heap for small objects that keeps the survivors of a burst on few pages
// (docs/decisions/030-small-objects-lie-together.md).
//
// A page holds objects of one size, a multiple of 16 bytes. The heap always gives out the free
// place with the lowest address. It keeps its books in bitmaps, never in freed objects.
//
// Objects that will probably outlive a burst have pages of their own, so that they lie side by
// side.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>

namespace kalamdb {

// Thread-safe. It never allocates and has no destructor, so operator new can use it at any time.
class SmallHeap {
 public:
  static constexpr size_t kStep = 16, kLargest = 256, kLargestLasting = 768;
  static constexpr size_t kPageBytes = 4096, kPages = 8192;
  static constexpr size_t kSizes = kLargest / kStep;

  // Freed objects that one thread keeps, so that it seldom takes the lock.
  class Cache {
    friend class SmallHeap;
    static constexpr size_t kPlaces = 16;
    std::array<uint8_t, kSizes> counts_{};
    std::array<std::array<uint32_t, kPlaces>, kSizes> offsets_{};
  };

  struct Use {
    uint64_t allocated = 0;  // bytes, those in caches included
    uint64_t resident = 0;
  };

  // Reserves addresses; before any other thread uses the heap. If that fails, every allocation
  // returns null.
  void Open();

  // Null: `bytes` is 0 or above kLargest, or the heap is full.
  void* Allocate(size_t bytes, Cache* cache) {
    const size_t size_class = (bytes - 1) / kStep;
    if (size_class >= kSizes || (cache->counts_[size_class] == 0 && !Refill(size_class, cache)))
      return nullptr;
    return begin_ + cache->offsets_[size_class][--cache->counts_[size_class]];
  }
  // Likewise up to kLargestLasting, for an object that may live long. It takes the lock each time.
  void* AllocateLasting(size_t bytes);
  [[nodiscard]] bool Owns(const void* p) const { return OffsetOf(p) < reserved_; }
  // The next two functions require Owns(p).
  [[nodiscard]] size_t BytesOf(const void* p) const {
    return BytesOfClass(classes_[OffsetOf(p) / kPageBytes]);
  }
  void Free(void* p, Cache* cache) {
    const size_t size_class = classes_[OffsetOf(p) / kPageBytes];
    if (size_class >= kSizes) return FreeLasting(p);
    uint8_t& count = cache->counts_[size_class];
    if (count != 0 && cache->offsets_[size_class][count - 1] == OffsetOf(p)) AbortOnBadFree();
    if (count == Cache::kPlaces) Drain(size_class, Cache::kPlaces / 2, cache);
    cache->offsets_[size_class][count++] = static_cast<uint32_t>(OffsetOf(p));
  }
  // Takes back all that the cache holds. A double free ends the process.
  void Flush(Cache* cache);
  // Gives empty pages back to the kernel. The heap does it by itself when they are many.
  void Trim();
  [[nodiscard]] Use use();

 private:
  static constexpr size_t kWordBits = 64;
  // Size classes: kStep bytes, twice that, and so on. Those of lasting objects follow the others.
  static constexpr size_t kClasses = kSizes + kLargestLasting / kStep;
  static constexpr size_t BytesOfClass(size_t size_class) {
    return (size_class < kSizes ? size_class + 1 : size_class + 1 - kSizes) * kStep;
  }
  // Sets of pages: for each class those with a free place, and these two.
  static constexpr size_t kEmpty = kClasses, kEmptyResident = kClasses + 1, kSets = kClasses + 2;

  struct Page {
    std::array<uint64_t, kPageBytes / kStep / kWordBits> taken{};
    uint16_t count = 0;
  };

  [[nodiscard]] uintptr_t OffsetOf(const void* p) const {
    return reinterpret_cast<uintptr_t>(p) - reinterpret_cast<uintptr_t>(begin_);
  }
  [[noreturn]] static void AbortOnBadFree();
  bool Refill(size_t size_class, Cache* cache);
  void Drain(size_t size_class, size_t kept, Cache* cache);
  void FreeLasting(void* p);
  // The rest is called under mutex_. A page number of kPages means none.
  size_t PageWithRoom(size_t size_class);
  uint32_t Take(size_t page);
  void Release(uint32_t offset);
  void TrimLocked();
  size_t Lowest(size_t set);
  void Insert(size_t set, size_t page);
  bool Erase(size_t set, size_t page);

  char* begin_ = nullptr;
  size_t reserved_ = 0;
  // The class of each page. Every Free reads it, so it shares no cache line with the bitmaps, which
  // other threads keep changing.
  std::array<uint8_t, kPages> classes_{};

  alignas(64) std::mutex mutex_;
  size_t used_pages_ = 0;  // those behind were never touched
  size_t empty_resident_ = 0;
  Use use_;
  std::array<uint16_t, kSets> first_words_{};  // a set has no page in the words before
  std::array<std::array<uint64_t, kSets>, kPages / kWordBits> sets_{};
  std::array<Page, kPages> pages_{};
};

}  // namespace kalamdb
