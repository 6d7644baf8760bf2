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
  ErrorReply reply;
  reply.http_status = status;
  reply.code = code;
  reply.message = message;
  return Response::Json(status, ErrorBody(reply, exchange.took_millis()));
}

std::optional<Response> RequireBearer(Exchange* exchange) {
  if (!exchange->head.has(net::Header::kAuthorization)) {
    return EnvelopeError(*exchange, 401, "MISSING_AUTHORIZATION", "Authentication required");
  }
  const auto token = BearerToken(exchange->head.value(net::Header::kAuthorization));
  if (!token || token->empty()) {
    return EnvelopeError(*exchange, 401, "INVALID_CREDENTIALS", "Invalid credentials");
  }
  auth::TokenCheck check = exchange->CheckToken(*token);
  if (!check.ok()) return RefuseToken(*exchange, check.failure);
  exchange->identity = std::move(check.identity);
  exchange->token_expires_seconds = check.expires_seconds;
  return std::nullopt;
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

Response RefuseToken(const Exchange& exchange, auth::AuthFailure failure) {
  using auth::AuthFailure;
  switch (failure) {
    case AuthFailure::kMissing:
      return EnvelopeError(exchange, 401, "MISSING_AUTHORIZATION", "Authentication required");
    case AuthFailure::kExpired:
      return EnvelopeError(exchange, 401, "TOKEN_EXPIRED", "Invalid credentials");
    case AuthFailure::kSetupRequired:
      return EnvelopeError(exchange, 401, "SETUP_REQUIRED", "Server requires initial setup");
    case AuthFailure::kRemoteDenied:
      return EnvelopeError(exchange, 403, "REMOTE_ACCESS_DENIED", "Access denied");
    case AuthFailure::kIssuerGone: {
      Response busy = EnvelopeError(exchange, 503, "AUTHENTICATION_ERROR",
                                    "The issuer of the token cannot be asked; try again");
      return busy;
    }
    case AuthFailure::kBackend:
      return EnvelopeError(exchange, 500, "AUTHENTICATION_ERROR", "Authentication failed");
    default:
      return EnvelopeError(exchange, 401, "INVALID_CREDENTIALS", "Invalid credentials");
  }
}

}  // namespace kalamdb::server
