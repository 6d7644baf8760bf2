#include "topics/topic_reading.h"

#include <algorithm>

namespace kalamdb::topics {

TopicReading::TopicReading(const Fetch& fetch, const catalog::TopicInfo& info,
                           const TopicState::Gaps& gaps)
    : fetch_(fetch), id_(info.id), info_(info) {
  for (const uint32_t partition : gaps.spans) spans_.try_emplace(partition);
  for (const uint32_t partition : gaps.cursors) offsets_.try_emplace(partition);
}

Status TopicReading::Read(const catalog::Catalog& catalog, const shard::TopicLog& log) {
  if (!id_) {
    KDB_ASSIGN_OR_RETURN(info_, catalog.FindTopic(fetch_.topic));
    return {};
  }
  for (auto& [partition, ends] : spans_) {
    KDB_ASSIGN_OR_RETURN(const shard::Extent extent, log.ExtentOf({*id_, partition}));
    ends.read = {extent.begin.offset, extent.end.offset};
  }
  for (auto& [partition, offset] : offsets_) {
    KDB_ASSIGN_OR_RETURN(offset, log.OffsetOf({*id_, partition}, fetch_.group));
    established_ = established_ || offset.has_value();
  }
  if (has_cursors() && !established_) {
    KDB_ASSIGN_OR_RETURN(established_, log.HasGroup(*id_, fetch_.group));
  }
  return {};
}

void TopicReading::Hear(const shard::TopicEvent& event) {
  if (event.id.topic != id_) return;
  if (event.kind == shard::TopicEvent::Kind::kPublished) {
    const auto span = spans_.find(event.id.partition);
    if (span != spans_.end()) span->second.heard = event.next;
  } else if (event.group == fetch_.group && offsets_.contains(event.id.partition)) {
    overtaken_ = true;
  }
}

void TopicReading::Fill(TopicState* state, int64_t now) const {
  for (const auto& [partition, ends] : spans_)
    state->AddSpan(partition, {ends.read.begin, std::max(ends.read.end, ends.heard)});
  for (const auto& [partition, offset] : offsets_) state->AddCursor(fetch_, partition, offset, now);
}

}  // namespace kalamdb::topics
