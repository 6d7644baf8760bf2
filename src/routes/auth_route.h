// Base of the /v1/api/auth routes: body rules, the shared rate limit, and work that moves to a
// worker thread.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "auth/enrollment.h"
#include "base/ascii.h"
#include "server/auth_answers.h"
#include "server/reply_channel.h"
#include "server/route.h"
#include "server/server_context.h"

namespace kalamdb::server {

inline auth::Enrollment EnrollmentOf(const ServerDeps& deps) {
  return {deps.config->auth, deps.users, deps.authenticator, deps.audit};
}

// The refusal of a name that no new account may have; nothing if it is fine.
inline std::optional<Response> BadNewName(std::string_view user) {
  if (IsBlank(user)) return AuthError(400, "invalid_user", "User id must not be blank");
  const std::string_view why = BadIdReason(user);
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
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return kMaxBody; }
  [[nodiscard]] Response RefuseBody(const Exchange&, BodyFault fault) const override {
    if (fault == BodyFault::kNoMemory) {
      return AuthError(503, "internal_error", "The server is busy");
    }
    return fault == BodyFault::kTooLarge ? Response::Text(413, "JSON payload is too large")
                                         : Response::Text(400, "Content encoding error");
  }

 protected:
  static Response BadBody(const Status& status) { return Response::Text(400, status.message()); }
  // The bucket that login, refresh and setup share, by client address; loopback is not exempt.
  static bool WithinRate(const Exchange& exchange) {
    return exchange.context->auth_limiter.Allow(exchange.network(), IoLoop::NowMillis());
  }
  static Response RateLimited(std::string_view what) { return TooManyAttempts(what, 1); }
  // Runs `work` on a thread of `pool`, because it takes long or waits for the disk. `what` names it
  // in the refusal when too many wait. Null `pool`: the one that checks passwords of unknown
  // clients.
  static void AnswerFromWorker(Exchange* exchange, std::string_view what,
                               std::function<Response()> work,
                               workers::WorkerPool* pool = nullptr) {
    using Admission = workers::WorkerPool::Admission;
    std::shared_ptr<ReplyChannel> channel = exchange->Defer();
    workers::Job job;
    job.account = exchange->network();
    job.run = [channel, work = std::move(work)] {
      const ChannelReply guard(channel);  // answers should this end with an exception
      channel->Complete(work());
    };
    if (pool == nullptr) pool = exchange->context->deps.passwords;
    const Admission admission = pool->Submit(std::move(job));
    if (admission == Admission::kTaken) return;
    Response refusal = admission == Admission::kAccountFull
                           ? RateLimited(what)
                           : AuthError(503, "internal_error", "The server is busy");
    refusal.headers = kRetrySoon;
    channel->Complete(std::move(refusal));
  }
};

}  // namespace kalamdb::server
