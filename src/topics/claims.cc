#include "topics/claims.h"

#include <algorithm>

namespace kalamdb::topics {

Claims::Ranges::const_iterator Claims::Find(int64_t offset) const {
  const auto behind = ranges_.upper_bound(offset);
  if (behind == ranges_.begin() || std::prev(behind)->second.end <= offset) return ranges_.end();
  return std::prev(behind);
}

void Claims::SplitAt(int64_t offset) {
  const auto at = Find(offset);
  if (at == ranges_.end() || at->first == offset) return;
  ranges_.emplace(offset, at->second);
  ranges_.at(at->first).end = offset;
}

std::optional<Claims::Claim> Claims::Take(const Request& request, int64_t end) {
  if (request.ordered && NextExpiry(request.now) != kNoTime) return std::nullopt;
  const auto expired = [&](const Ranges::value_type& r) { return r.second.expires <= request.now; };
  const auto first = std::ranges::find_if(ranges_, expired);
  const bool again = first != ranges_.end();
  if (!again && cursor_ >= end) return std::nullopt;
  if (ranges_.size() >= kMaxRanges &&
      ranges_.size() - static_cast<size_t>(std::ranges::count_if(ranges_, expired)) >= kMaxRanges) {
    return std::nullopt;
  }

  Claim claim;
  claim.begin = again ? first->first : cursor_;
  claim.end = again ? first->second.end : end;
  claim.delivery = again ? first->second.deliveries + 1 : 1;
  int64_t limit = request.limit;
  if (request.max_deliveries != 0) {
    if (claim.delivery >= request.max_deliveries) limit = 1;
    claim.dead = claim.delivery > request.max_deliveries && first->second.alone;
  } else if (again) {
    // Nobody counts deliveries, so the batch may go on over what follows.
    for (auto next = std::next(first);
         next != ranges_.end() && next->first == claim.end && expired(*next); ++next) {
      claim.end = next->second.end;
      claim.delivery = std::max(claim.delivery, next->second.deliveries + 1);
    }
    if (claim.end == cursor_) claim.end = std::max(claim.end, end);
  }
  claim.end = std::min(claim.end, claim.begin + limit);

  SplitAt(claim.end);
  Range range{claim.end,       claim.dead ? 0 : request.consumer, request.expires, claim.delivery,
              request.ordered, claim.end == claim.begin + 1,      request.batch};
  if (again) {
    std::vector<std::pair<int64_t, Range>> replaced(first, ranges_.lower_bound(claim.end));
    // Only the newest claim can be undone, so the older ones forget what they replaced.
    for (auto& [begin, former] : replaced) {
      former.replaced = nullptr;
      former.batch = UINT32_MAX;
    }
    range.replaced = std::make_shared<decltype(replaced)>(std::move(replaced));
  }
  ranges_[claim.begin] = std::move(range);
  ranges_.erase(ranges_.upper_bound(claim.begin), ranges_.lower_bound(claim.end));
  cursor_ = std::max(cursor_, claim.end);
  return claim;
}

void Claims::GiveBack(const Request& request, int64_t from) {
  const auto at = Find(from);
  if (at == ranges_.end() || at->second.expires != request.expires) return;
  SplitAt(from);
  Undo(from);
}

void Claims::Undo(int64_t begin) {
  Range& at = ranges_.at(begin);
  const Range never_given{at.end, 0, 0, 0, false};
  const Range claim = std::exchange(at, never_given);
  if (claim.replaced == nullptr) return;
  for (const auto& [former_begin, former] : *claim.replaced) {
    // Acknowledgements may have taken parts of the claim.
    const int64_t from = std::max(former_begin, begin), end = std::min(former.end, claim.end);
    if (from >= end) continue;
    SplitAt(from);
    SplitAt(end);
    (ranges_.at(from) = former).end = end;
  }
}

void Claims::Acknowledge(int64_t upto, ConsumerId consumer) {
  acknowledged_ = std::max(acknowledged_, upto + 1);
  SplitAt(upto + 1);
  const auto named = Find(upto);
  const bool found = named != ranges_.end();
  const bool never_given = upto >= cursor_ || (found && named->second.deliveries == 0);
  if (never_given || (found && named->second.ordered)) return SkipTo(upto + 1);
  if (found) {
    // Only one consumer can acknowledge a message that was delivered once, even if its token has
    // changed.
    if (consumer == 0 || named->second.deliveries == 1) consumer = named->second.consumer;
    // A former holder may have had only a part of this claim.
    consumer == named->second.consumer ? void(ranges_.erase(named)) : Remove(upto);
  }
  if (consumer == 0) return;
  for (auto at = ranges_.begin(); at != ranges_.end() && at->first < upto;) {
    at = at->second.consumer == consumer ? ranges_.erase(at) : std::next(at);
  }
}

void Claims::Remove(int64_t offset) {
  acknowledged_ = std::max(acknowledged_, offset + 1);
  SplitAt(offset);
  SplitAt(offset + 1);
  ranges_.erase(offset);
}

void Claims::SkipTo(int64_t offset) {
  SplitAt(offset);
  ranges_.erase(ranges_.begin(), ranges_.lower_bound(offset));
  cursor_ = std::max(cursor_, offset);
}

void Claims::Release(ConsumerId consumer, uint32_t unsent_batch) {
  for (auto& [begin, range] : ranges_) {
    if (range.consumer != consumer) continue;
    range.expires = 0;
    if (range.batch == unsent_batch) Undo(begin);
  }
}

int64_t Claims::pending() const {
  int64_t messages = 0;
  for (const auto& [begin, range] : ranges_) {
    if (range.deliveries != 0) messages += range.end - begin;
  }
  return messages;
}

bool Claims::HeldBy(ConsumerId consumer, int64_t now) const {
  return std::ranges::any_of(ranges_, [&](const Ranges::value_type& r) {
    return r.second.consumer == consumer && r.second.expires > now;
  });
}

int64_t Claims::NextExpiry(int64_t now) const {
  int64_t next = kNoTime;
  for (const auto& [begin, range] : ranges_) {
    if (range.expires > now) next = std::min(next, range.expires);
  }
  return next;
}

}  // namespace kalamdb::topics
