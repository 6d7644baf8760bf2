// Keeps the items with the smallest keys among all that are offered (top-k selection).
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>
#include <vector>

namespace kalamdb::vectors {

class Shortlist {
 public:
  struct Item {
    double key;
    int64_t value;
  };

  // `size` is at least 1. The list holds up to twice `size` items in memory.
  explicit Shortlist(size_t size) : size_(size) {}

  void Offer(double key, int64_t value) {
    if (!(key < border_)) return;  // NaN as well
    items_.push_back({key, value});
    if (items_.size() == 2 * size_) Cut();
  }
  [[nodiscard]] size_t size() const { return size_; }
  // Keys at or above this value cannot be among the smallest.
  [[nodiscard]] double border() const { return border_; }
  // Whether it has all that were offered.
  [[nodiscard]] bool has_all() const { return border_ == HUGE_VAL && items_.size() <= size_; }
  // Returns the items in no particular order. Call it only once.
  std::vector<Item> Take() {
    if (items_.size() > size_) Cut();
    return std::move(items_);
  }

 private:
  void Cut() {
    const auto first_out = items_.begin() + static_cast<std::ptrdiff_t>(size_);
    std::ranges::nth_element(items_, first_out, {}, &Item::key);
    border_ = first_out->key;
    items_.resize(size_);
  }

  size_t size_;
  double border_ = HUGE_VAL;
  std::vector<Item> items_;
};

}  // namespace kalamdb::vectors
