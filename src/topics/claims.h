// The messages of one partition that a consumer group was given and has not acknowledged. This
// state is only in memory: after a restart the group goes on at its stored offset.
//
//   acknowledged    held by A   expired    held by B     never given out
//   ............... [=========) [-------)  [==========)  ...............
//                   ^ floor                              ^ cursor
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace kalamdb::topics {

// Tells the consumers of a group apart. 0: nobody.
using ConsumerId = uint64_t;

inline constexpr int64_t kNoTime = INT64_MAX;

// Times are milliseconds of a monotonic clock. Not thread-safe.
class Claims {
 public:
  // `cursor`: the offset at which the group begins.
  explicit Claims(int64_t cursor) : cursor_(cursor) {}

  struct Request {
    ConsumerId consumer = 0;
    int64_t limit = 1;  // at least 1
    int64_t now = 0, expires = 0;
    bool ordered = false;         // nothing while somebody holds a claim
    uint32_t max_deliveries = 0;  // 0: no limit
    uint32_t batch = 0;           // Fetch::batch
  };
  struct Claim {
    int64_t begin = 0, end = 0;
    uint32_t delivery = 0;  // 1: the first time
    // One message that has had all its deliveries. The caller moves it away, and calls Remove.
    bool dead = false;
  };
  // Claims expired messages first, then new ones below `end`. For its last delivery a message is
  // claimed alone, so that its neighbours do not fail with it. That also holds if it had more
  // deliveries before the limit was set.
  std::optional<Claim> Take(const Request& request, int64_t end);
  // The part of a claim from `from` on did not reach its consumer, and does not count as delivered.
  void GiveBack(const Request& request, int64_t from);

  // Acknowledges `upto` and the earlier messages that `consumer` holds; 0 stands for whoever holds
  // `upto`. If `upto` was given out in order, or never, all earlier messages are acknowledged.
  void Acknowledge(int64_t upto, ConsumerId consumer);
  // One message counts as acknowledged.
  void Remove(int64_t offset);
  // Everything before `offset` is acknowledged, or deleted.
  void SkipTo(int64_t offset);
  // The claims of a consumer expire now. One that was made for `unsent_batch` has not reached it, and
  // does not count as delivered.
  void Release(ConsumerId consumer, uint32_t unsent_batch);

  // Where the group may go on after a restart; 0: it has acknowledged nothing.
  [[nodiscard]] int64_t progress() const { return std::min(floor(), acknowledged_); }
  [[nodiscard]] int64_t floor() const { return ranges_.empty() ? cursor_ : ranges_.begin()->first; }
  // Messages that were given out and are not acknowledged.
  [[nodiscard]] int64_t pending() const;
  [[nodiscard]] size_t ranges() const { return ranges_.size(); }
  [[nodiscard]] bool HeldBy(ConsumerId consumer, int64_t now) const;
  // When the next claim that is held now expires, or kNoTime.
  [[nodiscard]] int64_t NextExpiry(int64_t now) const;

  // A group that holds this many batches gets no more.
  static constexpr size_t kMaxRanges = 1024;

 private:
  struct Range {
    int64_t end;
    ConsumerId consumer;
    int64_t expires;
    uint32_t deliveries;
    bool ordered;        // whoever got it had all open messages before it
    bool alone = false;  // its last delivery was this one message
    uint32_t batch = 0;  // of the request
    // The expired claims that this one has replaced, by first offset; may be null.
    std::shared_ptr<const std::vector<std::pair<int64_t, Range>>> replaced = nullptr;
  };
  using Ranges = std::map<int64_t, Range>;  // by first offset

  [[nodiscard]] Ranges::const_iterator Find(int64_t offset) const;
  // From now on no range has `offset` in its middle.
  void SplitAt(int64_t offset);
  // Takes back the claim that begins here: its messages are as they were before it.
  void Undo(int64_t begin);

  Ranges ranges_;
  int64_t cursor_;
  int64_t acknowledged_ = 0;  // one more than the highest acknowledged offset
};

}  // namespace kalamdb::topics
