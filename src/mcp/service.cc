// A connection carries no identity, because every request has its own token. So all users share
// them.
#include "mcp/service.h"

#include <fmt/format.h>

#include "client/retry.h"

namespace kalamdb::mcp {

Result<client::HttpResponse> Service::Send(const client::HttpRequest& request, int stop,
                                           OverRate over_rate) {
  client::HttpClient http(settings_.endpoint, settings_.timeouts);
  {
    const std::lock_guard lock(mutex_);
    if (!idle_.empty()) {
      http = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  http.SetInterrupt(stop);
  Result<client::HttpResponse> response = client::NoteLostWrite(
      http, request,
      over_rate == OverRate::kWait ? client::SendWithinRate(&http, request) : http.Send(request));
  if (client::IsNetworkError(response.code())) {
    return Status(ErrorCode::kUnavailable,
                  fmt::format("No answer from the database at {}: {}.", settings_.endpoint.Url(),
                              response.status().message()));
  }
  const std::lock_guard lock(mutex_);
  if (idle_.size() < kIdleConnections) idle_.push_back(std::move(http));
  return response;
}

}  // namespace kalamdb::mcp
