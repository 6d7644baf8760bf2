// The low-level functions are deprecated since OpenSSL 3.0, and still its fastest way (sha256.h).
#define OPENSSL_API_COMPAT 10100
#include "base/sha256.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include <algorithm>
#include <cstring>
#include <new>

namespace kalamdb {

namespace {

constexpr size_t kBlock = 64;

SHA256_CTX* ContextAt(unsigned char* bytes) {
  return std::launder(reinterpret_cast<SHA256_CTX*>(bytes));
}

}  // namespace

Sha256Stream::Sha256Stream() {
  static_assert(sizeof(SHA256_CTX) <= sizeof context_ && alignof(SHA256_CTX) <= 8);
  SHA256_Init(new (context_) SHA256_CTX);
}

Sha256Stream::~Sha256Stream() { OPENSSL_cleanse(context_, sizeof context_); }

void Sha256Stream::Add(const void* data, size_t n) { SHA256_Update(ContextAt(context_), data, n); }

Digest Sha256Stream::Finish() {
  Digest digest;
  SHA256_Final(digest.data(), ContextAt(context_));
  return digest;
}

Digest Sha256(std::string_view bytes) {
  Sha256Stream hash;
  hash.Add(bytes.data(), bytes.size());
  return hash.Finish();
}

Digest HmacSha256(std::string_view key, std::string_view message) {
  unsigned char block[kBlock] = {};
  if (key.size() > kBlock) {
    const Digest digest = Sha256(key);
    std::memcpy(block, digest.data(), digest.size());
  } else if (!key.empty()) {
    std::memcpy(block, key.data(), key.size());
  }
  for (unsigned char& c : block) c ^= 0x36;
  Sha256Stream inner;
  inner.Add(block, kBlock);
  inner.Add(message.data(), message.size());
  const Digest inside = inner.Finish();
  for (unsigned char& c : block) c ^= 0x36 ^ 0x5c;
  Sha256Stream outer;
  outer.Add(block, kBlock);
  outer.Add(inside.data(), inside.size());
  OPENSSL_cleanse(block, kBlock);
  return outer.Finish();
}

bool SameBytes(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  // OpenSSL compares 16 bytes in one step, and any other number byte by byte.
  constexpr size_t kStep = 16;
  int differ = 0;
  for (size_t at = 0; at < a.size(); at += kStep) {
    differ |= CRYPTO_memcmp(a.data() + at, b.data() + at, std::min(kStep, a.size() - at));
  }
  return differ == 0;
}

const Digest& LastDigest::Of(std::string_view bytes) {
  if (!digest_ || !SameBytes(bytes, bytes_)) {
    bytes_ = bytes;
    digest_ = Sha256(bytes);
  }
  return *digest_;
}

}  // namespace kalamdb
