// What lasts as long as the process. The node of a cluster puts its server together anew for each
// duty, and all these servers share it.
#pragma once

#include <cstdint>
#include <memory>

#include "auth/issuers.h"
#include "base/clock.h"
#include "net/tls.h"
#include "server/client_state.h"
#include "server/telemetry.h"

namespace kalamdb::server {

struct ProcessParts {
  SystemClock clock;
  const int64_t started_micros = clock.MonotonicMicros();
  // An issuer may be unreachable when the next server starts.
  auth::Issuers::Cache issuer_keys;

  std::shared_ptr<ClientState> clients;  // the first server makes it

  // The first server makes these two, if they are configured.
  // The files of the certificate may be half replaced when the next server starts.
  std::unique_ptr<net::TlsEndpoint> tls;
  // Its end waits for the collector.
  std::unique_ptr<Telemetry> telemetry;
};

}  // namespace kalamdb::server
