#include "cluster/placement.h"

#include <gtest/gtest.h>

#include <random>

namespace kalamdb::cluster {
namespace {

// Takes all steps, with node 1 as the leader, and counts them. A majority of the voters answers after each.
int Place(std::vector<Replica>* nodes, size_t wanted) {
  int steps = 0;
  for (uint64_t id; steps < 100 && (id = NextVoteChange(*nodes, 1, wanted)) != 0; ++steps) {
    EXPECT_NE(id, 1U);
    (*nodes)[id - 1].votes ^= true;
    int lead = 0;
    for (const Replica& r : *nodes)
      lead += !r.votes ? 0 : r.state == Replica::State::kReady ? 1 : -1;
    EXPECT_GT(lead, 0);
  }
  return steps;
}

TEST(Placement, OnlyReadyVotersMakeAMajority) {
  std::vector<Replica> nodes = {{1, "", true}, {2, "", true}, {3, "", true}, {4, "", false}};
  nodes[2].state = Replica::State::kLate;
  EXPECT_TRUE(HasReadyMajority(nodes));
  nodes[1].state = Replica::State::kLate;
  EXPECT_FALSE(HasReadyMajority(nodes));
  nodes[3].votes = true;
  EXPECT_FALSE(HasReadyMajority(nodes)) << "two of four";
}

TEST(Placement, SpreadsTheVotersAndMovesOnlyTheVoteOfALostNode) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const size_t wanted = seed % 2 == 0 ? 3 : 5, count = 6 + random() % 25,
                 zones = 1 + random() % 6;
    std::vector<Replica> nodes;
    std::set<std::string> all, voting;
    for (uint64_t id = 1; id <= count; ++id) {
      nodes.push_back({id, std::to_string(random() % zones), id == 1 || random() % 4 == 0});
      all.insert(nodes.back().zone);
    }
    ASSERT_LT(Place(&nodes, wanted), 100);
    Replica* lost = nullptr;
    for (Replica& r : nodes) {
      if (r.votes) voting.insert((lost = &r)->zone);
    }
    EXPECT_EQ(std::ranges::count(nodes, true, &Replica::votes), static_cast<ptrdiff_t>(wanted));
    EXPECT_EQ(voting.size(), std::min(wanted, all.size()));
    lost->state = Replica::State::kLate;
    EXPECT_EQ(Place(&nodes, wanted), 0);
    lost->state = Replica::State::kLeaving;
    EXPECT_EQ(Place(&nodes, wanted), 2);
    EXPECT_FALSE(lost->votes);
  }
}

TEST(Placement, ALostVoterStaysUntilAStandbyHasTheLog) {
  std::vector<Replica> nodes = {{1, "", true},
                                {2, "", true},
                                {3, "", true, Replica::State::kLeaving},
                                {4, "", false, Replica::State::kLate}};
  EXPECT_EQ(Place(&nodes, 3), 0);
}

}  // namespace
}  // namespace kalamdb::cluster
