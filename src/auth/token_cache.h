// Access tokens whose signature and claims were verified, keyed by their digest: a digest reveals
// nothing about the token, and an attacker cannot choose it. The caller checks the time and the
// account at each use. Thread-safe, bounded in entries and bytes.
#pragma once

#include <cstring>
#include <optional>
#include <shared_mutex>
#include <string>

#include "auth/generation_cache.h"
#include "base/ids.h"
#include "base/sha256.h"

namespace kalamdb::auth {

struct VerifiedToken {
  std::string user;
  int64_t expires = 0;     // Unix seconds
  int64_t not_before = 0;  // likewise
  int64_t issued_at = 0;
  int64_t generation = 0;    // of the account when the token was made
  std::optional<Role> role;  // the role claim, when there is one
  // Unix seconds. A token of another issuer is verified again after this time, because its key may
  // have been withdrawn.
  int64_t good_until = INT64_MAX;
};

class TokenCache {
 public:
  TokenCache(size_t max_entries, size_t max_bytes) : cache_(max_entries, max_bytes) {}

  std::optional<VerifiedToken> Find(const Digest& digest);
  void Add(const Digest& digest, const VerifiedToken& token);
  void Erase(const Digest& digest);
  void Clear();
  [[nodiscard]] size_t bytes() const;

 private:
  struct Hash {
    size_t operator()(const Digest& digest) const {
      size_t h;
      std::memcpy(&h, digest.data(), sizeof(h));
      return h;
    }
  };

  mutable std::shared_mutex mutex_;
  GenerationCache<Digest, VerifiedToken, Hash, std::equal_to<>> cache_;
};

}  // namespace kalamdb::auth
