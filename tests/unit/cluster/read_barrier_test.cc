#include "cluster/read_barrier.h"

#include <gtest/gtest.h>

#include <string>

namespace kalamdb::cluster {
namespace {

TEST(ReadBarrier, AWaitEndsAtWhatTheLeaderHadCommittedAfterItBegan) {
  ReadBarrier barrier;
  std::string ended;
  barrier.Add(100, [&] { ended += 'a'; });
  barrier.OnLeader(99, 5);
  barrier.OnApplied(5);
  EXPECT_EQ(ended, "") << "the leader's message may be older than the wait";
  barrier.Add(200, [&] { ended += 'b'; });
  barrier.OnLeader(150, 7);
  barrier.OnLeader(200, 9);
  barrier.OnApplied(6);
  EXPECT_EQ(ended, "");
  barrier.OnApplied(7);
  EXPECT_EQ(ended, "a") << "later commits do not make it longer";
  barrier.OnApplied(9);
  EXPECT_EQ(ended, "ab");
}

}  // namespace
}  // namespace kalamdb::cluster
