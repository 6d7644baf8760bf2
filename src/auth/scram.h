// SCRAM-SHA-256 (RFC 5802, RFC 7677): a client proves that it knows the password. It sends neither
// the password nor anything that could be replayed for a second login.
//
// A secret is what the server keeps for that, in PostgreSQL's spelling:
//   SCRAM-SHA-256$<iterations>:<salt>$<stored key>:<server key>     (the latter three in base64)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/sha256.h"
#include "base/status.h"

namespace kalamdb::auth {

// Some 10 ms of work, for us once and for each client at each login.
inline constexpr uint32_t kScramIterations = 32768;

std::string MakeScramSecret(std::string_view password, uint32_t iterations = kScramIterations);

// The hash of an account is its bcrypt hash and, where there is one, a SCRAM secret behind a blank.
std::string_view BcryptPart(std::string_view password_hash);
std::string_view ScramPart(std::string_view password_hash);

// One login: challenge, then answer.
class ScramExchange {
 public:
  // With an empty `secret` every answer is wrong. The challenge still looks real, and is always the
  // same for one `name` and `pepper`. The pepper must be secret.
  ScramExchange(std::string_view secret, std::string_view name, std::string_view pepper);
  ScramExchange() = default;

  // The server's reply to the client's first message. kInvalidInput if that message is malformed.
  Result<std::string> Challenge(std::string_view client_first);
  // Reads the proof from the client's last message. kInvalidInput if the message does not fit.
  Status ReadAnswer(std::string_view client_final);
  // Whether the client knows the password of `secret`, which may have changed since the challenge.
  [[nodiscard]] bool Proves(std::string_view secret) const;
  // Whether the secret was made of the empty password. As much work as MakeScramSecret.
  [[nodiscard]] bool IsOfEmptyPassword() const;
  // The server's last message, by which the client knows that the server knew the password too.
  [[nodiscard]] std::string ServerFinalMessage() const;

 private:
  std::string secret_;
  std::string salt_;
  uint32_t iterations_ = kScramIterations;
  Digest stored_key_{}, server_key_{};
  bool genuine_ = false;
  std::string bindings_;  // of the client's first message
  std::string nonce_;
  std::string conversation_;  // that both sides sign
  std::string proof_;
};

}  // namespace kalamdb::auth
