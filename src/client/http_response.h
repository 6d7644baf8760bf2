// HTTP/1.1 answers, parsed as their bytes arrive. Beast parses everything except chunked bodies.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "http/chunked_body.h"

namespace kalamdb::client {

struct HttpResponse {
  int status = 0;
  std::vector<std::pair<std::string, std::string>> headers;  // names in lower case
  std::string body;
  bool keep_alive = true;

  // The first header of that (lower-case) name, or null.
  [[nodiscard]] const std::string* Header(std::string_view name) const;
};

// Takes one answer apart: status line, headers, a body with a length, in chunks, or up to the end
// of the stream. Interim answers (1xx) are skipped, except 101, which ends the HTTP part of a
// connection.
class HttpResponseParser {
 public:
  static constexpr size_t kMaxHeadBytes = 64 * 1024;
  static constexpr size_t kMaxHeaders = 256;
  static constexpr uint64_t kMaxBodyBytes = 1ull << 30;

  // `in_pieces`: the caller takes the body away as it comes, so that it may have any length.
  explicit HttpResponseParser(bool in_pieces = false);
  ~HttpResponseParser();
  HttpResponseParser(const HttpResponseParser&) = delete;
  HttpResponseParser& operator=(const HttpResponseParser&) = delete;

  // Returns how many bytes belong to this answer; fewer than given only when done() is true.
  Result<size_t> Feed(std::string_view bytes);
  // The stream ended. An error unless the answer was complete or its body lasts until here.
  Status End();
  [[nodiscard]] bool done() const { return done_; }
  // No byte has been taken yet.
  [[nodiscard]] bool untouched() const { return untouched_; }
  // What has come so far. The caller may take its body away.
  HttpResponse* partial() { return &response_; }
  HttpResponse Take() { return std::move(response_); }

 private:
  class Parser;

  const bool in_pieces_;
  HttpResponse response_;
  std::unique_ptr<Parser> parser_;  // fills response_
  ChunkedBody chunks_{kMaxBodyBytes};
  std::string pending_;    // what the parser could not take yet: an unfinished line
  size_t head_bytes_ = 0;  // those of interim answers included
  bool done_ = false;
  bool untouched_ = true;
};

}  // namespace kalamdb::client
