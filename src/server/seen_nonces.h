// Recognises a request that arrives a second time. A browser sends a POST again by itself when a
// connection that it has used before breaks (docs/decisions/081-a-request-runs-once.md).
#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <string_view>
#include <vector>

namespace kalamdb::server {

// Thread-safe. It keeps digests of the last 16 384 nonces or so, in 128 KiB that it takes with the
// first one.
class SeenNonces {
 public:
  // Remembers the nonce. False: it has come with this token before.
  [[nodiscard]] bool Add(std::string_view token, std::string_view nonce);

 private:
  static constexpr size_t kBuckets = 512;
  using Bucket = std::array<uint64_t, 32>;  // the newest first

  std::mutex mutex_;
  std::vector<Bucket> buckets_;
};

}  // namespace kalamdb::server
