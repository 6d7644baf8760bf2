// The low-level functions are deprecated since OpenSSL 3.0.
#define OPENSSL_API_COMPAT 10100
#include "http/sha1.h"

#include <openssl/sha.h>

namespace kalamdb {

std::array<unsigned char, 20> Sha1(std::string_view bytes) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest;
  SHA_CTX context;
  SHA1_Init(&context);
  SHA1_Update(&context, bytes.data(), bytes.size());
  SHA1_Final(digest.data(), &context);
  return digest;
}

}  // namespace kalamdb
