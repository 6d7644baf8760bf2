// The header Range of a download (RFC 9110 14).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace kalamdb::net {

struct ByteRange {
  uint64_t offset = 0;
  uint64_t length = 0;  // 0: it lies behind the end of the file
};

// Within a file of `size` bytes. Nothing: the header is malformed or asks for several ranges, and
// the whole file is the answer.
std::optional<ByteRange> ParseByteRange(std::string_view header, uint64_t size);

}  // namespace kalamdb::net
