// Scans go around what is dead, and never around a row.
#include "storage/row_walk.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <random>
#include <thread>

#include "../base/sized.h"
#include "base/bytes.h"
#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

constexpr ScanKind kKinds[] = {ScanKind::kRows, ScanKind::kRowsAndTombstones, ScanKind::kSeqs,
                               ScanKind::kSeqsAndTombstones};

std::string KeyOf(uint32_t id) {
  std::string key;
  AppendBigEndian32(&key, id);
  return key;
}

// The rows of one owner, written as the shard's writer does, with what every version of them was.
class Part {
 public:
  enum class State : uint8_t { kAbsent, kLive, kTombstone };
  struct Version {
    int64_t number;  // of the batch
    State state;
    int64_t seq;
  };

  Part(HotStore* store, std::string_view owner)
      : store_(store), counter_(owner), prefix_(OwnerPrefix(1, owner)) {}

  // One batch. A row that there is not cannot be deleted, and only tombstones are purged.
  void Set(uint32_t from, uint32_t to, State state) {
    WriteBatch batch;
    {
      const std::lock_guard lock(mutex_);
      ++number_;
      for (uint32_t id = from; id < to; ++id) {
        std::vector<Version>& versions = rows_[id];
        const Version old = versions.empty() ? Version{0, State::kAbsent, 0} : versions.back();
        if (state == State::kTombstone && old.state != State::kLive) continue;
        if (state == State::kAbsent && old.state != State::kTombstone) continue;
        if (old.state != State::kAbsent) batch.Delete(Family::kSeqs, Seq(old.seq));
        if (state == State::kAbsent) {
          batch.Delete(Family::kRows, prefix_ + KeyOf(id));
        } else {
          std::string row(kRowHeaderBytes, '\1');
          ++seq_;
          PatchRowVersion(row.data(), seq_, seq_, state == State::kTombstone);
          batch.Put(Family::kRows, prefix_ + KeyOf(id), row);
          batch.Put(Family::kSeqs, Seq(seq_), KeyOf(id));
        }
        versions.push_back({number_, state, seq_});
      }
      std::string number;
      AppendBigEndian64(&number, static_cast<uint64_t>(number_));
      batch.Put(Family::kMeta, counter_, number);
    }
    EXPECT_TRUE(store_->Write(batch, false).ok());
  }

  [[nodiscard]] RowRange Range(ScanKind kind, bool reverse) const {
    RowRange range;
    range.prefix = range.lower = prefix_;
    range.upper = PrefixEnd(prefix_);
    range.reverse = reverse;
    range.by_seq = kind == ScanKind::kSeqs || kind == ScanKind::kSeqsAndTombstones;
    range.with_tombstones =
        kind == ScanKind::kRowsAndTombstones || kind == ScanKind::kSeqsAndTombstones;
    return range;
  }
  [[nodiscard]] std::string Seq(int64_t seq) const {
    std::string key = prefix_;
    AppendSeqKey(&key, seq);
    return key;
  }
  [[nodiscard]] std::string Row(uint32_t id) const { return prefix_ + KeyOf(id); }

  // What a walk has to find.
  std::vector<std::string> Expected(const RowRange& range, const Snapshot& snapshot) {
    std::string number;
    EXPECT_TRUE(store_->Get(Family::kMeta, counter_, &snapshot, &number).ok());
    int64_t seen = 0;
    for (const char c : number) seen = seen << 8 | static_cast<unsigned char>(c);
    std::map<std::string, std::string> found;
    const std::lock_guard lock(mutex_);
    for (const auto& [id, versions] : rows_) {
      const auto behind =
          std::upper_bound(versions.begin(), versions.end(), seen,
                           [](int64_t n, const Version& version) { return n < version.number; });
      if (behind == versions.begin()) continue;
      const Version& version = *std::prev(behind);
      if (version.state == State::kAbsent) continue;
      if (version.state == State::kTombstone && !range.with_tombstones) continue;
      const std::string at = range.by_seq ? Seq(version.seq) : Row(id);
      if (at >= range.lower && at < range.upper) found[at] = KeyOf(id);
    }
    std::vector<std::string> keys;
    for (const auto& [at, key] : found) keys.push_back(key);
    if (range.reverse) std::reverse(keys.begin(), keys.end());
    return keys;
  }

 private:
  HotStore* store_;
  std::string counter_, prefix_;
  std::mutex mutex_;
  int64_t number_ = 0;
  int64_t seq_ = 0;
  std::map<uint32_t, std::vector<Version>> rows_;
};

using State = Part::State;

class RowWalkTest : public ::testing::Test {
 protected:
  RowWalkTest() {
    options_.sync_writes = false;
    store_ = HotStore::Open(dir_.path() + "/rocksdb", options_).Take();
  }

  static std::vector<std::string> Walk(const HotStore& store, const RowRange& range,
                                       const SnapshotPtr& snapshot, WorkMeter* work) {
    std::vector<std::string> keys;
    RowWalk walk(store, range, snapshot, work);
    while (true) {
      const Result<bool> more = walk.Next();
      EXPECT_TRUE(more.ok()) << more.status().message();
      if (!more.ok() || !*more) return keys;
      keys.emplace_back(walk.key());
    }
  }
  // Compares a walk with the model; returns what it had to pay for dead entries.
  uint64_t Check(Part& part, const RowRange& range, const SnapshotPtr& snapshot) {
    WorkMeter work(nullptr);
    EXPECT_EQ(Walk(*store_, range, snapshot, &work), part.Expected(range, *snapshot));
    return work.spent();
  }
  uint64_t Check(Part& part, ScanKind kind, bool reverse) {
    return Check(part, part.Range(kind, reverse), store_->GetSnapshot());
  }
  // Whether a thread that others wait for gets through.
  bool IsShort(const Part& part, ScanKind kind, bool reverse) {
    WorkMeter work(nullptr, 1 << 18, ErrorCode::kNeedsWorker);
    RowWalk walk(*store_, part.Range(kind, reverse), store_->GetSnapshot(), &work);
    while (true) {
      const Result<bool> more = walk.Next();
      EXPECT_TRUE(more.ok() || more.status().code() == ErrorCode::kNeedsWorker);
      if (!more.ok() || !*more) return more.ok();
    }
  }

  TempDir dir_;
  StoreOptions options_;
  std::unique_ptr<HotStore> store_;
};

TEST_F(RowWalkTest, TombstonesAreWalkedOnce) {
  constexpr uint64_t kOneLookUp = 2048;
  for (const ScanKind kind : {ScanKind::kRows, ScanKind::kSeqs}) {
    for (const bool reverse : {false, true}) {
      Part part(store_.get(), fmt::format("{}{}", static_cast<int>(kind), reverse));
      part.Set(0, 5000, State::kLive);
      part.Set(10, 4000, State::kTombstone);
      EXPECT_GE(Check(part, kind, reverse), 3990u * 256);
      EXPECT_LE(Check(part, kind, reverse), kOneLookUp);
      // What dies at the edge is all that the next one pays for.
      part.Set(4000, 4200, State::kTombstone);
      const uint64_t some = Check(part, kind, reverse);
      EXPECT_GE(some, 200u * 256);
      EXPECT_LE(some, 201u * kOneLookUp);
      EXPECT_LE(Check(part, kind, reverse), kOneLookUp);
    }
  }
}

TEST_F(RowWalkTest, WhatRocksDbDeletedIsWalkedOnceAndNeverWhereOthersWait) {
  for (const ScanKind kind : kKinds) {
    for (const bool reverse : {false, true}) {
      Part part(store_.get(), fmt::format("{}{}", static_cast<int>(kind), reverse));
      part.Set(0, 5000, State::kLive);
      part.Set(10, 4000, State::kTombstone);
      part.Set(10, 4000, State::kAbsent);
      EXPECT_FALSE(IsShort(part, kind, reverse));
      Check(part, kind, reverse);
      EXPECT_TRUE(IsShort(part, kind, reverse));
    }
  }
}

TEST_F(RowWalkTest, RowsThatComeBackAreSeen) {
  for (const bool purged : {false, true}) {
    Part part(store_.get(), purged ? "purged" : "deleted");
    part.Set(1000, 6000, State::kLive);
    part.Set(1000, 6000, State::kTombstone);
    if (purged) part.Set(1000, 6000, State::kAbsent);
    const SnapshotPtr old = store_->GetSnapshot();
    const auto check = [&] {
      for (const ScanKind kind : kKinds) {
        for (const bool reverse : {false, true}) Check(part, kind, reverse);
      }
    };
    check();
    for (const uint32_t id : {3000u, 500u, 1000u, 5999u, 3001u, 6000u, 9000u}) {
      part.Set(id, id + 1, State::kLive);
      check();
    }
    Check(part, part.Range(ScanKind::kRows, false), old);
  }
}

TEST_F(RowWalkTest, RowsBehindTheDeadLeaveNoTrace) {
  Part part(store_.get(), "");
  part.Set(0, 5000, State::kLive);
  part.Set(0, 5000, State::kTombstone);
  part.Set(0, 5000, State::kAbsent);
  Check(part, ScanKind::kRows, false);
  for (uint32_t id = 5000; id < 6000; ++id) part.Set(id, id + 1, State::kLive);
  EXPECT_LE(store_->dead_ranges().size(), 8u);
  EXPECT_TRUE(IsShort(part, ScanKind::kRows, false));
}

TEST_F(RowWalkTest, RangesAreBoundedAndTheSmallestGoFirst) {
  Part large(store_.get(), "large");
  large.Set(0, 10'000, State::kLive);
  large.Set(0, 9'999, State::kTombstone);
  Check(large, ScanKind::kRows, false);
  Part part(store_.get(), "many");
  constexpr uint32_t kGap = DeadRanges::kWorthKnowing + 1;
  constexpr uint32_t kGaps = DeadRanges::kMaxRanges + 50;
  part.Set(0, kGap * kGaps, State::kLive);
  for (uint32_t i = 0; i < kGaps; ++i) {
    part.Set(i * kGap, (i + 1) * kGap - 1, State::kTombstone);
  }
  Check(part, ScanKind::kRows, false);
  Check(part, ScanKind::kRows, true);
  EXPECT_EQ(store_->dead_ranges().size(), DeadRanges::kMaxRanges);
  EXPECT_EQ(Check(large, ScanKind::kRows, false), 0u);
}

// A batch that began before the range was added, and that the scan did not see.
TEST(DeadRanges, ABatchUnderWayIsWaitedFor) {
  DeadRanges ranges;
  DeadRanges::Range found;
  const auto none = [](const auto&) {};
  const auto add = [&](uint64_t sequence) {
    ranges.Add(ScanKind::kRows, "b", "y", 1000, {sequence, ranges.batches_written()});
  };
  const auto find = [&](uint64_t sequence) {
    return ranges.Find(ScanKind::kRows, "a", "z", false, {sequence, 0}, &found);
  };
  ranges.BeginBatch(none);  // it may put "k"
  add(5);
  EXPECT_FALSE(find(9));
  add(5);
  EXPECT_FALSE(find(9));
  ranges.EndBatch();
  EXPECT_FALSE(find(9)) << "nobody has looked since";
  ranges.BeginBatch(
      [](const auto& visit) { visit(Family::kRows, "k", ""); });  // it knows of the range
  add(7);
  EXPECT_FALSE(find(6)) << "a snapshot from before";
  ASSERT_TRUE(find(7));
  EXPECT_EQ(found.begin + found.end, "bk");
  EXPECT_FALSE(ranges.Find(ScanKind::kRows, "y", "c", false, {9, 0}, &found))
      << "who went around a range may be behind the end of the scan";
  ranges.EndBatch();
}

// Rows are written, deleted, purged and written again, while others scan on snapshots new and old.
TEST_F(RowWalkTest, EveryScanFindsWhatItsSnapshotHas) {
  constexpr uint32_t kIds = 3000;
  const int batches = Sized(400, 5000);
  Part parts[] = {{store_.get(), "a"}, {store_.get(), "b"}};
  std::atomic<int> writing{2};
  std::atomic<size_t> known{0};
  const auto write = [&](Part* part, uint32_t seed) {
    std::mt19937 random(seed);
    part->Set(0, kIds, State::kLive);
    for (int i = 0; i < batches; ++i) {
      const uint32_t from = random() % kIds;
      const uint32_t kind = random() % 8;
      const uint32_t length = kind < 3 ? 1 : random() % 1000;
      const uint32_t to = std::min(kIds, from + length);
      part->Set(from, to, kind < 4 ? State::kLive : kind < 7 ? State::kTombstone : State::kAbsent);
    }
    --writing;
  };
  const auto read = [&](uint32_t seed) {
    std::mt19937 random(seed);
    std::deque<SnapshotPtr> kept;
    while (writing > 0 && !HasFailure()) {
      kept.push_back(store_->GetSnapshot());
      if (kept.size() > 4) kept.pop_front();
      const SnapshotPtr snapshot = random() % 4 == 0 ? kept.front() : kept.back();
      Part& part = parts[random() % 2];
      RowRange range = part.Range(kKinds[random() % 4], random() % 2 == 0);
      if (random() % 4 == 0) {
        const uint32_t from = random() % kIds;
        range.lower = range.by_seq ? part.Seq(from * 10) : part.Row(from);
        if (!range.by_seq) range.upper = part.Row(from + random() % kIds);
        if (range.lower >= range.upper) continue;
      }
      Check(part, range, snapshot);
      known = std::max<size_t>(known, store_->dead_ranges().size());
    }
  };
  std::vector<std::thread> threads;
  for (uint32_t i = 0; i < 2; ++i) {
    threads.emplace_back(write, &parts[i], i);
    threads.emplace_back(read, i + 10);
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_GT(known, 0u);
}

}  // namespace
}  // namespace kalamdb::storage
