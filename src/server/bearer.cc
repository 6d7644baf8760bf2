// Bearer authentication.
#include "server/bearer.h"

#include "server/error_reply.h"
#include "server/server_context.h"

namespace kalamdb::server {

std::optional<std::string_view> BearerToken(std::string_view authorization) {
  constexpr std::string_view kScheme = "Bearer ";
  if (!net::StartsWithIgnoreCase(authorization, kScheme)) return std::nullopt;
  return net::TrimBlanks(authorization.substr(kScheme.size()));
}

Response EnvelopeError(const Exchange& exchange, int status, std::string_view code,
                       std::string_view message) {
  return ErrorResponse(ErrorReply{status, code, std::string(message), {}}, exchange.took_millis());
}

static Response RefuseToken(const Exchange& exchange, auth::AuthFailure failure) {
  return ErrorResponse(TokenErrorReply(failure), exchange.took_millis());
}

std::optional<Response> RequireToken(Exchange* exchange, std::string_view token) {
  const auth::AuthFailure failure =
      token.empty() ? auth::AuthFailure::kMissing : exchange->Authenticate(token);
  if (failure == auth::AuthFailure::kNone) return std::nullopt;
  return RefuseToken(*exchange, failure);
}

std::optional<Response> RequireBearer(Exchange* exchange) {
  const net::RequestHead& head = exchange->head;
  const std::string_view token = BearerToken(head.value(net::Header::kAuthorization)).value_or("");
  if (token.empty() && head.has(net::Header::kAuthorization))
    return RefuseToken(*exchange, auth::AuthFailure::kMalformed);
  return RequireToken(exchange, token);
}

std::optional<Response> RequireStatementRate(const Exchange& exchange) {
  ServerContext* const context = exchange.context;
  if (context->AllowStatement(exchange.identity.user)) return std::nullopt;
  return EnvelopeError(exchange, 429, "RATE_LIMIT_EXCEEDED",
                       context->TooManyStatements().message());
}

bool IsLongExpired(int64_t token_expires_seconds, const Clock& clock) {
  constexpr int64_t kGraceSeconds = 60;
  return clock.WallMillis() / 1000 - kGraceSeconds > token_expires_seconds;
}

std::optional<Response> RefuseChangedAccount(const Exchange& exchange) {
  const auth::Identity& who = exchange.identity;
  if (who.user.empty()) return std::nullopt;
  const ServerDeps& deps = exchange.context->deps;
  if (IsLongExpired(exchange.token_expires_seconds, *deps.clock)) {
    return RefuseToken(exchange, auth::AuthFailure::kExpired);
  }
  const Status admitted = deps.users->CheckStillAdmits(who.user, who.role, who.oldest_access);
  if (admitted.ok()) return std::nullopt;
  const bool changed = admitted.code() == ErrorCode::kUnauthorized;
  return RefuseToken(exchange, changed ? auth::AuthFailure::kInvalid : auth::AuthFailure::kBackend);
}

}  // namespace kalamdb::server
