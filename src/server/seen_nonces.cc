#include "server/seen_nonces.h"

#include <algorithm>
#include <functional>

namespace kalamdb::server {

bool SeenNonces::Add(std::string_view token, std::string_view nonce) {
  const std::hash<std::string_view> hash;
  const uint64_t digest = hash(token) * 31 + hash(nonce);
  const std::lock_guard lock(mutex_);
  buckets_.resize(kBuckets);
  Bucket& bucket = buckets_[digest % kBuckets];
  if (std::ranges::find(bucket, digest) != bucket.end()) return false;
  std::shift_right(bucket.begin(), bucket.end(), 1);
  bucket.front() = digest;
  return true;
}

}  // namespace kalamdb::server
