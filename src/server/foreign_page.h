// Requests that a browser sends for a page from elsewhere.
//
// Such a page can ask a server that only its visitor's machine reaches: across origins, or with a
// name of its own that it points at that machine after it was loaded (DNS rebinding). Routes that
// trust whoever can reach them have to refuse it.
#pragma once

#include "server/route.h"

namespace kalamdb::server {

// Whether a browser sends it for a page that came from the same address: the server's own page,
// behind whatever proxy.
bool IsSameOrigin(const net::RequestHead& head);

// Goes by Origin, which browsers send with every POST, and by the name in Host: an address,
// localhost, `server.host`, `server.public_origin` and what `security.cors.allowed_origins` lists
// one by one are no foreign names. `any_host`: programs, which send no Origin, may call this server
// what they like.
bool IsFromForeignPage(const Exchange& exchange, bool any_host);

}  // namespace kalamdb::server
