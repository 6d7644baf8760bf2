// Values of sequences that a request has taken on an I/O thread. If it starts again on a worker,
// nothing of it was written, and the worker uses these values first. So the move leaves no gap.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace kalamdb::query {

// An I/O thread takes values for single rows of a few statements, which bounds the list.
class TakenValues {
 public:
  // `counter`: as in catalog::SequenceInfo.
  void Keep(int64_t counter, int64_t value) { taken_.push_back({counter, value}); }
  // Gives out the oldest value of that counter, once.
  std::optional<int64_t> Reuse(int64_t counter) {
    const auto found = std::ranges::find(taken_, counter, &Taken::counter);
    if (found == taken_.end()) return std::nullopt;
    const int64_t value = found->value;
    taken_.erase(found);
    return value;
  }

 private:
  struct Taken {
    int64_t counter, value;
  };
  std::vector<Taken> taken_;
};

}  // namespace kalamdb::query
