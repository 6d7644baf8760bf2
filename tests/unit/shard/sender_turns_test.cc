// One account with a backlog of writes does not make the others wait for all of it.
#include "pipeline_fixture.h"

namespace kalamdb::shard {
namespace {

class SenderTurnsTest : public PipelineTest {
 protected:
  static constexpr size_t kAnn = 1, kBob = 2;
  static constexpr size_t kShort = 60'000, kLong = 200'000;

  // Its sender is noted when it is answered.
  void Write(size_t sender, size_t bytes) {
    Command command = CommandOf(table_, "u", {Insert(*table_, ++rows_, std::string(bytes, 'x'))});
    command.sender = sender;
    command.done = [this, sender](const CommandOutcome& outcome) {
      EXPECT_TRUE(outcome.status.ok());
      answered_.push_back(sender);
    };
    executor_->Submit(std::move(command));
  }
  // How many of Ann's 40 writes are answered before the one that Bob sends behind them.
  ptrdiff_t WritesBeforeBob(size_t bytes) {
    HeldExecutor held(executor_.get());
    for (int i = 0; i < 40; ++i) Write(kAnn, bytes);
    Write(kBob, bytes);
    Command barrier;
    barrier.is_barrier = true;
    Submitted all(executor_.get(), std::move(barrier));
    held.Release();
    all.Wait();
    EXPECT_EQ(answered_.size(), 41u) << "a barrier waits for all turns";
    return std::ranges::find(answered_, kBob) - answered_.begin();
  }

  int64_t rows_ = 0;
  std::vector<size_t> answered_;  // written by the commit thread
};

TEST_F(SenderTurnsTest, AShortCommandJoinsTheNextTurn) { EXPECT_EQ(WritesBeforeBob(kShort), 5); }

TEST_F(SenderTurnsTest, AnAccountThatIsAloneFillsABatch) {
  const uint64_t before = executor_->stats().batches;
  HeldExecutor held(executor_.get());
  for (int i = 0; i < 40; ++i) Write(kAnn, kShort);
  held.Release();
  executor_->Stop();
  EXPECT_EQ(answered_.size(), 40u);
  EXPECT_EQ(executor_->stats().batches, before + 1);
}

TEST_F(SenderTurnsTest, LongCommandsAlternate) { EXPECT_EQ(WritesBeforeBob(kLong), 1); }

}  // namespace
}  // namespace kalamdb::shard
