#include "shard/commit_delay.h"

#include <algorithm>

namespace kalamdb::shard {

CommitDelay::Wait CommitDelay::AfterBatch(Micros duration, size_t answered, size_t queued) {
  usual_duration_ += (std::min(duration, kLongest) - usual_duration_) / 8;
  if (skips_left_ > 0) {
    --skips_left_;
    return {};
  }
  const Micros longest = std::min(usual_duration_ * 3 / 2, kLongest);
  if (answered + queued < 2 || longest < kShortest) return {};
  // The last eighth arrives while the thread wakes up, or else joins the batch after this one.
  return {answered - answered / 8 + queued, longest};
}

void CommitDelay::AfterWait(bool all_arrived) {
  if (all_arrived) {
    penalty_ -= (penalty_ + 7) / 8;
  } else {
    skips_left_ = penalty_ / 8;
    penalty_ = std::min(2 * penalty_ + 8, 8 * kMostSkipped);
  }
}

}  // namespace kalamdb::shard
