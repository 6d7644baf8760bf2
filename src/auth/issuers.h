// Who signs tokens that are trusted beside our own (OpenID Connect), with the keys and addresses
// that each publishes.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "auth/jwt.h"
#include "base/clock.h"
#include "base/logging.h"
#include "base/status.h"
#include "config/config.h"

namespace kalamdb::auth {

// What a browser brings back from the page where somebody logged in.
struct LoginCode {
  std::string code, verifier, redirect_uri;
};

// A token that a trusted issuer has signed.
struct VerifiedClaims : ForeignClaims {
  bool audience_checked = false;  // false: it may be meant for any application of its issuer
  int64_t key_good_seconds = 0;   // how much longer its key counts without asking the issuer
};

// Whether a caller may be kept while an issuer is asked, for some 20 seconds at worst: not on an I/O
// thread.
enum class Patience : uint8_t { kNone, kSome };

// Thread-safe.
class Issuers {
 public:
  // `clock` and `log` outlive it; `log` may be null.
  Issuers(const std::vector<TrustedIssuer>& trusted, const Clock* clock, Logger* log);
  ~Issuers();
  // Questions to issuers end once it is set. Before the first of them.
  void set_stopping(const std::atomic<bool>* stopping) { stopping_ = stopping; }

  [[nodiscard]] bool Trusts(std::string_view issuer) const;
  // What the token says, when its issuer signed it for us; its times are for the caller to check.
  // Otherwise kUnauthorized with the reason; kUnavailable: the keys could not be had; kRetry: the
  // issuer must be asked, so call again with Patience::kSome.
  Result<VerifiedClaims> Verify(const Jwt& jwt, Patience patience);
  // Where people log in. Waits for the issuer.
  Result<std::string> AuthorizationEndpoint(std::string_view issuer);
  // The ID token of the login that `code` stands for; kUnauthorized: it stands for none. Waits for
  // the issuer.
  Result<std::string> TradeCode(std::string_view issuer, const std::string& client_secret,
                                const LoginCode& code);

 private:
  struct Published;
  struct Issuer;
  using PublishedPtr = std::shared_ptr<const Published>;

  [[nodiscard]] Issuer* Find(std::string_view url) const;
  // With the key of that id, if the issuer has it; any, when none is named.
  Result<PublishedPtr> Get(Issuer* issuer, std::string_view key_id, Patience patience);
  Result<Published> Fetch(const std::string& issuer, int seconds) const;

  std::vector<std::unique_ptr<Issuer>> issuers_;
  const Clock* const clock_;
  Logger* const log_;
  const std::atomic<bool>* stopping_ = nullptr;
};

}  // namespace kalamdb::auth
