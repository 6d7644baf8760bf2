// First-run bootstrap.
#include "routes/setup.h"

#include "base/ascii.h"
#include "routes/auth_route.h"
#include "routes/routers.h"
#include "server/foreign_page.h"
#include "server/login_reports.h"

namespace kalamdb::server {

namespace {

constexpr char kSetupPath[] = "/v1/api/auth/setup", kSetupStatusPath[] = "/v1/api/auth/status";
constexpr int kSetupBcryptCost = 12;

// Nothing, or why this request may neither ask for the setup nor do it.
std::optional<Response> RefuseStranger(const Exchange& x, std::string_view from_elsewhere) {
  const bool remote = x.context->config.auth.allow_remote_setup;
  if (!x.local && !remote) return AuthError(403, "forbidden", from_elsewhere);
  return RefuseSetupByForeignPage(x);
}

struct SetupRequest {
  std::string user, password, root_password, ip;
  std::optional<std::string> email;
};

Response AlreadyConfigured() {
  return AuthError(409, "already_configured", "Server is already configured");
}

// Worker thread.
Response SetUp(const ServerDeps& deps, const SetupRequest& request) {
  const Response failed = AuthError(500, "internal_error", "Authentication failed");
  const Result<bool> needed = deps.authenticator->NeedsSetup();
  if (!needed.ok()) return failed;
  if (!*needed) return AlreadyConfigured();
  if (auto weak = WeakPassword(deps, request.password, "DBA user password: ")) return *weak;
  if (auto weak = WeakPassword(deps, request.root_password, "Root password: ")) return *weak;
  const bool blank = IsBlank(request.user);
  if (const std::string_view why = BadIdReason(request.user); blank || !why.empty()) {
    return AuthError(400, "invalid_user",
                     blank ? "User id must not be blank" : fmt::format("Invalid user id: {}", why));
  }
  if (request.user == auth::kRootUser) {
    return AuthError(400, "invalid_user", "The user id 'root' is taken by the system account");
  }
  const Result<auth::UserPtr> existing = deps.users->Find(request.user);
  if (!existing.ok()) return failed;
  if (*existing) {
    return AuthError(409, "user_exists", fmt::format("User '{}' already exists", request.user));
  }
  Result<std::string> root_hash =
      deps.authenticator->HashPassword(request.root_password, kSetupBcryptCost);
  Result<std::string> user_hash =
      deps.authenticator->HashPassword(request.password, kSetupBcryptCost);
  if (!root_hash.ok() || !user_hash.ok()) return failed;

  // Root first: a failure behind it leaves a server that its owner can log in to. Two set-ups at
  // once are told apart here, where changes of an account are in order.
  const Status root_set = deps.users->Change(auth::kRootUser, [&](auth::User* root) {
    if (!root->password_hash.empty()) return Status(ErrorCode::kAlreadyExists, "configured");
    root->password_hash = *root_hash;
    root->auth_data.clear();
    root->updated_millis = deps.clock->WallMillis();
    return Status::Ok();
  });
  if (root_set.code() == ErrorCode::kAlreadyExists) return AlreadyConfigured();
  if (!root_set.ok()) return failed;
  auth::User user;
  user.id = request.user;
  user.password_hash = *user_hash;
  user.role = Role::kDba;
  user.email = request.email;
  user.auth_type = auth::AuthType::kPassword;
  user.storage_id = catalog::kLocalStorage;
  user.created_millis = user.updated_millis = deps.clock->WallMillis();
  const Status created = deps.users->Create(user);
  if (!created.ok() && created.code() != ErrorCode::kAlreadyExists) return failed;
  AuditLogin(deps, "SETUP", user.id, user, request.ip);

  std::string body = "{\"user\":";
  AppendUser(&body, user);
  body += R"(,"message":"Server setup is complete. Please log in."})";
  return Response::Json(200, std::move(body));
}

class SetupRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    if (!HasJsonContentType(x->head)) return x->Answer(Response::Text(400, "Content type error"));
    const Result<CredentialFields> fields = CredentialFields::Parse(
        x->body, {"user", "username", "password", "root_password", "email"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    SetupRequest request;
    for (const auto& [name, into] : {std::pair{"password", &request.password},
                                     std::pair{"root_password", &request.root_password}}) {
      Result<std::string> value = fields->Required(name, 256);
      if (!value.ok()) return x->Answer(BadBody(value.status()));
      *into = value.Take();
    }
    Result<std::string> user = fields->User();
    if (!user.ok()) return x->Answer(BadBody(user.status()));
    request.user = user.Take();
    if (fields->Find("email")) {
      Result<std::string> email = fields->Required("email", auth::kMaxEmailBytes);
      if (!email.ok()) return x->Answer(BadBody(email.status()));
      request.email = email.Take();
    }
    if (!WithinRate(*x)) return x->Answer(RateLimited("setup"));
    if (auto refusal = RefuseStranger(*x, "Setup is only allowed from localhost")) {
      return x->Answer(std::move(*refusal));
    }
    request.ip = x->client.ToString();
    AnswerFromWorker(x, "setup", [deps = &x->context->deps, request = std::move(request)] {
      return SetUp(*deps, request);
    });
  }
};

class StatusRoute final : public AuthRoute {
 public:
  void Handle(Exchange* x) const override {
    if (auto refusal = RefuseStranger(*x, "Status is only available from localhost")) {
      return x->Answer(std::move(*refusal));
    }
    const Result<bool> needed = x->context->deps.authenticator->NeedsSetup();
    if (!needed.ok()) return x->Answer(AuthError(auth::AuthFailure::kBackend));
    x->Answer(Response::Json(
        200, *needed ? R"({"needs_setup":true,"message":"Server requires initial setup."})"
                     : R"({"needs_setup":false,"message":"Server is configured and ready."})"));
  }
};

}  // namespace

std::optional<Response> RefuseSetupByForeignPage(const Exchange& x) {
  const std::string_view path = x.head.path();
  if (path != kSetupPath && path != kSetupStatusPath) return std::nullopt;
  if (!IsFromForeignPage(x, x.context->config.auth.allow_remote_setup)) return std::nullopt;
  return AuthError(403, "forbidden",
                   "Setup is refused to pages of other origins, and under names that are not this "
                   "server's: use localhost, an address, or the name in server.public_origin");
}

void AddSetupRoutes(Router* router) {
  router->Add(net::Method::kPost, kSetupPath, std::make_unique<SetupRoute>());
  router->Add(net::Method::kGet, kSetupStatusPath, std::make_unique<StatusRoute>());
}

}  // namespace kalamdb::server
