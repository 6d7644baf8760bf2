// Accounts that people make for themselves, and tickets for those who were invited or have lost
// their password.
#include <algorithm>
#include <iterator>

#include "base/ascii.h"
#include "catalog/table.h"
#include "routes/auth_route.h"
#include "routes/routers.h"
#include "routes/setup.h"
#include "server/bearer.h"

namespace kalamdb::server {

namespace {

using auth::Ticket;
using auth::TicketPurpose;

constexpr int64_t kInvitationSeconds = 7 * 86400;
constexpr int64_t kResetSeconds = 3600;
constexpr size_t kMaxPasswordBytes = 256;
constexpr size_t kMaxTicketBytes = 4096;

// Why this name cannot be chosen without an invitation, given that other users see and trust it.
// Empty: anybody may choose it.
std::string_view BadChoiceReason(std::string_view user) {
  const auto plain = [](char c) {
    return IsDigit(c) || (c >= 'a' && c <= 'z') ||
           std::string_view("._-+@").find(c) != std::string_view::npos;
  };
  if (!std::all_of(user.begin(), user.end(), plain)) {
    return "Choose a name of small letters a to z, digits, and . _ - + @";
  }
  return auth::IsOperatorsName(user) ? "This name is reserved" : "";
}

Response Failed() { return AuthError(500, "internal_error", "Authentication failed"); }

void Record(const ServerDeps& deps, std::string action, std::string_view actor,
            std::string_view user, std::string ip) {
  auth::AuditEntry entry;
  entry.actor = actor;
  entry.action = std::move(action);
  entry.target = fmt::format("user:{}", user);
  entry.ip_address = std::move(ip);
  deps.audit->RecordAsync(std::move(entry), [log = deps.log](const Status& status) {
    if (!status.ok())
      log->Repeated(LogLevel::kWarn, "auth", "an account's change is not audited: {}",
                    status.message());
  });
}

struct NewAccount {
  std::string user, password, ip, network;
  std::optional<std::string> email;
  bool secure = false;  // of its cookies
};

// Worker thread.
Response SignUp(const ServerDeps& deps, const NewAccount& account) {
  auto hash = deps.authenticator->HashPassword(account.password,
                                               static_cast<int>(deps.config->auth.bcrypt_cost));
  if (!hash.ok()) return Failed();
  auth::User user;
  user.id = account.user;
  user.password_hash = hash.Take();
  user.role = Role::kUser;
  user.email = account.email;
  user.auth_type = auth::AuthType::kPassword;
  user.storage_id = catalog::kLocalStorage;
  user.created_millis = user.updated_millis = deps.clock->WallMillis();
  const Status created = deps.users->Create(user);
  if (created.code() == ErrorCode::kAlreadyExists) {
    return AuthError(409, "user_exists", fmt::format("User '{}' already exists", account.user));
  }
  if (!created.ok()) return Failed();
  Record(deps, "SIGN_UP", account.user, account.user, account.ip);
  deps.authenticator->NoteNetwork(user, account.network);
  return TokensAnswer(user, deps.authenticator->Issue(user), account.secure);
}

class SignupRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    const std::string& allowed = x->context->config.auth.signup;
    if (allowed == "off") {
      return x->Answer(AuthError(403, "forbidden", "Sign-up is off (auth.signup)"));
    }
    if (!HasJsonContentType(x->head)) return x->Answer(Response::Text(400, "Content type error"));
    const Result<CredentialFields> fields =
        CredentialFields::Parse(x->body, {"user", "username", "password", "email", "ticket"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    NewAccount account;
    Result<std::string> user = fields->User();
    if (!user.ok()) return x->Answer(BadBody(user.status()));
    account.user = user.Take();
    Result<std::string> password = fields->Required("password", kMaxPasswordBytes);
    if (!password.ok()) return x->Answer(BadBody(password.status()));
    account.password = password.Take();
    if (const std::string* email = fields->Find("email")) account.email = *email;
    if (const Status bad = auth::CheckEmail(account.email); !bad.ok())
      return x->Answer(BadBody(bad));
    if (!WithinRate(*x)) return x->Answer(RateLimited("sign-up"));

    const bool blank = IsBlank(account.user);
    if (const std::string_view why = BadIdReason(account.user); blank || !why.empty()) {
      return x->Answer(
          AuthError(400, "invalid_user",
                    blank ? "User id must not be blank" : fmt::format("Invalid user id: {}", why)));
    }
    if (allowed == "open") {
      if (const std::string_view why = BadChoiceReason(account.user); !why.empty()) {
        return x->Answer(AuthError(400, "invalid_user", why));
      }
    }
    if (auto weak = WeakPassword(x->context->deps, account.password))
      return x->Answer(std::move(*weak));
    if (allowed == "invite") {
      const std::string* token = fields->Find("ticket");
      const auto ticket = x->context->deps.authenticator->ReadTicket(
          TicketPurpose::kSignup, token == nullptr ? std::string_view() : *token);
      if (!ticket || ticket->user != account.user) {
        return x->Answer(AuthError(403, "forbidden", "Sign-up needs an invitation of this name"));
      }
    }
    if (!x->context->signup_limiter.Allow(x->network(), IoLoop::NowMillis())) {
      return x->Answer(AuthError(
          429, "rate_limited",
          "Too many new accounts from your address (rate_limit.max_signups_per_ip_per_hour)"));
    }
    account.ip = x->client.ToString();
    account.network = x->network();
    account.secure = SecureCookies(*x);
    AnswerFromWorker(x, "sign-up", [deps = &x->context->deps, account = std::move(account)] {
      return SignUp(*deps, account);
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
    const auth::Identity& actor = x->identity;
    if (!IsTrusted(actor.role)) {
      return x->Answer(AuthError(403, "forbidden", "Tickets need the role service, dba or system"));
    }
    const ServerDeps& deps = x->context->deps;
    Ticket ticket{*user, 0, {}};
    if (reset) {
      const Result<auth::UserPtr> found = deps.users->Find(*user);
      if (!found.ok()) return x->Answer(Failed());
      if (*found == nullptr || (*found)->deleted()) {
        return x->Answer(AuthError(404, "not_found", fmt::format("User '{}' not found", *user)));
      }
      // The ticket gives control of the account.
      if ((*found)->role >= actor.role) {
        return x->Answer(AuthError(403, "forbidden", "Only for accounts of a lower role"));
      }
      if ((*found)->auth_type != auth::AuthType::kPassword) {
        return x->Answer(
            AuthError(403, "forbidden", "The account does not log in with a password"));
      }
      ticket.generation = (*found)->generation;
      ticket.role = RoleName((*found)->role);
    }
    const int64_t expires =
        deps.clock->WallMillis() / 1000 + (reset ? kResetSeconds : kInvitationSeconds);
    const std::string token = deps.authenticator->IssueTicket(
        reset ? TicketPurpose::kReset : TicketPurpose::kSignup, ticket, actor, expires);
    Record(deps, reset ? "RESET_TICKET" : "INVITATION", actor.user, *user, x->client.ToString());
    x->Answer(Response::Json(200, fmt::format(R"({{"ticket":"{}","expires_at":"{}"}})", token,
                                              Rfc3339(expires * 1000))));
  }
};

class ResetRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    if (!HasJsonContentType(x->head)) return x->Answer(Response::Text(400, "Content type error"));
    const Result<CredentialFields> fields =
        CredentialFields::Parse(x->body, {"ticket", "password"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    const Result<std::string> token = fields->Required("ticket", kMaxTicketBytes);
    if (!token.ok()) return x->Answer(BadBody(token.status()));
    Result<std::string> password = fields->Required("password", kMaxPasswordBytes);
    if (!password.ok()) return x->Answer(BadBody(password.status()));
    if (!WithinRate(*x)) return x->Answer(RateLimited("reset"));
    const ServerDeps& deps = x->context->deps;
    const auto ticket = deps.authenticator->ReadTicket(TicketPurpose::kReset, *token);
    if (!ticket) return x->Answer(Spent());
    if (auto weak = WeakPassword(deps, *password)) return x->Answer(std::move(*weak));
    AnswerFromWorker(
        x, "reset",
        [&deps, ticket = *ticket, password = password.Take(), ip = x->client.ToString(),
         network = x->network(), secure = SecureCookies(*x)] {
          return Reset(deps, ticket, password, ip, network, secure);
        });
  }

 private:
  static Response Spent() {
    return AuthError(403, "forbidden", "The ticket is not valid, or not any more");
  }
  static Response Reset(const ServerDeps& deps, const Ticket& ticket, const std::string& password,
                        const std::string& ip, std::string_view network, bool secure) {
    const auto hash =
        deps.authenticator->HashPassword(password, static_cast<int>(deps.config->auth.bcrypt_cost));
    if (!hash.ok()) return Failed();
    const Status changed = deps.users->Change(ticket.user, [&](auth::User* user) {
      if (user->generation != ticket.generation || RoleName(user->role) != ticket.role) {
        return Status(ErrorCode::kConflict, "spent");
      }
      user->password_hash = *hash;
      user->failed_logins = 0;
      user->locked_until_millis = 0;
      return Status::Ok();
    });
    if (changed.code() == ErrorCode::kConflict || changed.code() == ErrorCode::kNotFound) {
      return Spent();
    }
    if (!changed.ok()) return Failed();
    Record(deps, "PASSWORD_RESET", ticket.user, ticket.user, ip);
    const Result<auth::UserPtr> user = deps.users->Find(ticket.user);
    if (!user.ok() || *user == nullptr) return Failed();
    deps.authenticator->NoteNetwork(**user, network);
    return TokensAnswer(**user, deps.authenticator->Issue(**user), secure);
  }
};

}  // namespace

void AddSignupRoutes(Router* router) {
  router->Add(net::Method::kPost, "/v1/api/auth/signup", std::make_unique<SignupRoute>());
  router->Add(net::Method::kPost, "/v1/api/auth/ticket", std::make_unique<TicketRoute>());
  router->Add(net::Method::kPost, "/v1/api/auth/reset", std::make_unique<ResetRoute>());
}

}  // namespace kalamdb::server
