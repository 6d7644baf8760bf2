#include "cluster/log_retention.h"

#include <algorithm>

#include "cluster/stored_log.h"

namespace kalamdb::cluster {
namespace {

// Entries that stay for nodes that were away; a node that was away for longer takes a copy of the
// data.
constexpr uint64_t kKeptEntries = 50'000;
constexpr uint64_t kEntriesPerCut = 5'000;
constexpr uint64_t kKeptBytes = 1ULL << 30;
// A node that catches up holds the log back until the log has this size.
constexpr uint64_t kMostBytes = 8 * kKeptBytes;
constexpr uint64_t kPacedBytes = 2 * kKeptBytes;
constexpr int64_t kHoldMillis = 60'000;
// The limit for entries that the store has not synced.
constexpr uint64_t kUnsyncedBytes = 64 << 20;

}  // namespace

LogExtent ExtentOf(const StoredLog& log, uint64_t last, uint64_t members) {
  return {.base = log.state().base.index,
          .last = last,
          .over_unsynced = log.LastIndexBeforeTail(kUnsyncedBytes),
          .over_kept = log.LastIndexBeforeTail(kKeptBytes),
          .over_most = log.LastIndexBeforeTail(kMostBytes),
          .over_paced = log.LastIndexBeforeTail(kPacedBytes),
          .members = members};
}

void LogRetention::Hold(int64_t now) { held_until_ = now + kHoldMillis; }

void LogRetention::OnDurable(uint64_t position) {
  durable_ = std::max(durable_, position);
  wants_sync_ = false;
}

void LogRetention::UpdateWantsSync(const LogExtent& log, uint64_t applied) {
  wants_sync_ = log.over_unsynced > durable_ && log.over_unsynced <= applied;
}

std::optional<uint64_t> LogRetention::DueCut(const LogExtent& log, int64_t now,
                                             const std::function<uint64_t()>& slowest) const {
  const std::optional<uint64_t> cut = WantedCut(log, now, slowest);
  if (!cut || *cut >= log.members) return cut;
  // A node that has just lost its vote may need the entries before the change, so the cut waits.
  // But members that change again and again must not keep the log from ever being cut.
  const bool overdue = *cut >= log.base + kKeptEntries || log.is_too_large();
  return overdue ? std::optional(log.members) : std::nullopt;
}

std::optional<uint64_t> LogRetention::WantedCut(const LogExtent& log, int64_t now,
                                                const std::function<uint64_t()>& slowest) const {
  if (IsHeld(now)) {
    // A node that copies again and again must not fill this one's disk.
    if (log.is_too_large()) return log.over_most;
    return std::nullopt;
  }
  const bool large = log.over_kept > log.base;
  const uint64_t wanted =
      std::max(log.over_kept, log.last > kKeptEntries ? log.last - kKeptEntries : 0);
  if (!large && wanted < log.base + kEntriesPerCut) return std::nullopt;
  const uint64_t cut = SafeCut(log, wanted, slowest());
  // A cut costs a sync, so the log does not follow each step of a node that catches up.
  const bool for_size = (large && cut >= log.over_kept) || log.is_too_large();
  if (!for_size && cut < log.base + kEntriesPerCut) return std::nullopt;
  return cut;
}

uint64_t LogRetention::SafeCut(const LogExtent& log, uint64_t cut, uint64_t slowest) const {
  return std::min(std::max(std::min(cut, slowest), log.over_most), durable_);
}

}  // namespace kalamdb::cluster
