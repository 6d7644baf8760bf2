// A form at a follower of a cluster that is too long for its memory. The follower writes it to the
// temporary directory and forwards it from there. So a slow client holds no connection to the
// leader, and the form can go to the next leader too.
#pragma once

#include <memory>

#include "routes/forwarder.h"
#include "server/body_stream.h"
#include "server/route.h"

namespace kalamdb::server {

// `request` lacks only its body. `no_room` is the answer if the form cannot be kept.
std::unique_ptr<BodyReader> MakeSpooledForm(const Exchange& exchange, Forwarder* forwarder,
                                            ForwardedRequest request, Response no_room);

}  // namespace kalamdb::server
