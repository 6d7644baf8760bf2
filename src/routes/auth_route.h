// Base of the /v1/api/auth routes: the rules for their bodies, and the rate limit that they share.
#pragma once

#include <string_view>

#include "auth/enrollment.h"
#include "base/ascii.h"
#include "routes/auth_answers.h"
#include "server/route.h"
#include "server/server_context.h"

namespace kalamdb::server {

inline auth::Enrollment EnrollmentOf(const ServerDeps& deps) {
  return {deps.users, deps.authenticator, deps.audit};
}

// The refusal of a name that no new account may have; nothing if it is fine.
inline std::optional<Response> BadNewName(std::string_view user) {
  const std::string_view why = auth::BadNewNameReason(user);
  if (why.empty()) return std::nullopt;
  return AuthError(400, "invalid_user", fmt::format("Invalid user id: {}", why));
}

inline Response NameIsTaken(std::string_view user) {
  return AuthError(409, "user_exists", fmt::format("User '{}' already exists", user));
}

class AuthRoute : public Route {
 public:
  // Names, passwords and tokens are all that is ever sent.
  static constexpr size_t kMaxBody = 8192;

  // `what` names its attempts when there are too many.
  explicit AuthRoute(std::string_view what = "authentication") : what_(what) {}

  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return kMaxBody; }
  [[nodiscard]] bool HasShortAnswer(const Exchange&) const override { return true; }
  [[nodiscard]] Response RefuseBody(const Exchange&, BodyFault fault) const override {
    if (fault == BodyFault::kNoMemory) return Busy();
    return fault == BodyFault::kTooLarge ? Response::Text(413, "JSON payload is too large")
                                         : Response::Text(400, "Content encoding error");
  }
  [[nodiscard]] Response RefuseWork(const Exchange&, int status) const override {
    return status == 429 ? RateLimited() : Busy();
  }

 protected:
  // The fields of a JSON body. BadBody answers an error.
  static Result<CredentialFields> ReadFields(const Exchange& exchange,
                                             const std::vector<std::string_view>& known) {
    if (!net::HasJsonBody(exchange.head))
      return Status(ErrorCode::kInvalidInput, "Content type error");
    return CredentialFields::Parse(exchange.body, known);
  }
  static Response BadBody(const Status& status) { return Response::Text(400, status.message()); }
  static bool WithinRate(const Exchange& exchange) {
    return exchange.context->AllowLogin(exchange.client);
  }
  [[nodiscard]] Response RateLimited(int wait_seconds = 1) const {
    return TooManyAttempts(what_, wait_seconds);
  }
  // Exchange::AnswerFrom for work that hashes a password, which nothing can interrupt. While the leader
  // of a cluster changes it is refused, because this node hears no other node until all work has ended.
  static void AnswerAfterHashing(Exchange* x, workers::WorkerPool* pool, std::string share,
                                 std::function<Response()> make) {
    x->AnswerFrom(pool, std::move(share), [server = x->context, make = std::move(make)] {
      return server->changes_role()
                 ? AuthError(503, "NOT_LEADER", "The leader is changing; try again")
                 : make();
    });
  }

 private:
  static Response Busy() { return AuthError(503, "internal_error", "The server is busy"); }

  const std::string_view what_;
};

}  // namespace kalamdb::server
