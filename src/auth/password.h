// Passwords: bcrypt by libcrypt, and the policy of what may be one.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::auth {

// bcrypt reads no further; longer passwords are cut here, so that no caller depends on libcrypt for
// it.
inline constexpr size_t kBcryptBytes = 72;

// What a request may send as a password.
inline constexpr size_t kMaxSentPasswordBytes = 256;

// "$2b$<cost>$...". kInvalidOperation for a password with a NUL in it (bcrypt would stop there) and
// for a cost outside 4..31. 2^cost rounds: some 200 ms at 12.
Result<std::string> HashBcrypt(std::string_view password, int cost);
// False for an empty or damaged hash.
bool MatchesBcrypt(std::string_view password, const std::string& hash);
// A dummy hash: checking against it costs as much as a real check.
std::string DecoyHash(int cost);
// The cost of a bcrypt hash; 0 when it is none.
int BcryptCost(std::string_view hash);

Status CheckPassword(std::string_view password, bool complexity);

}  // namespace kalamdb::auth
