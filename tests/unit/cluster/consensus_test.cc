#include "cluster/consensus.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "simulator.h"

namespace kalamdb::cluster {
namespace {

TEST(Consensus, EntriesReachEveryNode) {
  Simulator world(1, 3);
  world.Run(3000);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(world.Propose(fmt::format("entry {}", i)));
    world.Run(20);
  }
  world.Run(1000);
  EXPECT_EQ(world.fault(), "");
  EXPECT_TRUE(world.settled());
  EXPECT_GE(world.history().size(), 100U);
}

// The leader makes the second node a voter, and loses the lead before that node hears of it.
TEST(Consensus, ANodeThatMissedItsPromotionHelpsToElect) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    Simulator world(seed, 2);
    Simulator::Trouble trouble;
    trouble.members = 1000;
    trouble.partition = 300;
    world.set_trouble(trouble);
    world.Run(30'000);
    world.Heal();
    world.Run(10'000);
    EXPECT_EQ(world.fault(), "") << seed;
    EXPECT_TRUE(world.Propose("behind the trouble")) << seed << ": " << world.Describe();
  }
}

// SIMULATED_SEEDS: how many courses; SIMULATED_SEED: only this one.
TEST(Consensus, NothingThatWasCommittedChanges) {
  const char* const only = std::getenv("SIMULATED_SEED");
  const char* const many = std::getenv("SIMULATED_SEEDS");
  const unsigned begin = only != nullptr ? static_cast<unsigned>(std::atoi(only)) : 0;
  const unsigned end = only != nullptr   ? begin + 1
                       : many != nullptr ? static_cast<unsigned>(std::atoi(many))
                                         : 200;
  int copies = 0;
  size_t entries = 0;
  for (unsigned seed = begin; seed < end; ++seed) {
    SCOPED_TRACE(fmt::format("SIMULATED_SEED={}", seed));
    Simulator world(seed, seed % 4 == 3 ? 5 : 3);
    Simulator::Trouble trouble;
    trouble.lost = seed % 3 == 0 ? 100 : 10;
    trouble.doubled = 50;
    trouble.late = seed % 5 == 0 ? 50 : 5;
    trouble.crash = 60;
    trouble.partition = 150;
    trouble.compaction = seed % 2 == 0 ? 300 : 0;
    trouble.transfer = 30;
    trouble.members = seed % 7 == 0 ? 100 : 0;
    world.set_trouble(trouble);
    for (int i = 0; i < 600 && world.fault().empty(); ++i) {
      world.Propose(fmt::format("entry {}", i));
      world.Run(50);
    }
    world.Heal();
    world.Run(10'000);
    const bool leads = world.Propose("the last one");
    world.Run(3000);
    ASSERT_EQ(world.fault(), "");
    EXPECT_TRUE(leads);
    EXPECT_TRUE(world.settled()) << world.Describe();
    copies += world.copies();
    entries += world.history().size();
  }
  // Otherwise the courses show less than they seem to.
  if (only == nullptr) {
    EXPECT_GT(copies, 0);
    EXPECT_GT(entries, (end - begin) * 100);
  }
}

}  // namespace
}  // namespace kalamdb::cluster
