#include "server/seen_nonces.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>

#include "server/bearer.h"

namespace kalamdb::server {
namespace {

std::optional<uint64_t> NonceDigest(const Exchange& x) {
  const std::string_view nonce = x.head.value(net::Header::kNonce);
  if (nonce.empty() || x.route == nullptr || !x.route->traits.runs_once) return std::nullopt;
  const std::hash<std::string_view> hash;
  return hash(x.head.value(net::Header::kAuthorization)) * 31 + hash(nonce);
}

}  // namespace

bool SeenNonces::Has(const Exchange& x) {
  const std::optional<uint64_t> digest = NonceDigest(x);
  if (!digest) return false;
  const std::lock_guard lock(mutex_);
  return !buckets_.empty() && std::ranges::count(buckets_[*digest % kBuckets], *digest) != 0;
}

bool SeenNonces::Add(const Exchange& x) {
  const std::optional<uint64_t> digest = NonceDigest(x);
  if (!digest) return true;
  const std::lock_guard lock(mutex_);
  buckets_.resize(kBuckets);
  Bucket& bucket = buckets_[*digest % kBuckets];
  if (std::ranges::count(bucket, *digest) != 0) return false;
  std::shift_right(bucket.begin(), bucket.end(), 1);
  bucket.front() = *digest;
  return true;
}

Response RefuseRepeat(const Exchange& x) {
  return EnvelopeError(
      x, 500, "OUTCOME_UNKNOWN",
      "The answer to this request was lost. Check whether it has run before you repeat it.");
}

}  // namespace kalamdb::server
