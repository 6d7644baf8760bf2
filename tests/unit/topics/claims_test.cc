#include "topics/claims.h"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <vector>

namespace kalamdb::topics {
namespace {

using Offsets = std::pair<int64_t, int64_t>;
constexpr ConsumerId kAnn = 1, kBob = 2;
constexpr int64_t kVisibility = 10;

class ClaimsTest : public ::testing::Test {
 protected:
  Claims::Request Ask(ConsumerId consumer, int64_t limit) const {
    return {consumer, limit, now_, now_ + kVisibility, false, max_deliveries_};
  }
  Offsets Take(ConsumerId consumer, int64_t limit) {
    last_ = claims_.Take(Ask(consumer, limit), end_).value_or(Claims::Claim());
    return {last_.begin, last_.end};
  }

  Claims claims_{0};
  Claims::Claim last_;
  int64_t now_ = 100, end_ = 30;
  uint32_t max_deliveries_ = 0;
};

TEST_F(ClaimsTest, WhatExpiresComesAgainAroundWhatIsStillHeld) {
  EXPECT_EQ(Take(kAnn, 10), Offsets(0, 10));
  now_ += kVisibility / 2;
  EXPECT_EQ(Take(kBob, 10), Offsets(10, 20));
  now_ += kVisibility / 2;
  EXPECT_EQ(Take(kBob, 100), Offsets(0, 10));
  EXPECT_EQ(Take(kBob, 5), Offsets(20, 25));
  now_ += kVisibility;
  EXPECT_EQ(Take(kAnn, 100), Offsets(0, 30));
}

TEST_F(ClaimsTest, OfAPartlyAcknowledgedBatchOnlyTheRestComesAgain) {
  end_ = 10;
  Take(kAnn, 10);
  claims_.Acknowledge(3, kAnn);
  EXPECT_EQ(claims_.progress(), 4);
  now_ += kVisibility;
  EXPECT_EQ(Take(kBob, 10), Offsets(4, 10));
}

TEST_F(ClaimsTest, InOrderALateAcknowledgementCoversWhatAnotherHasTakenSince) {
  Claims::Request request = Ask(kAnn, 3);
  request.ordered = true;
  ASSERT_TRUE(claims_.Take(request, end_));
  now_ += kVisibility;
  request = Ask(kBob, 1);
  request.ordered = true;
  ASSERT_TRUE(claims_.Take(request, end_));
  claims_.Acknowledge(2, kAnn);
  EXPECT_EQ(claims_.progress(), 3);
}

TEST_F(ClaimsTest, ALateAcknowledgementCoversNothingThatItsConsumerNeverHad) {
  end_ = 10;
  Take(kAnn, 5);
  Take(kBob, 5);
  now_ += kVisibility;
  EXPECT_EQ(Take(3, 10), Offsets(0, 10));
  claims_.Acknowledge(9, kBob);
  EXPECT_EQ(claims_.progress(), 0);
}

TEST_F(ClaimsTest, AConsumerWithANewTokenAcknowledgesItsBatchesFromBefore) {
  Take(kAnn, 2);
  Take(kAnn, 2);
  claims_.Acknowledge(3, kBob);
  EXPECT_EQ(claims_.progress(), 4);
}

TEST_F(ClaimsTest, AGroupThatOnlyFetchesHasNoProgress) {
  claims_ = Claims(20);
  Take(kAnn, 5);
  EXPECT_EQ(claims_.progress(), 0);
}

TEST_F(ClaimsTest, WhatWasGivenBackIsNeitherCountedNorAcknowledgedWithALaterBatch) {
  Take(kAnn, 10);
  Take(kAnn, 10);
  claims_.GiveBack(Ask(kAnn, 10), 4);
  claims_.Acknowledge(19, kAnn);
  EXPECT_EQ(claims_.progress(), 4);
  EXPECT_EQ(Take(kBob, 100), Offsets(4, 10));
  EXPECT_EQ(last_.delivery, 1U);
}

TEST_F(ClaimsTest, WhatWasGivenBackWasNeverGiven) {
  Take(kAnn, 10);
  claims_.GiveBack(Ask(kAnn, 10), 4);
  EXPECT_EQ(claims_.pending(), 4);
  claims_.Acknowledge(9, kAnn);
  EXPECT_EQ(claims_.progress(), 10);
}

TEST_F(ClaimsTest, OnlyABatchThatWasSentCountsWhenItsConsumerLeaves) {
  Take(kAnn, 10);
  claims_.Release(kAnn, /*unsent_batch=*/0);
  claims_.Release(kAnn, /*unsent_batch=*/0);
  Take(kBob, 10);
  EXPECT_EQ(last_.delivery, 1U);
  claims_.Release(kBob, /*unsent_batch=*/1);
  EXPECT_EQ(Take(kAnn, 10), Offsets(0, 10));
  EXPECT_EQ(last_.delivery, 2U);
}

TEST_F(ClaimsTest, AnUnsentClaimInOrderDoesNotWidenALateAcknowledgement) {
  constexpr ConsumerId kCy = 3;
  Take(kAnn, 2);
  Take(kBob, 2);
  now_ += kVisibility;
  Claims::Request in_order = Ask(kCy, 4);
  in_order.ordered = true;
  ASSERT_EQ(claims_.Take(in_order, end_)->end, 4);
  claims_.Release(kCy, /*unsent_batch=*/0);
  for (const ConsumerId who : {kBob, ConsumerId{0}}) {
    Claims claims = claims_;
    claims.Acknowledge(3, who);
    EXPECT_EQ(claims.pending(), 2);
    EXPECT_EQ(claims.floor(), 0);
  }
}

TEST_F(ClaimsTest, AnUnsentClaimDoesNotNarrowALateAcknowledgementInOrder) {
  Claims::Request in_order = Ask(kAnn, 4);
  in_order.ordered = true;
  ASSERT_TRUE(claims_.Take(in_order, end_));
  now_ += kVisibility;
  EXPECT_EQ(Take(kBob, 6), Offsets(0, 6));
  claims_.Release(kBob, /*unsent_batch=*/0);
  claims_.Acknowledge(3, kAnn);
  EXPECT_EQ(Take(kBob, 2), Offsets(4, 6));
  EXPECT_EQ(last_.delivery, 1U);
}

TEST_F(ClaimsTest, AGroupThatNeverAcknowledgesStopsGettingNewMessages) {
  end_ = 1'000'000;
  for (size_t i = 0; i < Claims::kMaxRanges; ++i) ASSERT_NE(Take(kAnn, 1), Offsets());
  EXPECT_EQ(Take(kAnn, 1), Offsets());
  claims_.Acknowledge(0, kAnn);
  EXPECT_NE(Take(kAnn, 1), Offsets());
}

TEST_F(ClaimsTest, ALimitThatIsSetLaterGivesEachMessageADeliveryOfItsOwn) {
  for (int i = 0; i < 4; ++i, now_ += kVisibility) Take(kAnn, 10);
  max_deliveries_ = 2;
  EXPECT_EQ(Take(kAnn, 10), Offsets(0, 1));
  EXPECT_FALSE(last_.dead);
  now_ += kVisibility;
  EXPECT_EQ(Take(kAnn, 10), Offsets(0, 1));
  EXPECT_TRUE(last_.dead);
  claims_.Remove(0);
  EXPECT_EQ(Take(kAnn, 10), Offsets(1, 2));
  EXPECT_FALSE(last_.dead);
}

// Consumers fetch, handle a part, acknowledge late or never, and are replaced by others.
TEST_F(ClaimsTest, ProgressNeverPassesAMessageThatNobodyHandled) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    std::mt19937_64 random(seed);
    claims_ = Claims(0);
    end_ = 300;
    max_deliveries_ = seed % 2 == 0 ? 0 : 3;
    std::set<int64_t> handled;
    std::vector<int64_t> held_until(static_cast<size_t>(end_));
    std::vector<uint32_t> deliveries(held_until.size());
    struct Member {
      ConsumerId id;
      std::vector<int64_t> inbox;
    };
    ConsumerId next_id = 4;
    Member members[] = {{1, {}}, {2, {}}, {3, {}}};
    for (int step = 0; claims_.progress() < end_; ++step) {
      ASSERT_LT(step, 20'000) << "seed " << seed;
      Member& member = members[random() % 3];
      now_ += static_cast<int64_t>(random() % 3);
      if (random() % 20 == 0) {
        member = {next_id++, {}};
      } else if (member.inbox.empty()) {
        const auto [begin, end] = Take(member.id, 1 + static_cast<int64_t>(random() % 8));
        for (int64_t offset = begin; offset < end; ++offset) {
          const auto i = static_cast<size_t>(offset);
          ASSERT_LE(std::exchange(held_until[i], now_ + kVisibility), now_) << "seed " << seed;
          if (!last_.dead) {
            ++deliveries[i];
            member.inbox.push_back(offset);
            continue;
          }
          ASSERT_EQ(deliveries[i], max_deliveries_) << "seed " << seed;
          handled.insert(offset);
          claims_.Remove(offset);
        }
      } else {
        const auto done =
            member.inbox.begin() + static_cast<std::ptrdiff_t>(1 + random() % member.inbox.size());
        handled.insert(member.inbox.begin(), done);
        claims_.Acknowledge(done[-1], member.id);
        member.inbox.erase(member.inbox.begin(), done);
      }
      const int64_t progress = claims_.progress();
      ASSERT_EQ(std::distance(handled.begin(), handled.lower_bound(progress)), progress)
          << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace kalamdb::topics
