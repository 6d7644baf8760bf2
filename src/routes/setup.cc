// First-run bootstrap.
#include "routes/setup.h"

#include "auth/password.h"
#include "routes/auth_route.h"
#include "routes/routers.h"
#include "server/foreign_page.h"

namespace kalamdb::server {

namespace {

constexpr char kSetupPath[] = "/v1/api/auth/setup", kSetupStatusPath[] = "/v1/api/auth/status";

// Nothing, or why this request may neither ask for the setup nor do it.
std::optional<Response> RefuseStranger(const Exchange& x, std::string_view from_elsewhere) {
  const bool remote = x.context->config.auth.allow_remote_setup;
  if (!x.local && !remote) return AuthError(403, "forbidden", from_elsewhere);
  return RefuseSetupByForeignPage(x);
}

struct SetupRequest : auth::Applicant {
  std::string root_password;
};

Response AlreadyConfigured() {
  return AuthError(409, "already_configured", "Server is already configured");
}

// Worker thread.
Response SetUp(const ServerDeps& deps, const SetupRequest& request) {
  const Result<bool> needed = deps.authenticator->NeedsSetup();
  if (!needed.ok()) return AuthError(auth::AuthFailure::kBackend);
  if (!*needed) return AlreadyConfigured();
  if (auto weak = WeakPassword(deps, request.password, "DBA user password: ")) return *weak;
  if (auto weak = WeakPassword(deps, request.root_password, "Root password: ")) return *weak;
  if (auto bad = BadNewName(request.user)) return *bad;
  if (request.user == auth::kRootUser) {
    return AuthError(400, "invalid_user", "The user id 'root' is taken by the system account");
  }
  const Result<auth::User> admin = EnrollmentOf(deps).SetUp(request, request.root_password);
  if (admin.code() == ErrorCode::kConflict) return AlreadyConfigured();
  if (admin.code() == ErrorCode::kAlreadyExists) return NameIsTaken(request.user);
  if (!admin.ok()) return NotStored("setup");

  std::string body = "{\"user\":";
  AppendUser(&body, *admin);
  body += R"(,"message":"Server setup is complete. Please log in."})";
  return Response::Json(200, std::move(body));
}

class SetupRoute final : public AuthRoute {
 public:
  SetupRoute() : AuthRoute("setup") {}
  void Handle(Exchange* x) const override {
    const Result<CredentialFields> fields =
        ReadFields(*x, {"user", "username", "password", "root_password", "email"});
    if (!fields.ok()) return x->Answer(BadBody(fields.status()));
    SetupRequest request;
    for (const auto& [name, into] : {std::pair{"password", &request.password},
                                     std::pair{"root_password", &request.root_password}}) {
      Result<std::string> value = fields->Required(name, auth::kMaxSentPasswordBytes);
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
    if (const Status bad = auth::CheckEmail(request.email); !bad.ok())
      return x->Answer(BadBody(bad));
    if (!WithinRate(*x)) return x->Answer(RateLimited());
    if (auto refusal = RefuseStranger(*x, "Setup is only allowed from localhost")) {
      return x->Answer(std::move(*refusal));
    }
    request.ip = x->client.ToString();
    const ServerDeps& deps = x->context->deps;
    AnswerAfterHashing(x, &deps.workers->passwords, x->network(),
                       [&deps, request = std::move(request)] { return SetUp(deps, request); });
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
