// What one replica of a Raft group has to remember: its term, its vote, and the entries of its log.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::cluster {

enum class EntryKind : uint8_t {
  kRecord = 1,   // a commit record
  kBarrier = 2,  // nothing: the beginning of a term
  kMembers = 3,  // who belongs to the group from here on
};

struct LogEntry {
  uint64_t term = 0;
  EntryKind kind = EntryKind::kRecord;
  std::string data;
};

// A LogEntry whose data somebody else owns.
struct EntryView {
  uint64_t term = 0;
  EntryKind kind = EntryKind::kRecord;
  std::string_view data;

  [[nodiscard]] LogEntry Copy() const { return {term, kind, std::string(data)}; }
};

// What came before the first entry that a log still has.
struct LogBase {
  uint64_t index = 0, term = 0;  // of the last entry before it
  uint64_t members_index = 0;    // of the entry that named `members`
  std::string members;           // as the consensus library encodes them
};

struct ReplicaState {
  // A random number that the first node draws, and that copies inherit. Logs with different numbers
  // have nothing in common, whatever their terms and indexes say. 0 in older clusters.
  uint64_t history = 0;
  uint64_t term = 0;  // the latest that was seen; 0: the log was never used
  uint64_t vote = 0;  // for whom, in that term; 0: for nobody
  LogBase base;
  uint64_t last = 0;  // index of the last entry; base.index when there is none
};

// Whatever a call changes is on the disk when it returns. Not thread-safe.
class ReplicaLog {
 public:
  virtual ~ReplicaLog() = default;
  [[nodiscard]] virtual const ReplicaState& state() const = 0;
  virtual Status SetVote(uint64_t term, uint64_t vote) = 0;
  // Stores `entries` from index `first` on, and drops all earlier stored entries from that index
  // on.
  virtual Status Append(uint64_t first, std::span<const EntryView> entries) = 0;
  // kNotFound: it is not, or no longer, in the log.
  virtual Result<LogEntry> Read(uint64_t index) const = 0;
  // Visits the entries from `first` on, until `visit` returns false or the log ends. Far cheaper
  // than a Read of each. kNotFound: `first` is no longer in the log.
  using Visit = std::function<bool(const EntryView& entry)>;
  virtual Status Scan(uint64_t first, const Visit& visit) const = 0;
  // Entries up to `base.index` go. An empty log begins there.
  virtual Status SetBase(const LogBase& base) = 0;
};

}  // namespace kalamdb::cluster
