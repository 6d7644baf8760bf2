// Files that were read once and found to be as they were written.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <string_view>
#include <vector>

namespace kalamdb::cold {

// Uses one block of memory for all files, because separate entries would fragment the heap
// permanently. Evicts a file when its hash bucket is full; the file is then checked again. Not
// thread-safe.
class CheckedFiles {
 public:
  [[nodiscard]] bool Has(std::string_view name) const {
    const size_t digest = Digest(name);
    return !places_.empty() && std::ranges::count(PlaceOf(digest), digest) != 0;
  }
  void Add(std::string_view name) {
    if (2 * added_ >= kShared * places_.size() && places_.size() < kMost) Grow();
    Put(Digest(name));
    ++added_;
  }
  void Remove(std::string_view name) {
    if (!places_.empty()) std::ranges::replace(places_[IndexOf(Digest(name))], Digest(name), 0U);
  }
  [[nodiscard]] size_t bytes() const { return places_.size() * sizeof(Place); }

 private:
  static constexpr size_t kShared = 8, kFirst = 64, kMost = 16 << 10;
  using Place = std::array<size_t, kShared>;  // digests; 0: none

  static size_t Digest(std::string_view name) { return std::hash<std::string_view>()(name) | 1; }
  [[nodiscard]] size_t IndexOf(size_t digest) const { return (digest >> 1) % places_.size(); }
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
