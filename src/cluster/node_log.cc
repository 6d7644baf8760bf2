// The part of a node that cuts its log; log_retention.h decides when and how far.
#include <algorithm>

#include "cluster/node.h"

namespace kalamdb::cluster {
namespace {

constexpr int64_t kNewLeaderMillis = 3'000;

}  // namespace

void Node::Compact(int64_t now) {
  const LogExtent log = ExtentOf(*log_, replica_->last(), replica_->members_index());
  log_piles_up_.store(log.piles_up(), std::memory_order_relaxed);
  // A leader has applied everything.
  retention_.UpdateWantsSync(log, duties_.duty() == Duty::kLead ? UINT64_MAX : applied_);
  if (const auto cut = retention_.DueCut(log, now, [this, now] { return SlowestMatch(now); })) {
    (void)CutLog(*cut, now);  // the next turn tries again
  }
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
    if (duties_.duty() == Duty::kEnd || HoldsLog() || committed_ < upto) return false;
    // A new leader does not know yet which entries the others lack.
    if (replica_->role() == Consensus::Role::kLeader &&
        (duties_.duty() != Duty::kLead || Now() < membership_.leads_since() + kNewLeaderMillis))
      return false;
    KDB_RETURN_IF_ERROR(CutLog(upto, Now()));
    Publish();
    if (log_->state().base.index < upto) return false;
  }
  KDB_RETURN_IF_ERROR(log_->Reclaim(upto, stopped));
  return true;
}

uint64_t Node::SlowestMatch(int64_t now) {
  return gate_.WithContacts([&](const Contacts& contacts) {
    uint64_t slowest = UINT64_MAX;
    for (const Member& member : contacts.members()) {
      const uint64_t match = replica_->match(member.id);
      if (match != 0 && contacts.IsReached(member.id, now)) slowest = std::min(slowest, match);
    }
    return slowest;
  });
}

Status Node::CutLog(uint64_t cut, int64_t now) {
  cut = retention_.SafeCut(ExtentOf(*log_, replica_->last(), replica_->members_index()), cut,
                           SlowestMatch(now));
  if (cut <= log_->state().base.index) return {};
  KDB_ASSIGN_OR_RETURN(const LogBase base, replica_->BaseAt(cut));
  const Status done = replica_->OnBase(base, now);
  (void)KeepRunningAfter(done);
  return done;
}

}  // namespace kalamdb::cluster
