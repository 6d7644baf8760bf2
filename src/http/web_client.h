// One request to a web service of somebody else: small answers, a bounded time, no connection kept.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb {

struct WebRequest {
  std::string url;           // http or https; redirects are not followed
  std::string content_type;  // of `body`; empty: a GET
  std::string body;
  uint64_t timeout_millis = 10'000;  // for all of it; not 0
  size_t most_bytes = 1 << 20;
  const std::atomic<bool>* stopping = nullptr;  // ends it within a second; null: nothing does
};

struct WebAnswer {
  int status = 0;
  std::string content_type;
  std::string body;
};

// An address as messages show it: without the name and password that it may hold.
std::string WithoutUserInfo(std::string_view url);

// Blocks. kUnavailable with the reason when no answer came, kNotImplemented without libcurl.
Result<WebAnswer> Ask(const WebRequest& request);

}  // namespace kalamdb
