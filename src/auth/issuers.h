// The trusted issuers of tokens besides this server (OpenID Connect), with the keys and addresses
// that each publishes.
#pragma once

#include <atomic>
#include <map>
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
  int64_t key_good_seconds = 0;   // how much longer its key is trusted without asking the issuer
};

// Whether the caller may block while an issuer is asked, for about 20 seconds at worst. An I/O
// thread must not.
enum class Patience : uint8_t { kNone, kSome };

// Thread-safe.
class Issuers {
  struct Published;
  using PublishedPtr = std::shared_ptr<const Published>;

 public:
  // What the issuers have published, by their address.
  using Cache = std::map<std::string, PublishedPtr>;

  // `clock` and `log` outlive it; `log` may be null.
  Issuers(const std::vector<TrustedIssuer>& trusted, const Clock* clock, Logger* log);
  ~Issuers();
  // Requests to issuers end once `*stopping` is set. Call this before the first request.
  void set_stopping(const std::atomic<bool>* stopping) { stopping_ = stopping; }
  // For the next server of this process, whose issuers may be unreachable when it starts.
  [[nodiscard]] Cache cache() const;
  // Call this before the first request.
  void Adopt(const Cache& cache);

  [[nodiscard]] bool Trusts(std::string_view issuer) const;
  // Returns the token's claims if its issuer signed it for us; the caller has to check the times.
  // kUnauthorized: refused, with the reason. kUnavailable: the keys could not be fetched.
  // kNeedsWorker: the issuer must be asked, so call again with Patience::kSome.
  Result<VerifiedClaims> Verify(const Jwt& jwt, Patience patience);
  // Where people log in. kNeedsWorker: as for Verify.
  Result<std::string> AuthorizationEndpoint(std::string_view issuer, Patience patience);
  // Exchanges `code` for the ID token of its login. kUnauthorized: the code is invalid. Waits for
  // the issuer.
  Result<std::string> TradeCode(std::string_view issuer, const std::string& client_secret,
                                const LoginCode& code);

 private:
  struct Issuer;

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
