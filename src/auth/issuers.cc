#include "auth/issuers.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <condition_variable>
#include <mutex>

#include "auth/key_set.h"
#include "base/exception_status.h"
#include "base/json_text.h"
#include "http/percent.h"
#include "http/web_client.h"
#include "types/json_member.h"

namespace kalamdb::auth {
namespace {

namespace json = boost::json;

constexpr int64_t kSecond = 1'000'000;
// The least time between two requests for an issuer's keys. The long pause follows a failure while
// older keys are available.
constexpr int64_t kPauseSeconds = 5;
constexpr int64_t kLongPauseSeconds = 30;
// Timeout of each of the two requests for keys. The short one applies while there are older keys.
constexpr int kAnswerSeconds = 10;
constexpr int kShortAnswerSeconds = 2;
// A key that its issuer has withdrawn may still be accepted for this long.
constexpr int64_t kKeysLastSeconds = 600;
// Keys stay valid for this long while their issuer cannot be reached.
constexpr int64_t kOldKeysLastSeconds = 24 * 3600;
constexpr size_t kShownBytes = 200;

Status Unavailable(std::string message) { return {ErrorCode::kUnavailable, std::move(message)}; }

// A JSON object, or why there is none. kUnauthorized: it is refused to us (4xx).
Result<json::object> AskForObject(const WebRequest& request) {
  KDB_ASSIGN_OR_RETURN(const WebAnswer answer, Ask(request));
  json::error_code error;
  json::value value = json::parse(answer.body, error);
  const bool is_object = !error && value.is_object();
  if (answer.status / 100 != 2) {
    const std::string_view why =
        is_object ? TextMember(value.get_object(), "error") : std::string_view();
    std::string message = fmt::format("{} answered {} {}", request.url, answer.status,
                                      ToValidUtf8(why.substr(0, kShownBytes)));
    return answer.status / 100 == 4 ? Unauthorized(std::move(message))
                                    : Unavailable(std::move(message));
  }
  if (!is_object) return Unavailable(fmt::format("{} answered no JSON object", request.url));
  return std::move(value.get_object());
}

// Empty unless the member is a short HTTP(S) address, because browsers are sent there. An issuer with
// TLS needs it there too: keys and secrets travel to and from these addresses.
std::string WebAddress(const json::object& about, std::string_view name) {
  const std::string_view address = TextMember(about, name);
  const bool plain = TextMember(about, "issuer").starts_with("http://");
  const bool web = address.starts_with("https://") || (plain && address.starts_with("http://"));
  constexpr size_t kMostBytes = 2048;
  return std::string(web && address.size() <= kMostBytes ? address : std::string_view());
}

}  // namespace

struct Issuers::Published {
  KeySet keys;
  std::string authorization_endpoint, token_endpoint;
  int64_t fetched_micros = 0;  // monotonic
};

struct Issuers::Issuer {
  const TrustedIssuer trusted;
  std::mutex mutex = {};
  std::condition_variable answer_came = {};
  PublishedPtr published = {};
  bool asked = false;  // somebody waits for an answer now
  int64_t next_question_micros = 0;
  int64_t answered_micros = 0;  // when the last question ended
  Status failure = {};          // of the last question
};

Issuers::Issuers(const std::vector<TrustedIssuer>& trusted, const Clock* clock, Logger* log)
    : clock_(clock), log_(log) {
  for (const TrustedIssuer& one : trusted) {
    issuers_.push_back(std::unique_ptr<Issuer>(new Issuer{one}));
  }
}

Issuers::~Issuers() = default;

Issuers::Issuer* Issuers::Find(std::string_view url) const {
  for (const auto& issuer : issuers_) {
    if (issuer->trusted.url == url) return issuer.get();
  }
  return nullptr;
}

Issuers::Cache Issuers::cache() const {
  Cache cache;
  for (const auto& issuer : issuers_) {
    const std::lock_guard lock(issuer->mutex);
    cache[issuer->trusted.url] = issuer->published;
  }
  return cache;
}

void Issuers::Adopt(const Cache& cache) {
  for (const auto& [url, published] : cache) {
    if (Issuer* const issuer = Find(url)) issuer->published = published;
  }
}

bool Issuers::Trusts(std::string_view issuer) const { return Find(issuer) != nullptr; }

Result<Issuers::Published> Issuers::Fetch(const std::string& issuer, int seconds) const {
  WebRequest request;
  request.url = issuer + (issuer.ends_with('/') ? "" : "/") + ".well-known/openid-configuration";
  request.timeout_millis = static_cast<uint64_t>(seconds) * 1000;
  request.stopping = stopping_;
  KDB_ASSIGN_OR_RETURN(const json::object about, AskForObject(request));
  if (TextMember(about, "issuer") != issuer) {
    return Unavailable(request.url + " speaks of another issuer");
  }
  request.url = WebAddress(about, "jwks_uri");
  if (request.url.empty())
    return Unavailable("its jwks_uri is missing, is too long, or lacks https://");
  KDB_ASSIGN_OR_RETURN(const WebAnswer answer, Ask(request));
  Result<KeySet> keys = KeySet::Parse(answer.body);
  if (answer.status / 100 != 2 || !keys.ok()) {
    return Unavailable(fmt::format("{} answered {} without a key set", request.url, answer.status));
  }
  return Published{keys.Take(), WebAddress(about, "authorization_endpoint"),
                   WebAddress(about, "token_endpoint")};
}

Result<Issuers::PublishedPtr> Issuers::Get(Issuer* issuer, std::string_view key_id,
                                           Patience patience) {
  if (issuer == nullptr) return Unauthorized("its issuer is not trusted");
  std::unique_lock lock(issuer->mutex);
  bool answered = false;  // since this call began
  while (true) {
    const PublishedPtr& published = issuer->published;
    const int64_t now = clock_->MonotonicMicros();
    const int64_t age =
        published == nullptr ? kOldKeysLastSeconds : (now - published->fetched_micros) / kSecond;
    const bool known = age < kOldKeysLastSeconds && (key_id.empty() || published->keys.Has(key_id));
    const bool due = !issuer->asked && now >= issuer->next_question_micros && !answered;
    // Older keys count only while their issuer is known to fail.
    const bool asked_lately = now - issuer->answered_micros < kKeysLastSeconds * kSecond;
    if (known && (age < kKeysLastSeconds || (asked_lately && !due))) return published;
    if (patience == Patience::kNone) return Status(ErrorCode::kNeedsWorker, "");
    if (due) {
      issuer->asked = true;
      lock.unlock();
      Result<Published> fetched = [&]() -> Result<Published> {
        try {
          return Fetch(issuer->trusted.url, known ? kShortAnswerSeconds : kAnswerSeconds);
        } catch (const std::exception& e) {  // others wait for this answer
          return StatusOf(e);
        }
      }();
      lock.lock();
      issuer->asked = false;
      const int64_t end = clock_->MonotonicMicros();
      issuer->answered_micros = end;
      const bool waits_long = !fetched.ok() && known;
      issuer->next_question_micros =
          end + (waits_long ? kLongPauseSeconds : kPauseSeconds) * kSecond;
      issuer->failure = fetched.ok() ? Status() : fetched.status();
      if (fetched.ok()) {
        fetched->fetched_micros = end;
        issuer->published = std::make_shared<const Published>(fetched.Take());
      } else if (log_ != nullptr) {
        log_->Warn("auth", "the keys of {} cannot be had: {}", issuer->trusted.url,
                   issuer->failure.message());
      }
      answered = true;
      issuer->answer_came.notify_all();
    } else if (issuer->asked) {
      issuer->answer_came.wait(lock, [issuer] { return !issuer->asked; });
      answered = true;
    } else if (!issuer->failure.ok()) {
      return Unavailable(std::string(issuer->failure.message()));
    } else if (answered) {
      return published;  // without the key
    } else {
      return Unavailable("it names a key that its issuer did not have a moment ago");
    }
  }
}

Result<VerifiedClaims> Issuers::Verify(const Jwt& jwt, Patience patience) {
  const auto refuse = [](std::string why) { return Unauthorized(std::move(why)); };
  Issuer* const issuer = Find(jwt.issuer);
  if (jwt.key_id.empty()) return refuse("it names no key (kid)");
  KDB_ASSIGN_OR_RETURN(const PublishedPtr published, Get(issuer, jwt.key_id, patience));
  if (!published->keys.Has(jwt.key_id)) return refuse("its issuer has no such key");
  if (!published->keys.Verify(jwt)) return refuse("its signature is wrong");
  std::optional<ForeignClaims> claims = ReadForeignClaims(jwt);
  if (!claims || claims->subject.empty())
    return refuse("it names no subject, or is no token for logging in");
  const std::string& client = issuer->trusted.client_id;
  if (!client.empty() && !std::ranges::contains(claims->audiences, client)) {
    return refuse(fmt::format("it is not for '{}' (aud)", client));
  }
  const int64_t age = (clock_->MonotonicMicros() - published->fetched_micros) / kSecond;
  return VerifiedClaims{std::move(*claims), !client.empty(),
                        age < kKeysLastSeconds ? kKeysLastSeconds - age : kPauseSeconds};
}

Result<std::string> Issuers::AuthorizationEndpoint(std::string_view issuer, Patience patience) {
  KDB_ASSIGN_OR_RETURN(const PublishedPtr published, Get(Find(issuer), {}, patience));
  if (published->authorization_endpoint.empty()) return Unavailable("it has no page for logins");
  return published->authorization_endpoint;
}

Result<std::string> Issuers::TradeCode(std::string_view issuer, const std::string& client_secret,
                                       const LoginCode& code) {
  Issuer* const asked = Find(issuer);
  KDB_ASSIGN_OR_RETURN(const PublishedPtr published, Get(asked, {}, Patience::kSome));
  if (published->token_endpoint.empty())
    return Unavailable("its token_endpoint is missing, is too long, or lacks https://");
  WebRequest request;
  request.url = published->token_endpoint;
  request.stopping = stopping_;
  request.content_type = "application/x-www-form-urlencoded";
  request.body = "grant_type=authorization_code";
  const auto add = [&](std::string_view name, std::string_view value) {
    request.body.append("&").append(name).append("=");
    AppendPercentEncoded(value, false, &request.body);
  };
  add("client_id", asked->trusted.client_id);
  if (!client_secret.empty()) add("client_secret", client_secret);
  add("code", code.code);
  add("code_verifier", code.verifier);
  add("redirect_uri", code.redirect_uri);
  KDB_ASSIGN_OR_RETURN(const json::object answer, AskForObject(request));
  std::string token(TextMember(answer, "id_token"));
  if (token.empty()) return Unavailable(request.url + " answered without an ID token");
  return token;
}

}  // namespace kalamdb::auth
