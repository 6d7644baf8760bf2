#include "server/route.h"

#include "base/error_words.h"
#include "server/bearer.h"
#include "server/error_reply.h"
#include "server/http_connection.h"
#include "server/protection.h"
#include "server/server_context.h"

namespace kalamdb::server {

double Exchange::took_millis() const {
  return static_cast<double>(context->deps.clock->MonotonicMicros() - started_micros) / 1000.0;
}
bool Exchange::encrypted() const { return connection->encrypted(); }

auth::AuthFailure Exchange::Authenticate(std::string_view token) {
  using auth::AuthFailure;
  auth::TokenCheck check =
      context->deps.authenticator->CheckAccessToken(token, connection->loop()->last_token());
  if (check.ok()) {
    identity = std::move(check.identity);
    token_expires_seconds = check.expires_seconds;
  }
  if (check.failure != AuthFailure::kForeign) return check.failure;
  if (issuer_answer == nullptr) {
    ask_issuer = [authenticator = context->deps.authenticator, token = std::string(token)] {
      return IssuerAnswer{token, authenticator->CheckForeignToken(token).failure};
    };
    return AuthFailure::kForeign;
  }
  // Without a failure, the issuer accepted the token, and the cache has dropped it since.
  const AuthFailure failure = issuer_answer->failure;
  return failure == AuthFailure::kNone ? AuthFailure::kIssuerGone : failure;
}

void Exchange::Answer(Response response) { connection->OnAnswer(std::move(response)); }
std::shared_ptr<ReplyChannel> Exchange::Defer() {
  std::shared_ptr<ReplyChannel> channel = connection->Defer();
  if (memory.bytes() != 0) channel->Keep(std::move(memory));
  return channel;
}

void Exchange::ExpectLongAnswer() { connection->ReleaseAdmission(); }

void Exchange::DeferTo(workers::WorkerPool* pool, Work work) {
  using Admission = workers::WorkerPool::Admission;
  const std::shared_ptr<ReplyChannel> channel = Defer();
  auto run = [channel, users = context->deps.users, who = identity, run = std::move(work.run)] {
    try {
      // The account may have changed while the work waited.
      Status admitted;
      if (!who.user.empty())
        admitted = users->CheckStillAdmits(who.user, who.role, who.oldest_access);
      admitted.ok() ? run(channel) : channel->Complete(ErrorResponse(admitted, who.role));
    } catch (...) {
      channel->Abandon();
      throw;  // the pool logs it
    }
  };
  const Admission admission =
      pool->Submit({std::move(work.account), std::move(run), work.bytes, work.what});
  if (admission == Admission::kTaken) return;
  channel->Complete(route->RefuseWork(*this, admission == Admission::kAccountFull ? 429 : 503));
}

void Exchange::AnswerFrom(workers::WorkerPool* pool, std::string account,
                          std::function<Response()> make) {
  DeferTo(pool, {std::move(account),
                 [make = std::move(make)](const auto& channel) { channel->Complete(make()); }});
}

std::string DescribeBodyFault(BodyFault fault, size_t limit) {
  if (fault == BodyFault::kTooLarge)
    return fmt::format("{} {} bytes", error_words::kBodyTooLarge, limit);
  return std::string(fault == BodyFault::kNoMemory ? kNoRequestMemory
                                                   : "Content-Encoding is not understood");
}

Response BareRefusal(BodyFault fault) {
  return Response::Empty(fault == BodyFault::kNoMemory   ? 503
                         : fault == BodyFault::kTooLarge ? 413
                                                         : 400);
}

Response Route::RefuseBody(const Exchange& exchange, BodyFault fault) const {
  const std::string message = DescribeBodyFault(fault, BodyLimit(exchange));
  return fault == BodyFault::kNoMemory ? EnvelopeError(exchange, 503, "INTERNAL_ERROR", message)
                                       : EnvelopeError(exchange, 400, "INVALID_INPUT", message);
}

Response Route::RefuseWork(const Exchange& exchange, int status) const {
  return status == 429 ? EnvelopeError(exchange, status, "RATE_LIMIT_EXCEEDED",
                                       "Too many requests of this client are waiting; try again")
                       : EnvelopeError(exchange, status, "INTERNAL_ERROR",
                                       "Too many requests are waiting; try again");
}

}  // namespace kalamdb::server
