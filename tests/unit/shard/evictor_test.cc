// Old events leave, by age and by size, and are counted.
#include "shard/evictor.h"

#include "base/id_source.h"
#include "catalog/changes.h"
#include "shard/row_counts.h"
#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

class Eviction : public ShardFixture {
 protected:
  void SetUp() override {
    clock_ = &manual_;
    Open();
    counts_ = RowCounts::Open(store_.get(), executor_.get()).Take();
  }
  void OnApplied(const CommitRecord& record) override {
    ShardFixture::OnApplied(record);
    if (counts_ != nullptr) counts_->Add(record);
  }
  void OnDecided(const DueWork& due, std::span<const TopicEvent>) override {
    due_ = std::min(due_.load(), due.eviction_millis);
  }
  void TearDown() override {
    stream_.reset();
    executor_->Stop();
    counts_.reset();
    Close();
  }
  void CreateStream(uint64_t ttl_seconds, uint64_t max_bytes) {
    catalog::TableInfo info = catalog::Named("default", "events", TableKind::kStream);
    info.created_millis = manual_.WallMillis();
    info.options.ttl_seconds = ttl_seconds;
    info.options.max_stream_size_bytes = max_bytes;
    ASSERT_TRUE(executor_
                    ->Execute(MetaCommand(catalog::PrepareCreateTable(
                        *catalog_, std::move(info), catalog::IdAndText(), &stream_)))
                    .status.ok());
  }
  void Emit(const std::string& owner, const std::string& v) {
    ASSERT_TRUE(Execute(stream_, owner, {Event(*stream_, v)}).status.ok());
  }
  Evicted Evict() {
    std::atomic<bool> stopped{false};
    auto evicted =
        Evictor(store_.get(), executor_.get()).Evict(stream_, manual_.WallMillis(), stopped);
    EXPECT_TRUE(evicted.ok()) << evicted.status().message();
    return evicted.ok() ? *evicted : Evicted();
  }
  int64_t Rows() { return counts_->Find(stream_->id).Take()->rows; }

  ManualClock manual_{1'800'000'000'000'000};
  std::atomic<int64_t> due_{kNeverDue};
  TablePtr stream_;
  std::unique_ptr<RowCounts> counts_;
};

TEST_F(Eviction, WhatHasExpiredGoesAndTheRestSaysWhen) {
  CreateStream(60, 0);
  for (int i = 0; i < 200; ++i) Emit("u" + std::to_string(i % 3), "old");
  EXPECT_EQ(due_, manual_.WallMillis() + 60'000 + 60'000);
  manual_.Advance(30'000'000);
  const int64_t later = manual_.WallMillis();
  Emit("u1", "new");
  EXPECT_EQ(Evict().events, 0u);
  manual_.Advance(31'000'000);
  const Evicted evicted = Evict();
  EXPECT_EQ(evicted.events, 200u);
  EXPECT_EQ(evicted.oldest_millis, later);
  EXPECT_EQ(Rows(), 1);
  manual_.Advance(60'000'000);
  EXPECT_FALSE(Evict().oldest_millis.has_value());
  EXPECT_EQ(Rows(), 0);
}

TEST_F(Eviction, EventsThatLiveForEverStay) {
  CreateStream(UINT64_MAX, 0);
  Emit("u", "v");
  EXPECT_EQ(due_, kNeverDue);
  EXPECT_EQ(Evict().events, 0u);
}

TEST_F(Eviction, ATableThatIsTooLargeLosesItsOldestEvents) {
  constexpr uint64_t kLimit = 200'000;
  CreateStream(1'000'000, kLimit);
  for (int i = 0; i < 400; ++i) {
    // Text that does not compress, of two owners in turn.
    std::string v(1000, ' ');
    RandomBytes(v.data(), v.size());
    for (char& c : v) c = static_cast<char>('0' + (c & 63));
    Emit("u" + std::to_string(i % 2), v);
    manual_.Advance(1'000'000);
  }
  ASSERT_TRUE(store_->FlushMemtables().ok());
  const Evicted evicted = Evict();
  EXPECT_GT(evicted.events, 150u);
  EXPECT_LT(evicted.events, 300u);
  EXPECT_EQ(Rows(), 400 - static_cast<int64_t>(evicted.events));
  EXPECT_EQ(Evict().events, 0u) << "it is small enough";
  // Both owners lost what was older than one moment.
  std::vector<int64_t> first;
  for (const char* owner : {"u0", "u1"}) {
    const std::string prefix = storage::OwnerPrefix(stream_->id, owner);
    storage::Iterator it =
        store_->NewIterator(Family::kRows, prefix, storage::PrefixEnd(prefix), nullptr);
    it.SeekToFirst();
    ASSERT_TRUE(it.Valid());
    first.push_back(SnowflakeMillis(View(it.value()).seq()));
  }
  EXPECT_LE(std::abs(first[0] - first[1]), 1000);
}

TEST_F(Eviction, ABurstLosesOnlyWhatDoesNotFit) {
  constexpr uint64_t kLimit = 100'000;
  CreateStream(30 * 86'400, kLimit);
  const auto emit = [&](int events) {
    std::vector<RowWrite> writes;
    for (int i = 0; i < events; ++i) writes.push_back(Event(*stream_, std::string(50, 'x')));
    ASSERT_TRUE(Execute(stream_, "u", std::move(writes)).status.ok());
  };
  // More moments than the histogram has buckets, so that the burst gets only one.
  for (int i = 0; i < 4500; ++i) {
    emit(1);
    manual_.Advance(300'000'000);
  }
  emit(3000);
  const Evicted evicted = Evict();
  const uint64_t bytes_left = static_cast<uint64_t>(Rows()) * (evicted.bytes / evicted.events);
  EXPECT_LE(bytes_left, kLimit / 10 * 9);
  EXPECT_GE(bytes_left, kLimit / 100 * 88);
}

}  // namespace
}  // namespace kalamdb::shard
