#include "auth/token_cache.h"

#include <mutex>

namespace kalamdb::auth {

std::optional<VerifiedToken> TokenCache::Find(const Digest& digest) {
  std::optional<VerifiedToken> token;
  {
    const std::shared_lock lock(mutex_);
    bool old = false;
    const auto* found = cache_.Find(digest, &old);
    if (found == nullptr) return token;
    token = *found;
    if (!old) return token;
  }
  Add(digest, *token);
  return token;
}

void TokenCache::Add(const Digest& digest, const VerifiedToken& token) {
  const std::unique_lock lock(mutex_);
  cache_.Add(digest, token, HeapBytesOf(token.user));
}

void TokenCache::Erase(const Digest& digest) {
  const std::unique_lock lock(mutex_);
  cache_.Erase(digest);
}

void TokenCache::Clear() {
  const std::unique_lock lock(mutex_);
  cache_.Clear();
}

size_t TokenCache::bytes() const {
  const std::shared_lock lock(mutex_);
  return cache_.bytes();
}

}  // namespace kalamdb::auth
