#include "cluster/catch_up_pace.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

using namespace std::chrono_literals;

class CatchUpPaceTest : public testing::Test {
 protected:
  static constexpr size_t kMiB = 1 << 20, kRate = 8 * kMiB;

  CatchUpPaceTest() { pace_.SetRate(kRate); }
  // Sends pieces for ten seconds, while the log grows by `growth` bytes a second. Returns the MiB
  // a second that arrive.
  double Send(std::chrono::microseconds round_trip, uint64_t growth = 0) {
    size_t sent = 0;
    for (const CatchUpPace::Time end = now_ + 10s; now_ < end;) {
      const size_t piece = pace_.piece_bytes();
      const auto took = round_trip + pace_.Spend(piece, now_ + round_trip);
      pace_.Allow(growth * static_cast<uint64_t>(took.count()) / 1'000'000);
      now_ += took;
      sent += piece;
    }
    return static_cast<double>(sent) / kMiB / 10;
  }

  CatchUpPace pace_{kMiB};
  CatchUpPace::Time now_{1h};
};

TEST_F(CatchUpPaceTest, ANearNodeGetsTheRateInSmallPieces) {
  EXPECT_NEAR(Send(1ms), 8, 0.1);
  EXPECT_EQ(pace_.piece_bytes(), CatchUpPace::kSmallestPiece);
}

TEST_F(CatchUpPaceTest, PiecesGrowWithTheRoundTripAndShrinkAgain) {
  EXPECT_NEAR(Send(50ms), 8, 0.2);
  Send(1ms);
  EXPECT_EQ(pace_.piece_bytes(), CatchUpPace::kSmallestPiece);
}

TEST_F(CatchUpPaceTest, TheNodeGainsOnALogThatGrowsFasterThanTheRate) {
  EXPECT_NEAR(Send(1ms, 100 * kMiB), 108, 2);
}

TEST_F(CatchUpPaceTest, HeartbeatsDoNotMakeThePiecesGrow) {
  for (int i = 0; i < 10; ++i) EXPECT_EQ(pace_.Spend(50, now_ += 100ms), 0us);
  EXPECT_EQ(pace_.piece_bytes(), CatchUpPace::kSmallestPiece);
}

TEST_F(CatchUpPaceTest, ALargeEntryDoesNotHoldUpTheHeartbeats) {
  Send(1ms);
  EXPECT_EQ(pace_.Spend(16 * kMiB, now_), CatchUpPace::kLongestPause);
}

TEST_F(CatchUpPaceTest, WithoutARateNothingWaitsAndNothingIsSavedUp) {
  pace_.Allow(100 * kMiB);
  pace_.SetRate(0);
  EXPECT_NEAR(Send(1ms, kMiB), 1000, 1);
  pace_.SetRate(kRate);
  EXPECT_NEAR(Send(1ms), 8, 0.1);
}

}  // namespace
}  // namespace kalamdb::cluster
