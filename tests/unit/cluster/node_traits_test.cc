// What nodes of different versions say of themselves.
#include "cluster/node_traits.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

TEST(NodeTraits, AreReadAsTheyWereWritten) {
  for (const NodeTraits& traits :
       {NodeTraits{2, 5, "1.2.3", "east, rack 4"}, NodeTraits{2, 3, "", ""}}) {
    EXPECT_EQ(DecodeTraits(EncodeTraits(traits)), traits);
  }
}

TEST(NodeTraits, OlderNodesSayLess) {
  EXPECT_EQ(DecodeTraits(""), (NodeTraits{1, 0, "", ""}));
  EXPECT_EQ(DecodeTraits("2 a,b"), (NodeTraits{2, 0, "", "a,b"}));
}

TEST(NodeTraits, FieldsOfNewerNodesAreSkipped) {
  EXPECT_EQ(DecodeTraits("3,5,2.0,more a"), (NodeTraits{3, 5, "2.0", "a"}));
}

}  // namespace
}  // namespace kalamdb::cluster
