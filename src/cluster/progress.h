// Notices a follower that no longer applies the log, as when the disk of its store hangs.
#pragma once

#include <cstdint>
#include <utility>

namespace kalamdb::cluster {

// A store that has work and finishes none of it for this long counts as hung.
inline constexpr int64_t kMostStalledMillis = 10'000;

// Not thread-safe.
class Progress {
 public:
  void Update(uint64_t applied, uint64_t committed, int64_t now_millis) {
    const bool moved = std::exchange(applied_, applied) != applied || applied >= committed;
    if (moved || moved_ < 0) moved_ = now_millis;
    stalled_ = now_millis > moved_ + kMostStalledMillis;
  }
  [[nodiscard]] uint64_t applied() const { return applied_; }
  [[nodiscard]] bool stalled() const { return stalled_; }

 private:
  uint64_t applied_ = 0;
  int64_t moved_ = -1;  // when it last applied an entry, or had none to apply
  bool stalled_ = false;
};

}  // namespace kalamdb::cluster
