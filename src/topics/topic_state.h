// What the broker keeps of one topic while somebody consumes it: how far its partitions reach, and
// the claims of its groups. Each part is read from the store when it is first needed. Internal to
// this room; not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "catalog/topic.h"
#include "shard/topic_log.h"
#include "shard/topic_writer.h"
#include "topics/claims.h"
#include "topics/requests.h"

namespace kalamdb::topics {

// One group in one partition.
struct Cursor {
  Claims claims;
  std::optional<int64_t> stored;  // its offset in the store
  bool began_at_offset = false;   // such a start is not stored
  int64_t used = 0;               // monotonic ms
  uint64_t turn = 0;              // when a fetch of any partition last took from it
};

// What a fetch has selected, before its messages are read.
struct Selection {
  uint32_t partition = 0;
  std::optional<Claims::Claim> claim;  // nothing: there are no messages for it now
  int64_t empty_offset = 0;            // Batch::next_offset then
  bool nothing_for_group = false;      // in any partition, whichever consumer asks
  int64_t next_expiry = kNoTime;       // when there may be some without a commit
};

class TopicState {
 public:
  // `log` outlives it.
  TopicState(catalog::TopicInfo info, const shard::TopicLog* log)
      : info(std::move(info)), log_(log) {}

  catalog::TopicInfo info;

  // The partition that a request names, or all.
  [[nodiscard]] std::vector<uint32_t> PartitionsOf(std::optional<uint32_t> named) const;
  // With a limit of 0 in `request` it only looks.
  Result<Selection> Select(const Fetch& fetch, const Claims::Request& request);
  // `start` counts for a group that is new there. kInvalidInput: there is no such partition.
  Result<Cursor*> CursorOf(const std::string& group, uint32_t partition, const Start& start,
                           int64_t now);
  // Null: it is not in memory.
  [[nodiscard]] Cursor* Find(const std::string& group, uint32_t partition);
  // Offsets of the first message and behind the last.
  struct Span {
    int64_t begin, end;
  };
  Result<Span> SpanOf(uint32_t partition);
  // The store has no message at `offset`. kCorruption unless the partition begins behind it now.
  Status NoteDeleted(uint32_t partition, int64_t offset);

  // Whether a waiting consumer may get something now.
  bool Apply(const shard::TopicEvent& event);
  // The topic's record has changed, perhaps with a CLEAR TOPIC.
  void Alter(catalog::TopicInfo now);
  void Release(const Fetch& fetch);
  void NoteUse(const std::string& group, int64_t now);
  // Forgets the cursors of a fetch whose start the store has refused.
  void ForgetUnstoredStarts(const Fetch& fetch);
  // Forgets cursors that can be read from the store again, and those that nobody has used for so
  // long and in which nobody holds a claim.
  void Trim(int64_t now, int64_t unused_millis);

  using Cursors = std::map<std::pair<std::string, uint32_t>, Cursor>;  // by group and partition
  [[nodiscard]] const Cursors& cursors() const { return cursors_; }
  [[nodiscard]] size_t memory_bytes() const;

 private:
  Result<Selection> SelectIn(uint32_t partition, const Fetch& fetch, const Claims::Request& request,
                             bool may_take);

  template <typename Visit>
  void ForEachCursor(const std::string& group, const Visit& visit) {
    for (auto at = cursors_.lower_bound({group, 0});
         at != cursors_.end() && at->first.first == group; ++at) {
      visit(at->second);
    }
  }

  const shard::TopicLog* const log_;
  std::map<uint32_t, Span> spans_;
  Cursors cursors_;
  uint64_t turns_ = 0;
};

}  // namespace kalamdb::topics
