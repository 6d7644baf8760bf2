// The key ranges in which scans found only dead entries: our tombstones, and keys that RocksDB has
// deleted but not yet compacted away. Later scans skip these ranges, so reading the front of a
// queue costs only the entries that died since the last scan. The ranges are not stored: after a
// restart the first scan walks over everything.
//
// A range is valid for the snapshot on which a scan found it. A scan on a newer snapshot may use it
// only if no row was written into it in between. Three rules ensure this.
//
//   1. Before a batch is written, the keys that it puts are taken out of the ranges. So a range
//      holds no row of a batch that began after it was added.
//   2. A batch that began before may have put a row that the scan's snapshot does not have. So a
//      range is believed only once it was found dead on a snapshot that has all batches that had
//      begun when it was added: at once if there were no others, else when the next scan walks
//      over it.
//   3. Snapshots older than that one do not use it.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "storage/keys.h"

namespace kalamdb::storage {

// Describes which writes a snapshot contains.
struct Moment {
  uint64_t sequence = 0;  // RocksDB's: everything up to it, nothing behind it
  uint64_t batches = 0;   // at least the number that HotStore::Write had written before
};

// What a scan walks and looks for. All else in that family is dead to it.
enum class ScanKind : uint8_t { kRows, kRowsAndTombstones, kSeqs, kSeqsAndTombstones };
inline constexpr size_t kScanKinds = 4;

// Thread-safe.
class DeadRanges {
 public:
  // With fewer dead entries than this, walking over them is faster than looking up a range.
  static constexpr uint64_t kWorthKnowing = 128;
  static constexpr size_t kMaxRanges = 256;
  // The limit for the two keys of a range together.
  static constexpr size_t kMaxRangeBytes = 1024;

  struct Range {
    std::string begin, end;
  };

  // Finds the first range, or the `last`, that overlaps [begin, end) and is valid for a snapshot of
  // `moment`. Finds none if `begin` is not before `end`.
  bool Find(ScanKind kind, std::string_view begin, std::string_view end, bool last,
            const Moment& moment, Range* found);
  // A scan on a snapshot of that moment has found `dead` dead entries and no other in [begin, end),
  // which lies within one table.
  void Add(ScanKind kind, std::string_view begin, std::string_view end, uint64_t dead,
           const Moment& moment);

  // Call BeginBatch and EndBatch around the write of each batch, one batch at a time.
  // `for_each_put(visit)` calls visit(family, key, value) for all that the batch puts. Returns the
  // batch's number, as Moment::batches counts.
  template <typename ForEachPut>
  uint64_t BeginBatch(const ForEachPut& for_each_put) {
    const std::lock_guard lock(mutex_);
    ++begun_;
    if (size() == 0) return begun_;
    for_each_put([this](Family family, std::string_view key, std::string_view value) {
      Put(family, key, value);
    });
    return begun_;
  }
  void EndBatch() { written_.store(begun_, std::memory_order_release); }
  [[nodiscard]] uint64_t batches_written() const {
    return written_.load(std::memory_order_acquire);
  }

  [[nodiscard]] size_t size() const { return size_.load(std::memory_order_relaxed); }

 private:
  static constexpr uint64_t kNotYet = UINT64_MAX;

  struct Entry {
    std::string end;
    uint64_t dead;             // entries in it, about
    uint64_t batches;          // that had begun when it was added
    uint64_t since = kNotYet;  // sequence of the oldest snapshot that may use it
    uint64_t rank = 0;         // the lowest goes first
  };
  using Ranges = std::map<std::string, Entry, std::less<>>;  // by begin; none overlap

  // A bit for the key's table, to tell quickly that most tables have no range.
  static uint64_t TableBit(std::string_view key) {
    constexpr size_t kLastOfId = sizeof(TableId) - 1;
    return uint64_t{1} << (key.size() > kLastOfId ? key[kLastOfId] & 63 : 0);
  }

  Ranges& of(ScanKind kind) { return ranges_[static_cast<size_t>(kind)]; }
  static Ranges::iterator FirstEndingBehind(Ranges& ranges, std::string_view key);
  static void SplitAt(Ranges& ranges, std::string_view key);
  static void JoinOld(Ranges& ranges, std::string_view begin, std::string_view end);
  void Put(Family family, std::string_view key, std::string_view value);
  void Cut(ScanKind kind, std::string_view key) noexcept;
  void Bound();
  void Count();

  std::mutex mutex_;
  std::array<Ranges, kScanKinds> ranges_;
  std::array<uint64_t, kScanKinds> tables_{};  // their TableBits, and some that are no longer true
  uint64_t begun_ = 0;      // batches; changed under mutex_ by the thread that writes
  uint64_t last_rank_ = 0;  // of the range that went last
  std::atomic<uint64_t> written_{0};
  std::atomic<size_t> size_{0};
};

}  // namespace kalamdb::storage
