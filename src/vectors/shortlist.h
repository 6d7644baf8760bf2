// The few with the smallest keys of many that are offered.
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

  // `size` is at least 1. It takes memory for twice as many.
  explicit Shortlist(size_t size) : size_(size) {}

  void Offer(double key, int64_t value) {
    if (!(key < border_)) return;  // NaN as well
    items_.push_back({key, value});
    if (items_.size() == 2 * size_) Cut();
  }
  [[nodiscard]] size_t size() const { return size_; }
  // No key from here on will be among the smallest.
  [[nodiscard]] double border() const { return border_; }
  // Whether it has all that were offered.
  [[nodiscard]] bool has_all() const { return border_ == HUGE_VAL && items_.size() <= size_; }
  // In no order. Once.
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
