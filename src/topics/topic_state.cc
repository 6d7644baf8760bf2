#include "topics/topic_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

namespace kalamdb::topics {
namespace {

int64_t OffsetOf(const Start& start, const TopicState::Span& span) {
  switch (start.kind) {
    case Start::Kind::kLatest:
      return span.end;
    case Start::Kind::kEarliest:
      return 0;
    case Start::Kind::kOffset:
      break;
  }
  return start.offset;
}

}  // namespace

std::vector<uint32_t> TopicState::PartitionsOf(std::optional<uint32_t> named) const {
  std::vector<uint32_t> partitions(named ? 1 : info.partitions);
  std::iota(partitions.begin(), partitions.end(), named.value_or(0));
  return partitions;
}

Result<TopicState::Gaps> TopicState::GapsFor(const Fetch& fetch) const {
  if (fetch.partition && *fetch.partition >= info.partitions) {
    return Status(ErrorCode::kInvalidInput, fmt::format("Topic '{}' has the partitions 0 to {}",
                                                        info.name, info.partitions - 1));
  }
  if (!fetch.partition && (fetch.group.empty() || fetch.start.kind == Start::Kind::kOffset)) {
    return Status(ErrorCode::kInvalidInput,
                  "Any partition can be asked for only by a group, from the earliest or the latest "
                  "message");
  }
  Gaps gaps;
  Cursors::key_type key(fetch.group, 0);
  // `one_at_a_time` also looks at the group's cursors in the other partitions.
  for (const uint32_t partition :
       PartitionsOf(fetch.one_at_a_time ? std::nullopt : fetch.partition)) {
    key.second = partition;
    const bool asked = fetch.partition.value_or(partition) == partition;
    const bool has_cursor = cursors_.contains(key);
    if ((asked || has_cursor) && !spans_.contains(partition)) gaps.spans.push_back(partition);
    if (asked && !has_cursor && !fetch.group.empty()) gaps.cursors.push_back(partition);
  }
  return gaps;
}

void TopicState::AddCursor(const Fetch& fetch, uint32_t partition, std::optional<int64_t> stored,
                           int64_t now) {
  const auto span = spans_.find(partition);
  if (span == spans_.end()) return;
  const Claims claims(stored.value_or(OffsetOf(fetch.start, span->second)));
  cursors_.try_emplace({fetch.group, partition},
                       Cursor{claims, stored, fetch.start.kind == Start::Kind::kOffset, now});
}

Status TopicState::NoteDeleted(uint32_t partition, int64_t offset, Span read) {
  // Both ends only rise, and memory may have heard of more since.
  if (const auto known = spans_.find(partition); known != spans_.end()) {
    Span& span = known->second;
    span = {std::max(span.begin, read.begin), std::max(span.end, read.end)};
  }
  // A topic that was just dropped has nothing at all.
  if (offset < read.begin || read.end == 0) return {};
  return Corruption(fmt::format("partition {} of topic '{}' lacks the message at offset {}",
                                partition, info.name, offset));
}

Cursor* TopicState::Find(const std::string& group, uint32_t partition) {
  const auto found = cursors_.find({group, partition});
  return found == cursors_.end() ? nullptr : &found->second;
}

Cursor& TopicState::Use(const std::string& group, uint32_t partition, int64_t now) {
  Cursor& cursor = cursors_.at({group, partition});
  cursor.used = now;
  return cursor;
}

Selection TopicState::SelectIn(uint32_t partition, const Fetch& fetch,
                               const Claims::Request& request, bool may_take) {
  const Span span = SpanOf(partition);
  Selection selection;
  selection.partition = partition;
  selection.empty_offset = OffsetOf(fetch.start, span);
  if (fetch.group.empty()) {
    const int64_t begin = std::max(selection.empty_offset, span.begin);
    if (may_take && begin < span.end) {
      selection.claim = Claims::Claim{begin, std::min(span.end, begin + request.limit)};
    }
    return selection;
  }
  Cursor& cursor = Use(fetch.group, partition, request.now);
  if (cursor.stored) selection.empty_offset = *cursor.stored;
  cursor.claims.SkipTo(span.begin);
  if (may_take) selection.claim = cursor.claims.Take(request, span.end);
  if (!selection.claim) selection.next_expiry = cursor.claims.NextExpiry(request.now);
  return selection;
}

Selection TopicState::Select(const Fetch& fetch, const Claims::Request& request) {
  bool may_take = request.limit > 0;
  if (fetch.one_at_a_time) {
    for (uint32_t partition = 0; may_take && partition < info.partitions; ++partition) {
      Cursor* const cursor = Find(fetch.group, partition);
      if (cursor == nullptr) continue;
      // Nobody holds what retention has deleted, and its acknowledgement would wake no fetch.
      cursor->claims.SkipTo(SpanOf(partition).begin);
      may_take = !cursor->claims.HeldBy(fetch.consumer, request.now);
    }
  }
  if (fetch.partition) return SelectIn(*fetch.partition, fetch, request, may_take);
  // A new group begins in all partitions at the same moment. Those take turns: the one whose turn
  // is longest ago comes first.
  std::vector<std::pair<uint64_t, uint32_t>> order;
  Selection none;
  none.nothing_for_group = may_take;
  for (uint32_t partition = 0; partition < info.partitions; ++partition) {
    const Selection looked = SelectIn(partition, fetch, request, false);
    none.next_expiry = std::min(none.next_expiry, looked.next_expiry);
    const Cursor& cursor = *Find(fetch.group, partition);
    if (may_take && cursor.claims.floor() < spans_.at(partition).end) {
      order.emplace_back(cursor.turn, partition);
    }
  }
  std::ranges::sort(order);
  for (const auto& [turn, partition] : order) {
    const Selection selection = SelectIn(partition, fetch, request, true);
    if (!selection.claim) continue;
    Find(fetch.group, partition)->turn = ++turns_;
    return selection;
  }
  return none;
}

bool TopicState::Apply(const shard::TopicEvent& event) {
  using Kind = shard::TopicEvent::Kind;
  if (event.kind == Kind::kPublished) {
    const auto span = spans_.find(event.id.partition);
    if (span != spans_.end()) span->second.end = std::max(span->second.end, event.next);
    return true;
  }
  if (event.kind == Kind::kGroupDropped) {
    cursors_.erase({event.group, event.id.partition});
    return true;
  }
  Cursor* const cursor = Find(event.group, event.id.partition);
  // A fetch may wait with a cursor that was trimmed.
  if (cursor == nullptr) return event.kind == Kind::kReset;
  const size_t ranges = cursor->claims.ranges();
  if (event.kind == Kind::kReset) cursor->claims = Claims(event.next);
  cursor->claims.SkipTo(event.next);
  cursor->stored = event.next;
  return event.kind == Kind::kReset || cursor->claims.ranges() < ranges;
}

void TopicState::Alter(catalog::TopicInfo now) {
  info = std::move(now);
  spans_.clear();
}

void TopicState::Release(const Fetch& fetch) {
  ForEachCursor(fetch.group,
                [&](Cursor& cursor) { cursor.claims.Release(fetch.consumer, fetch.batch); });
}

void TopicState::NoteUse(const std::string& group, int64_t now) {
  ForEachCursor(group, [now](Cursor& cursor) { cursor.used = now; });
}

void TopicState::ForgetUnstoredStarts(const Fetch& fetch) {
  for (const uint32_t partition : PartitionsOf(fetch.partition)) {
    const Cursor* const cursor = Find(fetch.group, partition);
    if (cursor != nullptr && !cursor->stored && !cursor->began_at_offset &&
        cursor->claims.ranges() == 0) {
      cursors_.erase({fetch.group, partition});
    }
  }
}

void TopicState::Trim(int64_t now, int64_t unused_millis) {
  std::erase_if(cursors_, [&](const Cursors::value_type& entry) {
    const Cursor& cursor = entry.second;
    if (cursor.claims.NextExpiry(now) != kNoTime) return false;
    if (cursor.used < now - unused_millis) return true;
    if (cursor.claims.ranges() != 0 || !cursor.stored) return false;
    // A cursor skips deleted messages without storing that.
    const auto span = spans_.find(entry.first.second);
    const int64_t first = span == spans_.end() ? 0 : span->second.begin;
    return cursor.claims.floor() <= std::max(*cursor.stored, first);
  });
}

size_t TopicState::memory_bytes() const {
  constexpr size_t kNodeBytes = 32, kRangeBytes = 72;
  size_t bytes = sizeof *this + spans_.size() * (kNodeBytes + sizeof(Span) + sizeof(size_t));
  for (const auto& [key, cursor] : cursors_) {
    bytes += kNodeBytes + sizeof key + key.first.size() + sizeof cursor +
             cursor.claims.ranges() * kRangeBytes;
  }
  return bytes;
}

}  // namespace kalamdb::topics
