// When the commit thread waits for more commands, and that such a wait ends.
#include "shard/commit_delay.h"

#include <random>

#include "pipeline_fixture.h"

namespace kalamdb::shard {
namespace {

using Micros = CommitDelay::Micros;
constexpr Micros kSync{400};

CommitDelay AfterSyncsOf(Micros duration) {
  CommitDelay delay;
  for (int i = 0; i < 100; ++i) delay.AfterBatch(duration, 1, 0);
  return delay;
}

// How many of `batches` wait, if that share of the waits succeeds.
int CountWaits(CommitDelay* delay, int batches, double success) {
  std::mt19937 random(1);
  int waits = 0;
  for (int i = 0; i < batches; ++i) {
    if (delay->AfterBatch(kSync, 4, 4).commands == 0) continue;
    ++waits;
    delay->AfterWait(std::bernoulli_distribution(success)(random));
  }
  return waits;
}

TEST(CommitDelay, ALoneWriterNeverWaits) {
  EXPECT_EQ(AfterSyncsOf(kSync).AfterBatch(kSync, 1, 0).commands, 0u);
}

TEST(CommitDelay, WaitsForThoseThatWereAnsweredBesideThoseThatAreQueued) {
  CommitDelay delay = AfterSyncsOf(kSync);
  EXPECT_EQ(delay.AfterBatch(kSync, 1, 1).commands, 2u);
  EXPECT_EQ(delay.AfterBatch(kSync, 3, 5).commands, 8u);
  EXPECT_EQ(delay.AfterBatch(kSync, 16, 0).commands, 14u);
}

TEST(CommitDelay, TheWaitFollowsTheTimeOfASyncWithinBounds) {
  EXPECT_NEAR(AfterSyncsOf(kSync).AfterBatch(kSync, 4, 4).longest.count(), 600, 20);
  EXPECT_EQ(AfterSyncsOf(Micros(40)).AfterBatch(Micros(40), 4, 4).commands, 0u);
  const Micros slow(50'000);
  EXPECT_EQ(AfterSyncsOf(slow).AfterBatch(slow, 4, 4).longest, CommitDelay::kLongest);
  // One slow sync changes little.
  EXPECT_LT(AfterSyncsOf(kSync).AfterBatch(slow, 4, 4).longest, Micros(1000));
}

TEST(CommitDelay, SendersThatReturnOnlyByChanceDelayFewerThanOneBatchInAHundred) {
  for (const double success : {0.0, 0.3, 0.5}) {
    CommitDelay delay = AfterSyncsOf(kSync);
    EXPECT_LT(CountWaits(&delay, 100'000, success), 1000) << success;
  }
}

TEST(CommitDelay, WaitsAgainWhenSendersReturnAgain) {
  CommitDelay delay = AfterSyncsOf(kSync);
  CountWaits(&delay, 10'000, 0);
  EXPECT_GE(CountWaits(&delay, 1000, 1), 1000 - static_cast<int>(CommitDelay::kMostSkipped));
  EXPECT_GT(CountWaits(&delay, 10'000, 0.97), 9000);
}

// Makes every write look as slow as the longest wait.
class SlowDiskClock final : public Clock {
 public:
  [[nodiscard]] int64_t WallMicros() const override { return SystemClock().WallMicros(); }
  [[nodiscard]] int64_t MonotonicMicros() const override {
    return now_ += CommitDelay::kLongest.count();
  }

 private:
  mutable std::atomic<int64_t> now_{0};
};

class DelayedPipelineTest : public PipelineTest {
 protected:
  DelayedPipelineTest() { clock_ = &slow_disk_; }
  SlowDiskClock slow_disk_;
};

TEST_F(DelayedPipelineTest, ACommandIsCommittedAlthoughTheOtherSendersNeverReturn) {
  HeldExecutor held(executor_.get());
  std::vector<Submitted> burst;
  for (int id = 0; id < 8; ++id) burst.push_back(Submit(table_, "u", {Insert(*table_, id, "a")}));
  // It is submitted before the wait begins.
  std::optional<Submitted> lone;
  Gate submitted;
  Command last = CommandOf(table_, "u", {Insert(*table_, 8, "a")});
  last.done = [&](CommandOutcome) {
    lone = Submit(table_, "u", {Insert(*table_, 9, "a")});
    submitted.Open();
  };
  executor_->Submit(std::move(last));
  held.Release();
  submitted.Wait();
  EXPECT_EQ(lone->Wait().inserted, 1u);
}

}  // namespace
}  // namespace kalamdb::shard
