// Reads what a request needs of a topic from the store, while the broker's lock is free. Internal
// to this room.
//
// Commits go on meanwhile, and memory has no place yet where they could leave their news. So the
// broker tells each reading of them. New messages only move the ends that were read; whatever else
// concerns the reading makes it void, which is rare.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "catalog/catalog.h"
#include "shard/topic_log.h"
#include "topics/topic_state.h"

namespace kalamdb::topics {

// Read runs without the broker's lock, and everything else with it. The two Hear functions may run
// beside Read, and take no memory.
class TopicReading {
 public:
  // Of the topic's record alone. `fetch` outlives it.
  explicit TopicReading(const Fetch& fetch) : fetch_(fetch) {}
  // Of the gaps in a topic whose record is known.
  TopicReading(const Fetch& fetch, const catalog::TopicInfo& info, const TopicState::Gaps& gaps);

  Status Read(const catalog::Catalog& catalog, const shard::TopicLog& log);

  void Hear(const shard::TopicEvent& event);
  void HearOfRecord(std::string_view topic) { overtaken_ = overtaken_ || topic == fetch_.topic; }

  // What was read may be out of date, and must not be used.
  [[nodiscard]] bool overtaken() const { return overtaken_; }
  [[nodiscard]] const catalog::TopicInfo& info() const { return info_; }
  [[nodiscard]] bool has_cursors() const { return !offsets_.empty(); }
  // Whether the group has an offset in any partition. Known only if has_cursors().
  [[nodiscard]] bool established() const { return established_; }
  // What somebody else has put there meanwhile stays.
  void Fill(TopicState* state, int64_t now) const;

 private:
  struct Ends {
    TopicState::Span read{};
    int64_t heard = 0;  // behind the last message that was published meanwhile
  };

  const Fetch& fetch_;
  const std::optional<TableId> id_;  // nothing: the record is to be read
  catalog::TopicInfo info_;
  // By partition. The keys are fixed before Read begins.
  std::map<uint32_t, Ends> spans_;
  std::map<uint32_t, std::optional<int64_t>> offsets_;
  bool established_ = false;
  bool overtaken_ = false;
};

}  // namespace kalamdb::topics
