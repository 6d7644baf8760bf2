// /v1/api/auth: login, refresh, logout (everywhere), me. Setup and status have a file of their own.
#include "auth/login_reporter.h"
#include "auth/password.h"
#include "routes/auth_route.h"
#include "routes/routers.h"
#include "routes/setup.h"
#include "server/bearer.h"

namespace kalamdb::server {

namespace {

using auth::AuthFailure;

class LoginRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    const Result<CredentialFields> fields = ReadFields(*x, {"user", "username", "password"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    const Result<std::string> user = fields->User();
    if (!user.ok()) return x->Answer(BadBody(user.status()));
    const Result<std::string> password = fields->Required("password", auth::kMaxSentPasswordBytes);
    if (!password.ok()) return x->Answer(BadBody(password.status()));
    if (!WithinRate(*x)) return x->Answer(RateLimited());
    const ServerDeps& deps = x->context->deps;
    auth::LoginAttempt attempt{*user, *password, x->network(), x->local};
    const auth::LoginOutlook ahead = deps.authenticator->LookAhead(attempt);
    if (ahead.wait_seconds != 0) return x->Answer(RateLimited(ahead.wait_seconds));
    AnswerAfterHashing(x, deps.workers->PasswordsOf(ahead.known), ahead.share,
                       [this, &deps, attempt = std::move(attempt), secure = SecureCookies(*x),
                        ip = x->client.ToString()] {
                         const auth::LoginResult login = deps.authenticator->Login(attempt);
                         deps.logins().Outcome(login, ip);
                         if (login.failure == AuthFailure::kTooMany)
                           return RateLimited(login.wait_seconds);
                         if (login.failure != AuthFailure::kNone) return AuthError(login.failure);
                         return TokensAnswer(*login.user, login.tokens, secure);
                       });
  }
};

// Of the cookie, else of the header; empty when there is none. `refusal` is set when the header is
// no bearer token.
std::string_view RefreshToken(const Exchange& x, std::optional<Response>* refusal) {
  if (const auto cookie = FindCookie(x.head.value(net::Header::kCookie), kRefreshCookie))
    return *cookie;
  std::string_view token;
  if (x.head.has(net::Header::kAuthorization)) *refusal = TokenOfHeader(x.head, &token);
  return token;
}

class RefreshRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    std::optional<Response> refusal;
    const std::string_view token = RefreshToken(*x, &refusal);
    if (refusal) return x->Answer(std::move(*refusal));
    if (token.empty()) {
      return x->Answer(AuthError(401, "unauthorized", "No refresh token found"));
    }
    if (!WithinRate(*x)) return x->Answer(RateLimited());
    const ServerDeps& deps = x->context->deps;
    const auth::LoginResult fresh = deps.authenticator->Refresh(token);
    if (fresh.failure == AuthFailure::kStolen) {
      const std::string ip = x->client.ToString();
      deps.log->Warn("auth", "a refresh token of '{}' was used again from {}: its login is ended",
                     fresh.user->id, ip);
      deps.logins().Record("REFRESH_TOKEN_REUSED", auth::kNobody, fresh.user->id, ip);
      // A refused client never shows its token again, so the end of the login is stored first.
      return x->AnswerFrom(&deps.workers->admin, x->network_queue(), [&deps, user = fresh.user] {
        return deps.authenticator->SaveLogins(*user).ok() ? AuthError(AuthFailure::kStolen)
                                                          : NotStored("end of the login");
      });
    }
    if (fresh.failure != AuthFailure::kNone) return x->Answer(AuthError(fresh.failure));
    x->Answer(TokensAnswer(*fresh.user, fresh.tokens, SecureCookies(*x)));
  }
};

// The cookies stay, so that a browser can try again.
Response LogoutNotStored() { return NotStored("logout"); }

// Either of two rates is enough, so that neither others at the address nor a thief of a token can
// prevent a logout. No address begins with "@".
bool AllowLogout(const Exchange& x, const std::string& user) {
  return x.context->clients->logins.Allow("@" + user, IoLoop::NowMillis()) ||
         x.context->AllowLogin(x.client);
}

class LogoutRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    // Ends the refresh tokens as well, so that copies are useless. A browser may send two.
    const ServerDeps& deps = x->context->deps;
    std::string_view bearer;
    (void)TokenOfHeader(x->head, &bearer);
    const auto cookie = FindCookie(x->head.value(net::Header::kCookie), kRefreshCookie);
    std::vector<auth::UserPtr> users;
    bool limited = false;
    const auto may_end = [&](const auth::User& user) {
      limited = limited || !AllowLogout(*x, user.id);
      return !limited;
    };
    for (const std::string_view token : {cookie.value_or(""), bearer}) {
      const Result<auth::UserPtr> user = deps.authenticator->EndLogin(token, may_end);
      if (!user.ok()) return x->Answer(LogoutNotStored());
      if (*user != nullptr) users.push_back(*user);
    }
    const bool secure = SecureCookies(*x);
    if (limited || (users.empty() && !WithinRate(*x))) return x->Answer(RateLimited());
    if (users.empty()) return x->Answer(LogoutAnswer(secure));
    // The answer waits for the disk, so that a crash does not bring the token back.
    x->AnswerFrom(&deps.workers->admin, x->network_queue(), [&deps, users, secure] {
      bool stored = true;
      for (const auth::UserPtr& user : users) stored &= deps.authenticator->SaveLogins(*user).ok();
      return stored ? LogoutAnswer(secure) : LogoutNotStored();
    });
  }
  [[nodiscard]] Response RefuseWork(const Exchange&, int) const override {
    return LogoutNotStored();
  }
};

// The access token of the header, else of the cookie, and whose it is; or the refusal.
std::optional<Response> RequireAccessToken(Exchange* exchange) {
  const Exchange& x = *exchange;
  std::string_view token;
  if (x.head.has(net::Header::kAuthorization)) {
    if (auto refusal = TokenOfHeader(x.head, &token)) return refusal;
  } else if (const auto cookie = FindCookie(x.head.value(net::Header::kCookie), kAccessCookie)) {
    token = *cookie;
  }
  if (token.empty()) return AuthError(401, "unauthorized", "No auth token found");
  const AuthFailure failure = exchange->Authenticate(token);
  if (failure == AuthFailure::kNone) return std::nullopt;
  const bool named = failure == AuthFailure::kEmptySubject || failure == AuthFailure::kBackend ||
                     failure == AuthFailure::kIssuerGone;
  return AuthError(named ? failure : AuthFailure::kInvalid);
}

class LogoutEverywhereRoute final : public AuthRoute {
 public:
  LogoutEverywhereRoute() : AuthRoute("logout") {}
  std::optional<Response> Admit(Exchange* x) const override {
    if (auto refusal = RefuseLogoutByForeignPage(*x)) return refusal;
    return RequireAccessToken(x);
  }
  void Handle(Exchange* x) const override {
    if (!AllowLogout(*x, x->identity.user)) return x->Answer(RateLimited());
    // A body may name somebody else, and its sender would believe that account to be logged out.
    if (x->body.contains(':'))
      return x->Answer(
          AuthError(400, "invalid_request", "This logs the sender out, and takes no fields"));
    const ServerDeps& deps = x->context->deps;
    x->AnswerFrom(&deps.workers->admin, x->network_queue(),
                  [&deps, user = x->identity.user, secure = SecureCookies(*x)] {
                    const Status done = deps.authenticator->LogOutEverywhere(user);
                    return done.ok() ? LogoutAnswer(secure) : LogoutNotStored();
                  });
  }
};

class MeRoute final : public AuthRoute {
 public:
  std::optional<Response> Admit(Exchange* x) const override { return RequireAccessToken(x); }
  void Handle(Exchange* x) const override {
    const ServerDeps& deps = x->context->deps;
    const Result<auth::UserPtr> user = deps.users->Find(x->identity.user);
    if (!user.ok()) return x->Answer(AuthError(AuthFailure::kBackend));
    if (!*user || (*user)->deleted()) return x->Answer(AuthError(AuthFailure::kInvalid));
    std::string body = "{\"user\":";
    AppendUser(&body, **user);
    fmt::format_to(std::back_inserter(body), ",\"admin_ui_access\":{}}}", IsAdmin((*user)->role));
    x->Answer(Response::Json(200, std::move(body)));
  }
};

}  // namespace

void AddAuthRoutes(Router* router) {
  router->Add(net::Method::kPost, "/v1/api/auth/login", std::make_unique<LoginRoute>());
  router->Add(net::Method::kPost, kRefreshPath, std::make_unique<RefreshRoute>());
  router->Add(net::Method::kPost, kLogoutPath, std::make_unique<LogoutRoute>());
  router->Add(net::Method::kPost, kLogoutEverywherePath, std::make_unique<LogoutEverywhereRoute>());
  router->Add(net::Method::kGet, "/v1/api/auth/me", std::make_unique<MeRoute>());
  AddSetupRoutes(router);
}

}  // namespace kalamdb::server
