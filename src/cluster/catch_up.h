// Judges how far a follower is behind its leader.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <span>

#include "cluster/consensus.h"
#include "cluster/progress.h"

namespace kalamdb::cluster {

// An answer of a follower moved its match from `before` to `after`. `committed` is the leader's
// last committed entry before that answer.
struct Confirmation {
  uint64_t before = 0, after = 0, committed = 0;
};

// On the leader: how long the next request to node `id` waits for further entries. A node that no
// commit has needed gets fewer and larger requests (docs/decisions/054), unless it lacks
// enough entries to fill a request.
inline std::chrono::milliseconds PauseAfterAnswer(std::span<const Member> members, uint64_t id,
                                                  const Confirmation& got) {
  // A commit waits this much longer at most, when the voter that answered first slows down.
  constexpr int64_t kVoterMillis = 2;
  // All standbys together get a request each millisecond, but heartbeats must not wait long.
  constexpr int64_t kMostStandbyMillis = 50;
  if (got.after <= got.before || got.after + Consensus::kMaxInFlight <= got.committed) return {};
  const auto member = std::ranges::find(members, id, &Member::id);
  if (member == members.end() || member->votes) {
    return std::chrono::milliseconds(got.after <= got.committed ? kVoterMillis : 0);
  }
  const int64_t standbys = std::ranges::count(members, false, &Member::votes);
  return std::chrono::milliseconds(std::clamp(standbys, kVoterMillis, kMostStandbyMillis));
}

// On the leader: whether a follower is near enough to vote. A match of 0 means that it is still
// copying the data.
inline bool HasLog(uint64_t match, uint64_t committed) {
  constexpr uint64_t kMostMissing = 100;
  return match != 0 && match + kMostMissing >= committed;
}

// On a follower: whether it has applied enough of the log to serve live queries.
// While clients write without a pause, a follower never has the newest entry. So it has caught up
// once it reaches an entry that was the newest a moment ago. Not thread-safe.
class CatchUp {
 public:
  static constexpr int64_t kMomentMillis = 250;
  // The entries that a follower may fall behind afterwards.
  static constexpr uint64_t kMostBehind = 10'000;

  // `committed`: as the leader last said; 0: it has said nothing. Returns whether the follower has
  // caught up.
  bool Update(uint64_t applied, uint64_t committed, int64_t now_millis) {
    if (committed == 0) return reached_;
    // The old target counts once more: on a slow link, every call may find it expired.
    reached_ = reached_ || applied >= committed || (target_ != 0 && applied >= target_);
    if (target_ == 0 || now_millis > target_set_ + kMomentMillis) {
      target_ = committed;
      target_set_ = now_millis;
    }
    progress_.Update(applied, committed, now_millis);
    return reached_ && applied + kMostBehind >= committed && !progress_.stalled();
  }

 private:
  uint64_t target_ = 0;
  int64_t target_set_ = 0;
  Progress progress_;
  bool reached_ = false;
};

}  // namespace kalamdb::cluster
