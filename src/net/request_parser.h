// Request heads, decoded by Beast's HTTP parser.
//
// A head is parsed in one go once its last byte is there, so that nothing is allocated and no
// parser outlives the call.
#pragma once

#include <cstddef>
#include <string_view>

#include "net/request.h"

namespace kalamdb::net {

inline constexpr size_t kMaxHeadBytes = 32768;
inline constexpr size_t kMaxHeaderLines = 96;

// Index behind the blank line that ends a head, or npos. `scanned` bytes were looked at before.
size_t FindHeadEnd(std::string_view bytes, size_t scanned);

enum class HeadFault : uint8_t {
  kNone,
  kMalformed,  // 400
  kTooLarge,   // 431
};

// `bytes`: exactly one head with its blank line. The views of `head` point into it.
HeadFault ParseHead(std::string_view bytes, RequestHead* head);

}  // namespace kalamdb::net
