// Bearer tokens of SQL-shaped endpoints, and how their refusal looks.
#pragma once

#include <optional>
#include <string_view>

#include "auth/authenticator.h"
#include "server/response.h"
#include "server/route.h"

namespace kalamdb::server {

// Fills exchange->identity, or says why not (the SQL envelope). An empty token is a missing one.
std::optional<Response> RequireToken(Exchange* exchange, std::string_view token);
// The same for the token of the Authorization header.
std::optional<Response> RequireBearer(Exchange* exchange);
// Takes a statement from the rate of the authenticated account, or answers 429.
std::optional<Response> RequireStatementRate(const Exchange& exchange);
// Allows for an honest request that began just before its token expired.
bool IsLongExpired(int64_t token_expires_seconds, const Clock& clock);
// For a request whose body has arrived after its head. A client can delay that for hours, and
// meanwhile its token may have expired, or its account may have lost its rights.
std::optional<Response> RefuseChangedAccount(const Exchange& exchange);
// The token of `Bearer <token>`, the scheme in any case; nothing when the header is of another
// kind.
std::optional<std::string_view> BearerToken(std::string_view authorization);
// {"status":"error","error":{...},"results":[],"took":...}
Response EnvelopeError(const Exchange& exchange, int status, std::string_view code,
                       std::string_view message);

}  // namespace kalamdb::server
