// Recognises a request that arrives a second time. A browser sends a POST again by itself when a
// connection that it has used before breaks (docs/decisions/081-a-request-runs-once.md).
#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <vector>

#include "server/route.h"

namespace kalamdb::server {

// Thread-safe. It keeps digests of the last 16 384 nonces or so, in 128 KiB that it takes with the
// first one. Those of unknown senders, which a follower forwards, lie apart and push no others out.
// A request without a nonce, or to a route without `runs_once`, is always new.
class SeenNonces {
 public:
  // Whether the request's nonce has come with the same token before.
  [[nodiscard]] bool Has(const Exchange& x);
  // Remembers it. False: it had it already.
  [[nodiscard]] bool Add(const Exchange& x);

 private:
  static constexpr size_t kBuckets = 512, kBucketsOfUnknown = 32;
  using Bucket = std::array<uint64_t, 32>;  // the newest first

  // The caller holds mutex_.
  [[nodiscard]] bool Contains(uint64_t digest) const;

  std::mutex mutex_;
  std::vector<Bucket> buckets_, buckets_of_unknown_;
};

Response RefuseRepeat(const Exchange& x);

}  // namespace kalamdb::server
