#include "librocksdb/crc32c.h"

#include <gtest/gtest.h>

#include <string>

namespace kalamdb::storage {
namespace {

// Logs that earlier programs wrote must stay readable. The examples are those of RFC 3720, B.4.
TEST(Crc32c, GivesThePublishedValuesHoweverTheBytesAreDivided) {
  std::string rising;
  for (char c = 0; c < 32; ++c) rising += c;
  const std::pair<std::string, uint32_t> examples[] = {{std::string(32, '\0'), 0x8a9136aa},
                                                       {std::string(32, '\xff'), 0x62a8ab43},
                                                       {rising, 0x46dd794e}};
  for (const auto& [bytes, expected] : examples) {
    for (size_t cut = 0; cut <= bytes.size(); ++cut) {
      const uint32_t front = ExtendCrc32c(0, bytes.data(), cut);
      EXPECT_EQ(ExtendCrc32c(front, bytes.data() + cut, bytes.size() - cut), expected) << cut;
    }
  }
}

}  // namespace
}  // namespace kalamdb::storage
