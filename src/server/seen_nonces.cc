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
  return Contains(*digest);
}

bool SeenNonces::Contains(uint64_t digest) const {
  const auto is_in = [digest](const std::vector<Bucket>& buckets) {
    return !buckets.empty() && std::ranges::contains(buckets[digest % buckets.size()], digest);
  };
  return is_in(buckets_) || is_in(buckets_of_unknown_);
}

bool SeenNonces::Add(const Exchange& x) {
  const std::optional<uint64_t> digest = NonceDigest(x);
  if (!digest) return true;
  const std::lock_guard lock(mutex_);
  if (Contains(*digest)) return false;
  const bool unknown = x.identity.user.empty();
  std::vector<Bucket>& buckets = unknown ? buckets_of_unknown_ : buckets_;
  buckets.resize(unknown ? kBucketsOfUnknown : kBuckets);
  Bucket& bucket = buckets[*digest % buckets.size()];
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
