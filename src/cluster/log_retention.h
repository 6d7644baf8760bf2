// Decides when and how far a node cuts its log.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>

namespace kalamdb::cluster {

class StoredLog;

// The size of a log, in indexes of entries.
struct LogExtent {
  uint64_t base = 0, last = 0;
  // The last entry after which more bytes were written than a limit allows; 0: none.
  uint64_t over_unsynced = 0;  // the limit for what the store has not synced
  uint64_t over_kept = 0;      // for what stays for nodes that were away
  uint64_t over_most = 0;      // for what stays for a node that catches up or copies
  uint64_t over_paced = 0;     // for what stays while such a node is paced
  uint64_t members = 0;        // the last change of members; the log cannot be cut before it

  // Whether a node that holds the log back has to hurry, before the log is cut without it.
  [[nodiscard]] bool piles_up() const { return over_paced > base; }
  [[nodiscard]] bool is_too_large() const { return over_most > base; }
};
LogExtent ExtentOf(const StoredLog& log, uint64_t last, uint64_t members);

// Not thread-safe, except where it says so. Times are milliseconds. `slowest` is the lowest match
// of a running node, or UINT64_MAX.
class LogRetention {
 public:
  // Another node is copying the data: for a while the log is cut only at its largest size.
  // Thread-safe, as is IsHeld.
  void Hold(int64_t now);
  [[nodiscard]] bool IsHeld(int64_t now) const { return now < held_until_; }

  // The store has everything up to `position` on its disk.
  void OnDurable(uint64_t position);
  // Sets wants_sync. A store that has not `applied` the old entries yet gains nothing by a sync.
  void UpdateWantsSync(const LogExtent& log, uint64_t applied);
  [[nodiscard]] bool wants_sync() const { return wants_sync_; }  // thread-safe

  // Where the log should be cut now, if anywhere; SafeCut has the last word. It seldom calls
  // `slowest`, which may take a lock.
  [[nodiscard]] std::optional<uint64_t> DueCut(const LogExtent& log, int64_t now,
                                               const std::function<uint64_t()>& slowest) const;
  // Spares the entries that the store lacks on its disk, and up to a limit those of `slowest`.
  [[nodiscard]] uint64_t SafeCut(const LogExtent& log, uint64_t cut, uint64_t slowest) const;

 private:
  // As DueCut, if the members had never changed.
  [[nodiscard]] std::optional<uint64_t> WantedCut(const LogExtent& log, int64_t now,
                                                  const std::function<uint64_t()>& slowest) const;

  uint64_t durable_ = 0;
  std::atomic<int64_t> held_until_ = 0;
  std::atomic<bool> wants_sync_ = false;
};

}  // namespace kalamdb::cluster
