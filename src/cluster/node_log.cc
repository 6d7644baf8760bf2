// When and how far a node cuts its log.
#include <algorithm>

#include "cluster/node.h"

namespace kalamdb::cluster {
namespace {

// Entries that stay for nodes that were away; a node that was away for longer takes a copy of the
// data.
constexpr uint64_t kKeptEntries = 50'000;
constexpr uint64_t kEntriesPerCut = 5'000;
constexpr uint64_t kKeptBytes = 1ULL << 30;
// A node that catches up holds the log back until the log has this size.
constexpr uint64_t kMostBytes = 8 * kKeptBytes;
constexpr int64_t kHoldMillis = 60'000;
constexpr int64_t kNewLeaderMillis = 3'000;
// The limit for entries that the store has not synced.
constexpr uint64_t kUnsyncedBytes = 64 << 20;

}  // namespace

void Node::Compact(int64_t now) {
  const uint64_t old = log_->LastIndexBeforeTail(kUnsyncedBytes);
  wants_sync_ = old > durable_ && (duty_ == Duty::kLead || old <= applied_);
  const uint64_t begins = log_->state().base.index;
  // A node that copies again and again must not fill this one's disk.
  if (now < holds_log_until_) {
    if (const uint64_t cut = log_->LastIndexBeforeTail(kMostBytes); cut > begins)
      (void)CutLog(cut, now);
    return;
  }
  const uint64_t last = replica_->last();
  const uint64_t too_long = log_->LastIndexBeforeTail(kKeptBytes);
  const uint64_t wanted = std::max(too_long, last > kKeptEntries ? last - kKeptEntries : 0);
  if (too_long <= begins && wanted < begins + kEntriesPerCut) return;
  const uint64_t cut = SafeCut(wanted, now);
  // A cut costs a sync, so the log does not follow each step of a node that catches up.
  const bool for_size =
      (too_long > begins && cut >= too_long) || log_->LastIndexBeforeTail(kMostBytes) > begins;
  if (!for_size && cut < begins + kEntriesPerCut) return;
  (void)CutLog(cut, now);  // the next turn tries again
}

Result<uint64_t> Node::FlushStore(storage::HotStore* store) {
  KDB_ASSIGN_OR_RETURN(const uint64_t position, shard::ReadLogPosition(*store));
  KDB_RETURN_IF_ERROR(store->FlushMemtables());
  OnDurable(position);
  return position;
}

Result<uint64_t> Node::Purge(uint64_t upto) {
  std::unique_lock lock(mutex_);
  KDB_RETURN_IF_ERROR(CutLog(upto, Now()));
  Publish();
  const uint64_t base = log_->state().base.index;
  lock.unlock();
  KDB_RETURN_IF_ERROR(log_->Reclaim(base, nullptr));
  return base;
}

uint64_t Node::CutFor(uint64_t entry) const {
  const std::lock_guard lock(mutex_);
  return entry <= log_->state().base.index ? entry : std::max(entry, replica_->members_index());
}

Result<bool> Node::WipeLog(uint64_t upto, std::atomic<bool>* stopped) {
  {
    const std::lock_guard lock(mutex_);
    // After a start, the store is ahead of what the replica knows to be committed.
    if (duty_ == Duty::kEnd || HoldsLog() || committed_ < upto) return false;
    // A new leader does not know yet which entries the others lack.
    if (replica_->role() == Consensus::Role::kLeader &&
        (duty_ != Duty::kLead || Now() < leads_since_ + kNewLeaderMillis))
      return false;
    KDB_RETURN_IF_ERROR(CutLog(upto, Now()));
    Publish();
    if (log_->state().base.index < upto) return false;
  }
  KDB_RETURN_IF_ERROR(log_->Reclaim(upto, stopped));
  return true;
}

uint64_t Node::SafeCut(uint64_t cut, int64_t now) const {
  const std::lock_guard lock(inbox_mutex_);
  for (const Member& member : contacts_.members()) {
    if (!contacts_.WasHeardRecently(member.id, now)) continue;
    if (const uint64_t match = replica_->match(member.id); match != 0) cut = std::min(cut, match);
  }
  return std::min(std::max(cut, log_->LastIndexBeforeTail(kMostBytes)), durable_);
}

Status Node::CutLog(uint64_t cut, int64_t now) {
  cut = SafeCut(cut, now);
  if (cut <= log_->state().base.index) return {};
  KDB_ASSIGN_OR_RETURN(const LogBase base, replica_->BaseAt(cut));
  const Status done = replica_->OnBase(base, now);
  (void)KeepRunningAfter(done);
  return done;
}

void Node::HoldLog() { holds_log_until_ = Now() + kHoldMillis; }

}  // namespace kalamdb::cluster
