// Values of sequences that a request has taken on an I/O thread. If it starts again, there or on a
// worker, it uses these values first, and so leaves no gap.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace kalamdb::query {

// An I/O thread takes values for single rows of a few statements, which bounds the list.
class TakenValues {
 public:
  // `counter`: as in catalog::SequenceInfo.
  void Keep(int64_t counter, int64_t value) { taken_.push_back({counter, value, /*in_use=*/true}); }
  // Call it only when no row with these values was written or staged, and none will be.
  void StartOver() {
    for (Taken& taken : taken_) taken.in_use = false;
  }
  // The oldest value of that counter which this attempt has not used.
  std::optional<int64_t> Reuse(int64_t counter) {
    for (Taken& taken : taken_) {
      if (taken.counter != counter || taken.in_use) continue;
      taken.in_use = true;
      return taken.value;
    }
    return std::nullopt;
  }

 private:
  struct Taken {
    int64_t counter, value;
    bool in_use;
  };
  std::vector<Taken> taken_;
};

}  // namespace kalamdb::query
