#include "cluster/reclaim_order.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

TEST(ReclaimOrder, IsReadAsItWasWrittenAndRefusedWhenDamaged) {
  const std::string bytes = EncodeReclaimOrder(
      {70'000,
       3,
       1234,
       {.ranges = {{storage::Family::kSeqs, "a", "bc"}}, .thorough = true, .at_most_bytes = 9}});
  const Result<ReclaimOrder> read = DecodeReclaimOrder(bytes);
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(EncodeReclaimOrder(*read), bytes);
  EXPECT_FALSE(read->request.closed);
  EXPECT_EQ(read->request.ranges.at(0).end, "bc");
  EXPECT_FALSE(DecodeReclaimOrder(bytes.substr(0, bytes.size() - 1)).ok());
  EXPECT_FALSE(DecodeReclaimOrder("\2" + bytes.substr(1)).ok()) << "a later version";
  EXPECT_FALSE(DecodeReclaimOrder(bytes + "\11\1a\1b").ok()) << "no such family";
}

}  // namespace
}  // namespace kalamdb::cluster
