#include "shard/referrer_search.h"

#include <algorithm>
#include <iterator>

#include "storage/keys.h"

namespace kalamdb::shard {
namespace {

// The deleted entries that one move of an iterator may pass. A shorter gap is free: it costs about
// as much as the write that makes the command look.
constexpr int64_t kEntriesPerMove = 128;

}  // namespace

ReferrerSearch::~ReferrerSearch() {
  if (watches_) entries_->Unwatch(this);
}

template <typename Visit>
Result<bool> ReferrerSearch::Walk(const std::string& prefix, std::string* next,
                                  const Visit& visit) {
  const std::string end = storage::PrefixEnd(prefix);
  if (*next == end) return true;
  storage::Iterator it =
      store_->NewIterator(storage::Family::kSeqs, prefix, end, nullptr, kEntriesPerMove);
  while (true) {
    for (it.Seek(*next); it.Valid(); it.Next()) {
      next->assign(it.key()).push_back('\0');
      if (!visit(it.key())) return true;
    }
    if (!it.gave_up()) break;
    *next = std::max(*next, it.gave_up_at());
    // A scan may have passed this gap before, as the one that finds the rows of a cascade.
    const storage::Moment now{.sequence = store_->LastWrite()};
    storage::DeadRanges::Range dead;
    if (store_->dead_ranges().Find(storage::ScanKind::kSeqs, *next, end, /*last=*/false, now,
                                   &dead) &&
        dead.begin <= *next) {
      *next = std::min(dead.end, end);
    }
    if ((allowance_ -= kEntriesPerMove) <= 0) return false;
  }
  KDB_RETURN_IF_ERROR(it.status());
  *next = end;
  return true;
}

Result<bool> ReferrerSearch::AnyRemains(std::vector<std::string>* found) const {
  for (size_t i = found->size(); i-- > 0;) {
    if (entries_->IsRemoved((*found)[i])) continue;
    KDB_ASSIGN_OR_RETURN(const std::string holder, entries_->Holder((*found)[i]));
    if (!holder.empty()) return true;
    std::swap((*found)[i], found->back());
    found->pop_back();
  }
  return false;
}

Result<ReferrerSearch::Found> ReferrerSearch::Find(const std::string& prefix) {
  const IndexEntries::Unwritten unwritten = entries_->UnwrittenWith(prefix);
  if (unwritten.any_added) return Found::kYes;
  std::string next = prefix;
  if (const auto known = by_prefix_.find(prefix); known != by_prefix_.end()) {
    KDB_ASSIGN_OR_RETURN(const bool remains, AnyRemains(&known->second.found));
    if (remains) return Found::kYes;
    next = known->second.next;
  }
  bool remains = false;
  KDB_ASSIGN_OR_RETURN(const bool ended, Walk(prefix, &next, [&](std::string_view entry) {
                         remains = !entries_->IsRemoved(entry);
                         return !remains;
                       }));
  if (ended) return remains ? Found::kYes : Found::kNo;
  // Advance does not start at `next`, because the batch may still write entries before it.
  by_prefix_.try_emplace(prefix, Progress{prefix}).first->second.removed = unwritten.removed;
  unfinished_.push_back(prefix);
  return Found::kUnknown;
}

void ReferrerSearch::Suspend() {
  if (!watches_) entries_->Watch(this);
  watches_ = true;
}

void ReferrerSearch::OnEntryAdded(const std::string& entry) {
  // Two FOREIGN KEYs may share an index, so one prefix may begin with another. A prefix of `start`
  // is also a prefix of every key between itself and `start`.
  std::string_view start = entry;
  while (!entry_added_) {
    const auto behind = by_prefix_.upper_bound(start);
    if (behind == by_prefix_.begin()) return;
    const std::string& before = std::prev(behind)->first;
    entry_added_ = start.starts_with(before);
    start = {start.begin(), std::ranges::mismatch(start, before).in1};
  }
}

Result<bool> ReferrerSearch::Advance() {
  if (entry_added_) return Status(ErrorCode::kRetry, "a row came that refers to a removed key");
  allowance_ = kAllowance;
  for (; !unfinished_.empty(); unfinished_.pop_back()) {
    Progress& progress = by_prefix_.at(unfinished_.back());
    // One entry more than the command removes is enough to refuse it.
    const auto goes_on = [&] {
      return allowance_ > 0 && progress.found.size() <= progress.removed;
    };
    if (goes_on()) {
      allowance_ -= kEntriesPerMove;
      KDB_RETURN_IF_ERROR(Walk(unfinished_.back(), &progress.next, [&](std::string_view entry) {
                            progress.found.emplace_back(entry);
                            --allowance_;
                            return goes_on();
                          }).status());
    }
    if (allowance_ <= 0) return false;
  }
  allowance_ = kAllowance;
  return true;
}

}  // namespace kalamdb::shard
