#include "cluster/reclaimer.h"

#include <algorithm>
#include <utility>

#include "catalog/meta_keys.h"

namespace kalamdb::cluster {
namespace {

using storage::Family;

// The pause before a new order is looked at, and while readers or other nodes hold one up.
constexpr int64_t kShortPauseMillis = 1000;
constexpr int64_t kPauseAfterErrorMillis = 30'000;

}  // namespace

void Reclaimer::Start() {
  deps_.executor->AddMetaListener(this);
  RunBy(Now() + kShortPauseMillis);
}

Status Reclaimer::Order(std::string_view job, const storage::ReclaimRequest& request) {
  const std::lock_guard lock(ordering_);
  KDB_ASSIGN_OR_RETURN(const uint64_t position, shard::ReadLogPosition(*deps_.store));
  catalog::MetaChange change;
  change.batch.Put(Family::kMeta, catalog::ReclaimOrderKey(position),
                   EncodeReclaimOrder({position, deps_.node->options().id,
                                       deps_.clock->WallMillis(), request, std::string(job)}));
  return deps_.executor->Execute(std::move(change));
}

bool Reclaimer::Keeps(std::string_view key) const {
  return key.starts_with(catalog::kReclaimOrderPrefix);
}

void Reclaimer::OnRecordChanged(const catalog::MetaRecordChange&) {
  RunBy(Now() + kShortPauseMillis);
}

void Reclaimer::RunBy(int64_t time) {
  const std::lock_guard lock(mutex_);
  if (stopped_ || time >= next_run_) return;
  deps_.call_after(std::max<int64_t>(0, time - Now()), [this, time] { OnTimer(time); });
  next_run_ = time;
}

void Reclaimer::OnTimer(int64_t time) {
  {
    const std::lock_guard lock(mutex_);
    if (time != next_run_) return;  // an earlier timer has taken its place
    next_run_ = INT64_MAX;
    if (!running_ && deps_.run_on_worker([this] { Run(); })) {
      running_ = true;
      return;
    }
  }
  RunBy(Now() + kShortPauseMillis);
}

void Reclaimer::Run() {
  int64_t next = INT64_MAX;
  const auto after_error = [this](std::string_view why) {
    if (!stopped_)
      deps_.log->Repeated(LogLevel::kWarn, "cluster",
                          "deleted data stays on this node's disk for now: {}", why);
    return Now() + kPauseAfterErrorMillis;
  };
  try {
    if (const Status found = FindOrders(); !found.ok()) next = after_error(found.message());
    for (auto it = orders_.begin(); it != orders_.end() && !stopped_;) {
      Progress& progress = it->second;
      if (progress.next_attempt <= Now()) {
        const Result<int64_t> pause = Attempt(it->first, &progress);
        if (pause.ok() && *pause == 0) {
          it = orders_.erase(it);
          continue;
        }
        progress.next_attempt = pause.ok() ? Now() + *pause : after_error(pause.status().message());
      }
      next = std::min(next, progress.next_attempt);
      ++it;
    }
  } catch (const std::exception& e) {
    next = after_error(e.what());
  }
  {
    const std::lock_guard lock(mutex_);
    running_ = false;
  }
  RunBy(next);
}

Status Reclaimer::FindOrders() {
  const std::string_view prefix = catalog::kReclaimOrderPrefix;
  storage::Iterator it =
      deps_.store->NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), nullptr);
  const Progress fresh{.deleted_by = deps_.store->LastWrite()};
  for (it.SeekToFirst(); it.Valid(); it.Next()) orders_.emplace(it.key(), fresh);
  return it.status();
}

Result<int64_t> Reclaimer::Attempt(const std::string& key, Progress* progress) {
  std::string record;
  KDB_RETURN_IF_ERROR(deps_.store->Get(Family::kMeta, key, nullptr, &record).status());
  KDB_ASSIGN_OR_RETURN(const ReclaimOrder order, DecodeReclaimOrder(record));
  if (!progress->store_done) {
    KDB_ASSIGN_OR_RETURN(progress->store_done, ReclaimStore(order, progress->deleted_by));
    if (!progress->store_done) return kShortPauseMillis;
    // The order does not name the erased files. Nobody reads them any more, so they are among the
    // unread copies.
    // A failure is reported below, so that it does not delay the wiping of the log.
    if (order.request.thorough) progress->cache_done = deps_.storages->DropUnreadCopies().ok();
    // Only here, so that a wrong clock cannot make it wait more than once.
    const int64_t age = std::max<int64_t>(0, deps_.clock->WallMillis() - order.given_millis);
    if (order.request.thorough && age < deps_.erasure_delay_millis)
      return deps_.erasure_delay_millis - age;
  }
  if (order.request.thorough) {
    KDB_ASSIGN_OR_RETURN(const bool wiped, WipeLog(order.position));
    if (!wiped) return kShortPauseMillis;
    if (!progress->cache_done) KDB_RETURN_IF_ERROR(deps_.storages->DropUnreadCopies());
    KDB_ASSIGN_OR_RETURN(const bool swept, deps_.has_swept_vectors(progress->deleted_by));
    if (!swept) return kShortPauseMillis;
    deps_.log->Info("cluster", "what job {} has erased is wiped from this node's disk", order.job);
  } else if (order.request.closed && order.node != deps_.node->options().id) {
    // Tables were dropped. The job removes their files only from the cache of its own node.
    KDB_RETURN_IF_ERROR(deps_.storages->DropUnreadCopies());
  }
  // This write is not in the log: each node removes its own copy of the order.
  storage::WriteBatch done;
  done.Delete(Family::kMeta, key);
  KDB_RETURN_IF_ERROR(deps_.store->Write(done, /*sync=*/false));
  return 0;
}

// False: somebody still reads the deleted keys.
Result<bool> Reclaimer::ReclaimStore(ReclaimOrder order, uint64_t deleted_by) {
  // The job has done it here. An erasure does not rely on that: the store may be a copy by now.
  if (order.node == deps_.node->options().id && !order.request.thorough) return true;
  if (deps_.store->IsReadBefore(deleted_by)) return false;
  // After a power loss, a table must not be back without the files that go now.
  KDB_ASSIGN_OR_RETURN(durable_, deps_.node->FlushStore(deps_.store));
  order.request.deleted_by = deleted_by;
  order.request.stopped = &stopped_;
  KDB_ASSIGN_OR_RETURN(const storage::Reclaimed reclaimed, deps_.store->Reclaim(order.request));
  return !reclaimed.waits;
}

// False: not yet.
Result<bool> Reclaimer::WipeLog(uint64_t position) {
  Node& node = *deps_.node;
  KDB_ASSIGN_OR_RETURN(const uint64_t applied, shard::ReadLogPosition(*deps_.store));
  if (position >= applied) return true;  // the order came with a backup, and speaks of another log
  const uint64_t cut = node.CutFor(position);
  if (applied < cut) {
    // Only a record moves the leader's store past a change of members, so it commits an empty one.
    catalog::MetaChange nothing;
    nothing.batch.Delete(Family::kMeta, "");
    if (node.gate().HoldsLeaderLease())
      KDB_RETURN_IF_ERROR(deps_.executor->Execute(std::move(nothing)));
    return false;
  }
  if (durable_ < cut) {
    KDB_ASSIGN_OR_RETURN(durable_, node.FlushStore(deps_.store));
  }
  KDB_ASSIGN_OR_RETURN(const bool wiped, node.WipeLog(cut, &stopped_));
  if (!wiped) return false;
  // A copy that has begun meanwhile may have the old files. The order then stays, so that it is
  // copied too.
  return deps_.copies->RemoveAll();
}

}  // namespace kalamdb::cluster
