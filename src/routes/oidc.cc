// /v1/api/auth/login-options and /v1/api/auth/oidc: how people log in at another issuer, and tokens
// of our own for what they bring back from there.
#include "auth/jwt.h"
#include "auth/login_reporter.h"
#include "base/json_text.h"
#include "routes/auth_route.h"
#include "routes/routers.h"

namespace kalamdb::server {

namespace {

using auth::AuthFailure;

constexpr size_t kMaxFieldBytes = 4096;

class LoginOptionsRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    const ServerDeps& deps = x->context->deps;
    if (!deps.config->auth.oidc.enabled) return x->Answer(Options("null"));
    if (!WithinRate(*x)) return x->Answer(RateLimited());
    // The workers may all wait for the issuer, and logins with a password need this answer too.
    const Result<std::string> page = LoginPage(deps, auth::Patience::kNone);
    if (page.code() != ErrorCode::kNeedsWorker) return x->Answer(OptionsWith(deps, page));
    x->AnswerFrom(&deps.workers->identities, x->network(),
                  [&deps] { return OptionsWith(deps, LoginPage(deps, auth::Patience::kSome)); });
  }

 private:
  static Result<std::string> LoginPage(const ServerDeps& deps, auth::Patience patience) {
    return deps.authenticator->issuers().AuthorizationEndpoint(deps.config->auth.oidc.issuer,
                                                               patience);
  }

  static Response OptionsWith(const ServerDeps& deps, const Result<std::string>& page) {
    if (!page.ok()) return Options("null");
    const OidcSection& oidc = deps.config->auth.oidc;
    std::string out = "{\"display_name\":";
    AppendJsonString(&out, oidc.display_name);
    out += ",\"authorization_endpoint\":";
    AppendJsonString(&out, *page);
    out += ",\"client_id\":";
    AppendJsonString(&out, oidc.client_id);
    out += ",\"scope\":";
    AppendJsonString(&out, fmt::format("{}", fmt::join(oidc.scopes, " ")));
    return Options(out + "}");
  }

  static Response Options(std::string_view oidc) {
    return Response::Json(200, fmt::format(R"({{"password":true,"oidc":{}}})", oidc));
  }
};

// Base of the two: a foreign token is found, and traded for tokens of our own.
class ExchangeRoute : public AuthRoute {
 protected:
  void Trade(Exchange* x, std::function<Result<std::string>()> find_token) const {
    if (!WithinRate(*x)) return x->Answer(RateLimited());
    const ServerDeps& deps = x->context->deps;
    x->AnswerFrom(&deps.workers->identities, x->network(),
                  [&deps, find_token = std::move(find_token), secure = SecureCookies(*x),
                   ip = x->client.ToString()] {
                    const Result<std::string> token = find_token();
                    if (!token.ok()) {
                      deps.log->Repeated(LogLevel::kWarn, "auth", "an OpenID login failed: {}",
                                         token.status().message());
                      const bool refused = token.status().code() == ErrorCode::kUnauthorized;
                      return AuthError(refused ? AuthFailure::kInvalid : AuthFailure::kIssuerGone);
                    }
                    const auth::LoginResult login =
                        deps.authenticator->LoginWithForeignToken(*token);
                    if (login.failure != AuthFailure::kNone) return AuthError(login.failure);
                    deps.logins().Success(*login.user, ip);
                    return TokensAnswer(*login.user, login.tokens, secure);
                  });
  }
};

class ExchangeTokenRoute final : public ExchangeRoute {
 public:
  void Handle(Exchange* x) const override {
    const Result<CredentialFields> fields = ReadFields(*x, {"token"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    Result<std::string> token = fields->Required("token", auth::kMaxTokenBytes);
    if (!token.ok()) return x->Answer(BadBody(token.status()));
    Trade(x, [token = token.Take()] { return Result(token); });
  }
};

class ExchangeCodeRoute final : public ExchangeRoute {
 public:
  void Handle(Exchange* x) const override {
    const ServerDeps& deps = x->context->deps;
    if (!deps.config->auth.oidc.enabled) {
      return x->Answer(AuthError(404, "not_found", "auth.oidc is not enabled"));
    }
    const Result<CredentialFields> fields =
        ReadFields(*x, {"code", "code_verifier", "redirect_uri"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    auth::LoginCode login;
    for (const auto& [name, out] : {std::pair{"code", &login.code},
                                    {"code_verifier", &login.verifier},
                                    {"redirect_uri", &login.redirect_uri}}) {
      Result<std::string> value = fields->Required(name, kMaxFieldBytes);
      if (!value.ok()) return x->Answer(BadBody(value.status()));
      *out = value.Take();
    }
    Trade(x, [&deps, login = std::move(login)] {
      const OidcSection& oidc = deps.config->auth.oidc;
      return deps.authenticator->issuers().TradeCode(oidc.issuer, oidc.client_secret, login);
    });
  }
};

}  // namespace

void AddOidcRoutes(Router* router) {
  router->Add(net::Method::kGet, "/v1/api/auth/login-options",
              std::make_unique<LoginOptionsRoute>());
  router->Add(net::Method::kPost, "/v1/api/auth/oidc/exchange-token",
              std::make_unique<ExchangeTokenRoute>());
  router->Add(net::Method::kPost, "/v1/api/auth/oidc/exchange-code",
              std::make_unique<ExchangeCodeRoute>());
}

}  // namespace kalamdb::server
