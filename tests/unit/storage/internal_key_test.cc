#include "librocksdb/internal_key.h"

#include <gtest/gtest.h>

#include <vector>

namespace kalamdb::storage {
namespace {

// Keys of every length around one to three words, which differ in one byte at most.
TEST(CompareKeys, OrdersAsUnsignedBytesAndThenByLength) {
  std::vector<std::string> keys;
  for (size_t length = 0; length <= 25; ++length) {
    keys.emplace_back(length, '\x7f');
    for (size_t at = 0; at < length; ++at) {
      for (const char other : {'\0', '\x80'}) keys.emplace_back(length, '\x7f')[at] = other;
    }
  }
  const auto sign = [](int n) { return (n > 0) - (n < 0); };
  for (const std::string& a : keys) {
    for (const std::string& b : keys) {
      ASSERT_EQ(sign(CompareKeys(a, b)), sign(a.compare(b))) << HexEncode(a) << " " << HexEncode(b);
    }
  }
}

}  // namespace
}  // namespace kalamdb::storage
