// SHA-256 and HMAC-SHA-256 (FIPS 180-4, RFC 2104).
//
// They call OpenSSL's block functions directly. The EVP interface would load its provider
// machinery: 1.7 MiB of resident memory in a server that otherwise needs none of it, and four times
// the time on a token of usual length.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kalamdb {

using Digest = std::array<unsigned char, 32>;

// Hashes bytes that come in pieces.
class Sha256Stream {
 public:
  Sha256Stream();
  ~Sha256Stream();
  Sha256Stream(const Sha256Stream&) = delete;
  Sha256Stream& operator=(const Sha256Stream&) = delete;
  void Add(const void* data, size_t n);
  Digest Finish();

 private:
  alignas(8) unsigned char context_[112];  // OpenSSL's
};

Digest Sha256(std::string_view bytes);
Digest HmacSha256(std::string_view key, std::string_view message);
// Takes the same time wherever the bytes differ.
bool SameBytes(std::string_view a, std::string_view b);

// Sha256 that remembers its last input: a busy client sends the same token again and again, and
// comparing it takes a tenth of the time. For one thread.
class LastDigest {
 public:
  const Digest& Of(std::string_view bytes);

 private:
  std::string bytes_;
  std::optional<Digest> digest_;
};

inline std::string_view AsBytes(const Digest& digest) {
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

}  // namespace kalamdb
