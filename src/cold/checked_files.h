// Files that were read once and found to be as they were written.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

namespace kalamdb::cold {

// Uses one block of memory for all files, because separate entries would fragment the heap
// permanently. Evicts a file when its hash bucket is full; the file is then checked again. Not
// thread-safe.
class CheckedFiles {
 public:
  // `stamp`: FileStamp, taken before the check. A file that was written since then is unknown.
  [[nodiscard]] bool Has(std::string_view name, uint64_t stamp) const {
    const size_t digest = Digest(name, stamp);
    return !places_.empty() && std::ranges::contains(PlaceOf(digest), digest);
  }
  void Add(std::string_view name, uint64_t stamp) {
    Remove(name);
    if (2 * added_ >= kShared * places_.size() && places_.size() < kMost) Grow();
    Put(Digest(name, stamp));
    ++added_;
  }
  void Remove(std::string_view name) {
    if (places_.empty()) return;
    const size_t named = Digest(name, 0);
    for (size_t& digest : places_[IndexOf(named)]) {
      if (digest >> kStampBits == named >> kStampBits) digest = 0;
    }
  }
  [[nodiscard]] size_t bytes() const { return places_.size() * sizeof(Place); }

 private:
  static constexpr size_t kShared = 8, kFirst = 64, kMost = 16 << 10;
  using Place = std::array<size_t, kShared>;  // digests; 0: none

  static constexpr unsigned kStampBits = 24;

  // The high bits stand for the name, the low ones for the stamp.
  static size_t Digest(std::string_view name, uint64_t stamp) {
    const size_t low = stamp & ((size_t{1} << kStampBits) - 1);
    return (std::hash<std::string_view>()(name) << kStampBits) | low | 1;
  }
  [[nodiscard]] size_t IndexOf(size_t digest) const {
    return (digest >> kStampBits) % places_.size();
  }
  [[nodiscard]] const Place& PlaceOf(size_t digest) const { return places_[IndexOf(digest)]; }
  void Put(size_t digest) {
    Place& place = places_[IndexOf(digest)];
    const auto free = std::ranges::find(place, 0U);
    (free != place.end() ? *free : place[added_ % kShared]) = digest;
  }
  void Grow() {
    std::vector<Place> old(places_.empty() ? kFirst : 4 * places_.size());
    old.swap(places_);
    for (const Place& place : old) {
      for (const size_t digest : place) {
        if (digest != 0) Put(digest);
      }
    }
  }

  std::vector<Place> places_;
  size_t added_ = 0;
};

}  // namespace kalamdb::cold
