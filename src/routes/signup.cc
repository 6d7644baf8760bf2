// Accounts that people make for themselves, and tickets for those who were invited or have lost
// their password.
#include "auth/login_reporter.h"
#include "auth/password.h"
#include "routes/auth_route.h"
#include "routes/routers.h"
#include "routes/setup.h"
#include "server/bearer.h"

namespace kalamdb::server {

namespace {

using auth::TicketPurpose;

constexpr size_t kMaxTicketBytes = 4096;

Response NotInvited() {
  return AuthError(403, "forbidden", "Sign-up needs an invitation of this name");
}

Response LoggedIn(const ServerDeps& deps, const auth::User& user, bool secure_cookies) {
  return TokensAnswer(user, deps.authenticator->Issue(user), secure_cookies);
}

// Worker thread.
Response SignUp(const ServerDeps& deps, const auth::Applicant& account,
                const std::optional<std::string>& invitation, bool secure_cookies) {
  const Result<auth::User> user = EnrollmentOf(deps).SignUp(account, invitation);
  if (user.code() == ErrorCode::kAlreadyExists) return NameIsTaken(account.user);
  if (user.code() == ErrorCode::kUnauthorized) return NotInvited();
  return user.ok() ? LoggedIn(deps, *user, secure_cookies) : NotStored("account");
}

class SignupRoute final : public AuthRoute {
 public:
  SignupRoute() : AuthRoute("sign-up") {}
  void Handle(Exchange* x) const override {
    const std::string& allowed = x->context->config.auth.signup;
    if (allowed == "off") {
      return x->Answer(AuthError(403, "forbidden", "Sign-up is off (auth.signup)"));
    }
    const Result<CredentialFields> fields =
        ReadFields(*x, {"user", "username", "password", "email", "ticket"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    auth::Applicant account;
    Result<std::string> user = fields->User();
    if (!user.ok()) return x->Answer(BadBody(user.status()));
    account.user = user.Take();
    Result<std::string> password = fields->Required("password", auth::kMaxSentPasswordBytes);
    if (!password.ok()) return x->Answer(BadBody(password.status()));
    account.password = password.Take();
    if (const std::string* email = fields->Find("email")) account.email = *email;
    if (const Status bad = auth::CheckEmail(account.email); !bad.ok())
      return x->Answer(BadBody(bad));
    if (!WithinRate(*x)) return x->Answer(RateLimited());

    if (auto bad = BadNewName(account.user)) return x->Answer(std::move(*bad));
    const std::string* const ticket = fields->Find("ticket");
    const bool by_invitation = allowed == "invite" || (ticket != nullptr && !ticket->empty());
    if (!by_invitation) {
      if (const std::string_view why = auth::BadChoiceReason(account.user); !why.empty()) {
        return x->Answer(AuthError(400, "invalid_user", why));
      }
    }
    if (auto weak = WeakPassword(x->context->deps, account.password))
      return x->Answer(std::move(*weak));
    const ServerDeps& deps = x->context->deps;
    std::optional<std::string> invitation;
    if (by_invitation) {
      if (ticket == nullptr || !EnrollmentOf(deps).Invites(*ticket, account.user)) {
        return x->Answer(NotInvited());
      }
      invitation = *ticket;
    }
    if (!x->context->clients->signups.Allow(x->network(), IoLoop::NowMillis())) {
      return x->Answer(AuthError(
          429, "rate_limited",
          "Too many new accounts from your address (rate_limit.max_signups_per_ip_per_hour)"));
    }
    account.ip = x->client.ToString();
    account.network = x->network();
    AnswerAfterHashing(x, &deps.workers->passwords, x->network(),
                       [&deps, account, invitation, secure = SecureCookies(*x)] {
                         return SignUp(deps, account, invitation, secure);
                       });
  }
};

// For an application's back end, which delivers the ticket to its user.
class TicketRoute final : public AuthRoute {
 public:
  std::optional<Response> Admit(Exchange* x) const override { return RequireBearer(x); }
  void Handle(Exchange* x) const override {
    const Result<CredentialFields> fields =
        CredentialFields::Parse(x->body, {"user", "username", "for"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    const Result<std::string> user = fields->User();
    if (!user.ok()) return x->Answer(BadBody(user.status()));
    const std::string* purpose = fields->Find("for");
    const bool reset = purpose != nullptr && *purpose == "reset";
    if (!reset && (purpose == nullptr || *purpose != "signup")) {
      return x->Answer(Response::Text(400, "`for` must be signup or reset"));
    }
    const ServerDeps& deps = x->context->deps;
    const Result<auth::IssuedTicket> ticket =
        EnrollmentOf(deps).IssueTicket(reset ? TicketPurpose::kReset : TicketPurpose::kSignup,
                                       *user, x->identity, deps.clock->WallMillis() / 1000);
    if (!ticket.ok()) return x->Answer(Refusal(ticket.status()));
    deps.logins().Record(reset ? "RESET_TICKET" : "INVITATION", x->identity.user, *user,
                         x->client.ToString());
    x->Answer(
        Response::Json(200, fmt::format(R"({{"ticket":"{}","expires_at":"{}"}})", ticket->text,
                                        Rfc3339(ticket->expires_seconds * 1000))));
  }

 private:
  static Response Refusal(const Status& status) {
    if (status.code() == ErrorCode::kNotFound) return AuthError(404, "not_found", status.message());
    if (status.code() == ErrorCode::kPermissionDenied)
      return AuthError(403, "forbidden", status.message());
    return AuthError(auth::AuthFailure::kBackend);
  }
};

class ResetRoute final : public AuthRoute {
 public:
  ResetRoute() : AuthRoute("reset") {}
  void Handle(Exchange* x) const override {
    const Result<CredentialFields> fields = ReadFields(*x, {"ticket", "password"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    const Result<std::string> token = fields->Required("ticket", kMaxTicketBytes);
    if (!token.ok()) return x->Answer(BadBody(token.status()));
    Result<std::string> password = fields->Required("password", auth::kMaxSentPasswordBytes);
    if (!password.ok()) return x->Answer(BadBody(password.status()));
    if (!WithinRate(*x)) return x->Answer(RateLimited());
    const ServerDeps& deps = x->context->deps;
    const auto ticket = deps.authenticator->ReadTicket(TicketPurpose::kReset, *token);
    if (!ticket) return x->Answer(Spent());
    if (auto weak = WeakPassword(deps, *password)) return x->Answer(std::move(*weak));
    const auth::Applicant account{.user = ticket->user,
                                  .password = password.Take(),
                                  .ip = x->client.ToString(),
                                  .network = std::string(x->network())};
    AnswerAfterHashing(x, &deps.workers->passwords, x->network(),
                       [&deps, account, token = *token, secure = SecureCookies(*x)] {
                         const Result<auth::User> user =
                             EnrollmentOf(deps).ResetPassword(account, token);
                         if (user.code() == ErrorCode::kUnauthorized) return Spent();
                         return user.ok() ? LoggedIn(deps, *user, secure) : NotStored("password");
                       });
  }

 private:
  static Response Spent() {
    return AuthError(403, "forbidden", "The ticket is not valid, or not any more");
  }
};

}  // namespace

void AddSignupRoutes(Router* router) {
  router->Add(net::Method::kPost, "/v1/api/auth/signup", std::make_unique<SignupRoute>());
  router->Add(net::Method::kPost, "/v1/api/auth/ticket", std::make_unique<TicketRoute>());
  router->Add(net::Method::kPost, "/v1/api/auth/reset", std::make_unique<ResetRoute>());
}

}  // namespace kalamdb::server
