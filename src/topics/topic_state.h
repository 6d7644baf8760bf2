// What the broker keeps of one topic while somebody consumes it: how far its partitions reach, and
// the claims of its groups. It never reads the store: a TopicReading adds each part when it is
// first needed. Internal to this room; not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "catalog/topic.h"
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
  explicit TopicState(catalog::TopicInfo info) : info(std::move(info)) {}

  catalog::TopicInfo info;

  // The partition that a request names, or all.
  [[nodiscard]] std::vector<uint32_t> PartitionsOf(std::optional<uint32_t> named) const;
  // Offsets of the first message and behind the last.
  struct Span {
    int64_t begin, end;
  };
  // The partitions whose span, or whose cursor of a group, is not in memory.
  struct Gaps {
    std::vector<uint32_t> spans, cursors;
    [[nodiscard]] bool empty() const { return spans.empty() && cursors.empty(); }
  };
  // What the fetch needs first. kInvalidInput: it names no partition that it could have.
  [[nodiscard]] Result<Gaps> GapsFor(const Fetch& fetch) const;
  // These two leave alone what is there. The start of `fetch` counts for a group without a `stored`
  // offset. A partition without a span gets no cursor.
  void AddSpan(uint32_t partition, Span span) { spans_.try_emplace(partition, span); }
  void AddCursor(const Fetch& fetch, uint32_t partition, std::optional<int64_t> stored,
                 int64_t now);

  // These three are for a fetch without gaps. With a limit of 0 in `request`, Select only looks.
  Selection Select(const Fetch& fetch, const Claims::Request& request);
  Cursor& Use(const std::string& group, uint32_t partition, int64_t now);
  [[nodiscard]] Span SpanOf(uint32_t partition) const { return spans_.at(partition); }

  // Null: it is not in memory.
  [[nodiscard]] Cursor* Find(const std::string& group, uint32_t partition);
  // The store has no message at `offset`, and was `read` again afterwards. kCorruption unless the
  // partition begins behind that offset.
  Status NoteDeleted(uint32_t partition, int64_t offset, Span read);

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
  Selection SelectIn(uint32_t partition, const Fetch& fetch, const Claims::Request& request,
                     bool may_take);

  template <typename Visit>
  void ForEachCursor(const std::string& group, const Visit& visit) {
    for (auto at = cursors_.lower_bound({group, 0});
         at != cursors_.end() && at->first.first == group; ++at) {
      visit(at->second);
    }
  }

  std::map<uint32_t, Span> spans_;
  Cursors cursors_;
  uint64_t turns_ = 0;
};

}  // namespace kalamdb::topics
