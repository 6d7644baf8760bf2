// Which peers a proxy range means.
#include "config/ip_range.h"

#include <gtest/gtest.h>

namespace kalamdb::config {
namespace {

bool In(const char* range, const char* address) {
  auto r = IpRange::Parse(range);
  EXPECT_TRUE(r.has_value()) << range;
  return r.has_value() && r->Contains(IpAddress::Parse(address).value_or(IpAddress()));
}

TEST(IpRange, ContainsItsOwnAddressesOnly) {
  EXPECT_TRUE(In("10.0.0.0/8", "10.255.0.1"));
  EXPECT_FALSE(In("10.0.0.0/8", "11.0.0.1"));
  EXPECT_TRUE(In("192.0.2.0/25", "192.0.2.127"));
  EXPECT_FALSE(In("192.0.2.0/25", "192.0.2.128"));
  EXPECT_TRUE(In("192.0.2.7", "192.0.2.7"));
  EXPECT_FALSE(In("192.0.2.7", "192.0.2.8"));
  EXPECT_TRUE(In("fd00::/8", "fdff::1"));
  EXPECT_FALSE(In("fd00::/8", "fe80::1"));
  EXPECT_TRUE(In("0.0.0.0/0", "8.8.8.8"));
  EXPECT_FALSE(In("0.0.0.0/0", "::1"));
}

TEST(IpRange, TakesMappedAddressesForIPv4) {
  EXPECT_TRUE(In("10.0.0.0/8", "::ffff:10.1.2.3"));
  EXPECT_TRUE(In("::ffff:10.0.0.0/104", "10.1.2.3"));
  EXPECT_FALSE(In("::ffff:10.0.0.0/104", "11.1.2.3"));
}

TEST(IpRange, MatchesNoGarbage) {
  for (const char* text : {"", "localhost", "10.0.0.1:80", "10.0.0.1/8", "999.0.0.1"}) {
    EXPECT_FALSE(In("::/0", text)) << text;
  }
}

}  // namespace
}  // namespace kalamdb::config
