#include "base/ascii_runs.h"

#include <gtest/gtest.h>

#include <string>

namespace kalamdb {
namespace {

TEST(AsciiRunLength, StopsAtExactlyTheSpecialBytesWhereverTheyStand) {
  for (int byte = 0; byte < 256; ++byte) {
    const bool special = byte < 0x20 || byte > 0x7f || byte == '"' || byte == '\\';
    for (const char around : {' ', '#', '\x7f'}) {
      for (size_t at = 0; at < 19; ++at) {
        std::string text(19, around);
        text[at] = static_cast<char>(byte);
        ASSERT_EQ((AsciiRunLength<'"', '\\'>(text)), special ? at : text.size()) << byte;
      }
    }
  }
}

}  // namespace
}  // namespace kalamdb
