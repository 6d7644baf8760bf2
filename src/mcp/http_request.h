// HTTP requests, read as their bytes arrive. Beast parses everything except chunked bodies.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "http/chunked_body.h"

namespace kalamdb::mcp {

struct IncomingRequest {
  std::string method;
  std::string target;
  // Names in lower case. The values of a repeated header are joined with commas.
  std::map<std::string, std::string, std::less<>> headers;
  std::string body;
  bool keep_alive = false;

  // Empty when there is none.
  [[nodiscard]] std::string_view Header(std::string_view name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : found->second;
  }
};

// Reads one request.
class RequestReader {
 public:
  static constexpr uint32_t kMaxHeadBytes = 32768;
  enum class State { kIncomplete, kComplete, kMalformed, kTooLarge };

  explicit RequestReader(size_t max_body_bytes);
  ~RequestReader();

  // Removes from the front of `bytes` what it has used. The rest has to be given again.
  State Feed(std::string* bytes);
  // After kComplete.
  IncomingRequest Take() { return std::move(request_); }

 private:
  class Parser;
  IncomingRequest request_;
  std::unique_ptr<Parser> parser_;
  ChunkedBody chunks_;
};

}  // namespace kalamdb::mcp
