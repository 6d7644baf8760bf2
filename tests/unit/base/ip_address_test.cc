// Which hosts are this machine.
#include "base/ip_address.h"

#include <gtest/gtest.h>

namespace kalamdb {
namespace {

TEST(IpAddress, KnowsLoopbackHosts) {
  for (const char* host :
       {"localhost", "LocalHost", "127.0.0.1", "127.9.9.9", "::1", "[::1]", "0:0:0:0:0:0:0:1"}) {
    EXPECT_TRUE(IsLoopbackHost(host)) << host;
  }
  for (const char* host : {"", "[", "0.0.0.0", "::", "10.0.0.1", "localhost.example", "db"}) {
    EXPECT_FALSE(IsLoopbackHost(host)) << host;
  }
}

}  // namespace
}  // namespace kalamdb
