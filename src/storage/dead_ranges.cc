// See dead_ranges.h.
#include "storage/dead_ranges.h"

#include <algorithm>
#include <exception>
#include <iterator>
#include <utility>

#include "types/row_codec.h"

namespace kalamdb::storage {

DeadRanges::Ranges::iterator DeadRanges::FirstEndingBehind(Ranges& ranges, std::string_view key) {
  const auto behind = ranges.upper_bound(key);
  if (behind == ranges.begin()) return behind;
  const auto before = std::prev(behind);
  return before->second.end > key ? before : behind;
}

bool DeadRanges::Find(ScanKind kind, std::string_view begin, std::string_view end, bool last,
                      const Moment& moment, Range* found) {
  if (size() == 0 || begin >= end) return false;
  const std::lock_guard lock(mutex_);
  Ranges& ranges = of(kind);
  const auto first = FirstEndingBehind(ranges, begin);
  const auto behind = ranges.lower_bound(end);
  const auto holds = [&](const auto& range) { return range.second.since <= moment.sequence; };
  auto it = std::find_if(first, behind, holds);
  if (it == behind) return false;
  if (last) {
    it = behind;
    while (!holds(*--it)) {
    }
  }
  it->second.rank = last_rank_ + it->second.dead;
  found->begin = it->first;
  found->end = it->second.end;
  return true;
}

void DeadRanges::Add(ScanKind kind, std::string_view begin, std::string_view end, uint64_t dead,
                     const Moment& moment) {
  if (begin >= end || begin.size() + end.size() > kMaxRangeBytes) return;
  const std::lock_guard lock(mutex_);
  Ranges& ranges = of(kind);
  try {
    JoinOld(ranges, begin, end);
    SplitAt(ranges, begin);
    SplitAt(ranges, end);
    std::string_view from = begin;
    for (auto next = FirstEndingBehind(ranges, begin);; ++next) {
      const bool at_end = next == ranges.end() || next->first >= end;
      const std::string_view to = at_end ? end : next->first;
      if (from < to) {
        ranges.emplace(from, Entry{std::string(to), dead, begun_, kNotYet, last_rank_ + dead});
      }
      if (at_end) break;
      from = next->second.end;
    }
    for (auto it = ranges.lower_bound(begin); it != ranges.end() && it->first < end; ++it) {
      Entry& range = it->second;
      if (range.since == kNotYet && range.batches <= moment.batches) range.since = moment.sequence;
    }
  } catch (const std::exception&) {
    ranges.clear();  // no memory: what is not known is walked
  }
  Bound();
  uint64_t& tables = tables_[static_cast<size_t>(kind)];
  tables = 0;
  for (const auto& [first, range] : ranges) tables |= TableBit(first);
}

// Splits a range that no snapshot has confirmed yet, so that one part of it can be believed.
void DeadRanges::SplitAt(Ranges& ranges, std::string_view key) {
  const auto it = FirstEndingBehind(ranges, key);
  if (it == ranges.end() || it->first >= key || it->second.since != kNotYet) return;
  it->second.dead /= 2;
  ranges.emplace(key, it->second);
  it->second.end = key;
}

// Merges neighbouring ranges that were believed before. A new range stays separate for a while, so
// that a scan with a slightly older snapshot can still use the ranges beside it.
void DeadRanges::JoinOld(Ranges& ranges, std::string_view begin, std::string_view end) {
  auto it = FirstEndingBehind(ranges, begin);
  for (int i = 0; i < 2 && it != ranges.begin(); ++i) --it;
  while (it != ranges.end() && it->first <= end) {
    const auto next = std::next(it);
    if (next == ranges.end()) return;
    Entry& range = it->second;
    Entry& other = next->second;
    if (range.end != next->first || range.since == kNotYet || other.since == kNotYet) {
      it = next;
      continue;
    }
    range.end = std::move(other.end);
    range.dead += other.dead;
    range.since = std::max(range.since, other.since);
    range.rank = std::max(range.rank, other.rank);
    ranges.erase(next);
  }
}

void DeadRanges::Put(Family family, std::string_view key, std::string_view value) {
  if (family == Family::kRows) {
    Cut(ScanKind::kRowsAndTombstones, key);
    if (!IsTombstone(value)) Cut(ScanKind::kRows, key);
  } else if (family == Family::kSeqs) {
    Cut(ScanKind::kSeqsAndTombstones, key);
    Cut(ScanKind::kSeqs, key);
  }
}

// Takes one key out of its range. The distribution of dead entries is unknown, so each side is
// assumed to have half. Consecutive keys then soon stop leaving new ranges.
void DeadRanges::Cut(ScanKind kind, std::string_view key) noexcept {
  if ((tables_[static_cast<size_t>(kind)] & TableBit(key)) == 0) return;
  Ranges& ranges = of(kind);
  const auto it = FirstEndingBehind(ranges, key);
  if (it == ranges.end() || it->first > key) return;
  Entry& range = it->second;
  try {
    std::string behind(key);
    behind.push_back('\0');
    const bool first = it->first == key;
    const bool last = behind >= range.end;
    if (!first && !last) range.dead /= 2;
    const bool worth_it = range.dead >= kWorthKnowing;
    if (!last && worth_it && size() < kMaxRanges) ranges.emplace(std::move(behind), range);
    if (first || !worth_it) {
      ranges.erase(it);
    } else {
      range.end = key;
    }
  } catch (const std::exception&) {
    ranges.clear();
  }
  Count();
}

void DeadRanges::Count() {
  size_t n = 0;
  for (const Ranges& ranges : ranges_) n += ranges.size();
  size_.store(n, std::memory_order_relaxed);
}

// Evicts the range that saves the least work first. Ranges that stay unused for long are evicted
// too, because new ranks count from the rank of the last evicted range.
void DeadRanges::Bound() {
  for (Count(); size() > kMaxRanges; Count()) {
    Ranges* lowest_of = nullptr;
    Ranges::iterator lowest;
    for (Ranges& ranges : ranges_) {
      for (auto it = ranges.begin(); it != ranges.end(); ++it) {
        if (lowest_of != nullptr && it->second.rank >= lowest->second.rank) continue;
        lowest_of = &ranges;
        lowest = it;
      }
    }
    last_rank_ = lowest->second.rank;
    lowest_of->erase(lowest);
  }
}

}  // namespace kalamdb::storage
