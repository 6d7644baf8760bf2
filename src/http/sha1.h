// SHA-1, which the handshake of a WebSocket prescribes. It protects nothing.
//
// It avoids OpenSSL's EVP interface, for the reason that sha256.h gives.
#pragma once

#include <array>
#include <string_view>

namespace kalamdb {

std::array<unsigned char, 20> Sha1(std::string_view bytes);

}  // namespace kalamdb
