// The counters of sequences, while their marks are being committed.
#include "shard/counters.h"

#include <chrono>
#include <future>
#include <set>

#include "pipeline_fixture.h"

namespace kalamdb::shard {
namespace {

// Passes commands on, except the first one, which waits for Release.
class FirstCommandWaits final : public CommandExecutor {
 public:
  explicit FirstCommandWaits(CommandExecutor* real) : real_(real) {}
  void Submit(Command command) override {
    if (!first_came_.exchange(true)) return first_.set_value(std::move(command));
    real_->Submit(std::move(command));
  }
  void AddMetaListener(catalog::MetaListener*) override {}
  void AwaitFirst() { held_.wait(); }
  void Release() { real_->Submit(held_.get()); }

 private:
  CommandExecutor* const real_;
  std::atomic<bool> first_came_{false};
  std::promise<Command> first_;
  std::future<Command> held_ = first_.get_future();
};

catalog::SequenceInfo SequenceWithCounter(int64_t counter) {
  catalog::SequenceInfo sequence;
  sequence.counter = counter;
  return sequence;
}

using CountersTest = PipelineTest;

TEST_F(CountersTest, ASequenceDoesNotWaitForTheCommitOfAnother) {
  FirstCommandWaits executor(executor_.get());
  Counters counters(store_.get(), &executor);
  auto slow = std::async(std::launch::async,
                         [&] { return counters.Set(SequenceWithCounter(1), 50, true); });
  executor.AwaitFirst();
  const auto next_of = [&](int64_t id) { return *counters.Next(SequenceWithCounter(id), true); };
  auto same = std::async(std::launch::async, next_of, 1);
  auto other = std::async(std::launch::async, next_of, 2);
  EXPECT_EQ(other.wait_for(std::chrono::seconds(30)), std::future_status::ready);
  executor.Release();
  EXPECT_TRUE(slow.get().ok());
  EXPECT_EQ(same.get(), 51);
  EXPECT_EQ(other.get(), 1);
}

TEST_F(CountersTest, NoValueComesTwiceWhileReservesAreTakenAndReturned) {
  Counters counters(store_.get(), executor_.get());
  const auto draw = [&] {
    std::vector<int64_t> values;
    for (int i = 1; i <= 500; ++i) {
      values.push_back(*counters.Next(SequenceWithCounter(1), true));
      EXPECT_TRUE(i % 50 != 0 || counters.ReturnReserves().ok());
    }
    return values;
  };
  std::vector<std::future<std::vector<int64_t>>> threads;
  for (int i = 0; i < 4; ++i) threads.push_back(std::async(std::launch::async, draw));
  std::set<int64_t> all;
  for (auto& thread : threads) {
    for (const int64_t value : thread.get()) all.insert(value);
  }
  EXPECT_EQ(all.size(), 2000u);
  EXPECT_EQ(*all.rbegin(), 2000);
}

}  // namespace
}  // namespace kalamdb::shard
