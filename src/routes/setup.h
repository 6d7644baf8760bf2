// First-run bootstrap: /v1/api/auth/setup and /v1/api/auth/status.
#pragma once

#include <optional>

#include "server/route.h"

namespace kalamdb::server {

class Router;
void AddSetupRoutes(Router* router);

// The refusal, if this is a request for one of these routes from a foreign page. A node asks before
// it forwards a request, because the leader sees neither the page's origin nor the name that it
// used.
std::optional<Response> RefuseSetupByForeignPage(const Exchange& x);

}  // namespace kalamdb::server
