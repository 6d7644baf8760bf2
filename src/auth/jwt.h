// JSON Web Tokens in compact form: header.payload.signature, each base64url (RFC 7515, RFC 7519).
//
// Reading does not verify. Trust a Jwt only after VerifyHs256 (our tokens) or KeySet::Verify (those
// of other issuers) has accepted it. The algorithm "none" never verifies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kalamdb::auth {

inline constexpr std::string_view kIssuer = "kalamdb";
inline constexpr int64_t kLeewaySeconds = 60;
// A longer token is refused unread: ours have some 250 bytes.
inline constexpr size_t kMaxTokenBytes = 8192;

struct Claims {
  std::string issuer;
  std::string subject;
  int64_t expires = 0;  // Unix seconds, as all times here
  int64_t issued_at = 0;
  std::optional<int64_t> not_before;
  std::optional<std::string> email;  // written as null when missing
  std::optional<std::string> role;
  std::optional<std::string> token_type;  // "access", "refresh", "signup" or "reset"
  // The account's generation when the token was issued ("gen"), the number of the refresh token
  // ("turn") and its login ("sid"). Each is left out of a token when 0 or empty.
  int64_t generation = 0;
  int64_t turn = 0;
  std::string login;
  std::optional<std::string> asker;  // of a ticket: who asked for it ("by")
};

struct Jwt {
  std::string algorithm;
  std::string key_id;       // empty: none is named
  std::string issuer;       // empty: no such claim, or no text
  std::string signed_part;  // header and payload as they were sent
  std::string signature;
  std::string payload;  // JSON, an object
  // Nothing when sub, exp, iat or iss is missing or a claim is of the wrong kind.
  std::optional<Claims> unverified_claims;
};

// Nothing when the token is malformed: not three parts, no JSON objects, no algorithm.
std::optional<Jwt> ReadJwt(std::string_view token);
bool VerifyHs256(const Jwt& jwt, std::string_view secret);

// The claims in a token of another issuer.
struct ForeignClaims {
  std::string subject;
  int64_t expires = 0;  // Unix seconds, as all times here
  int64_t issued_at = 0;
  int64_t not_before = 0;              // 0: none
  std::vector<std::string> audiences;  // for whom the token is
  std::optional<std::string> email;    // only one that the issuer has verified
};
// Returns nothing if sub, exp or iat is missing, or a claim has the wrong type. Verify the token
// first.
std::optional<ForeignClaims> ReadForeignClaims(const Jwt& jwt);

std::string SignHs256(const Claims& claims, std::string_view secret);

}  // namespace kalamdb::auth
