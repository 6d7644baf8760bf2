// Detects requests that a browser sends for a page of another site.
//
// Such a page can call a server that only its visitor's machine reaches: across origins, or through
// its own host name, which it points at that machine after loading (DNS rebinding). Routes that
// trust every client that can reach them have to refuse such requests.
#pragma once

#include "server/route.h"

namespace kalamdb::server {

// Whether Origin names the server's own page, behind whatever proxy, or an explicit entry of
// `security.cors.allowed_origins`.
bool IsOwnOrListedOrigin(const ServerContext& context, const net::RequestHead& head);

// Decides by Origin, which browsers send with every POST, and by the name in Host. These names are
// not foreign: an IP address, localhost, `server.host`, `server.public_origin` and the explicit
// entries of `security.cors.allowed_origins`. `any_host`: requests without Origin, which come from
// programs, may use any host name.
bool IsFromForeignPage(const Exchange& exchange, bool any_host);

}  // namespace kalamdb::server
