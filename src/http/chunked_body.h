// Bodies with `Transfer-Encoding: chunked` (RFC 9112 7.1).
//
//   *( size [ ;extension ] CRLF  data CRLF )  0 [ ;extension ] CRLF  *( trailer CRLF )  CRLF
//
// Server and clients decode them here. Beast 1.81 asserts on a last chunk that arrives in pieces of
// less than five bytes, which any peer can send.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kalamdb {

// A state machine over bytes; holds no memory besides itself. Extensions and trailers are dropped.
class ChunkedBody {
 public:
  // `limit`: bytes of decoded body.
  explicit ChunkedBody(size_t limit) : limit_(limit) {}
  enum class Progress : uint8_t { kNeedMore, kDone, kMalformed, kTooLarge };
  // Decodes `bytes` and appends the data to `body`. `used` is the number of bytes consumed: all of
  // them, or with kDone those up to the end of the body.
  Progress Feed(std::string_view bytes, size_t* used, std::string* body);

 private:
  enum class State : uint8_t {
    kSize,
    kExtension,
    kSizeEnd,
    kData,
    kDataReturn,
    kDataEnd,
    kTrailerStart,
    kTrailer,
    kTrailerEnd,
    kEnd
  };
  bool SizeDigit(unsigned char c);

  // Of all extensions and trailers together, because they do not count towards the limit.
  static constexpr uint32_t kMaxOverheadBytes = 16384;

  const size_t limit_;
  uint64_t size_ = 0;  // the size of the chunk, then its bytes that are still missing
  uint32_t digits_ = 0;
  uint32_t overhead_ = 0;  // bytes of extensions and trailers so far
  State state_ = State::kSize;
};

}  // namespace kalamdb
