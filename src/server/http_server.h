// The HTTP and WebSocket server: sockets, limits and routes between the network and the rooms
// below.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "auth/audit.h"
#include "auth/authenticator.h"
#include "auth/login_reporter.h"
#include "auth/users.h"
#include "base/activity.h"
#include "base/clock.h"
#include "base/latency_histogram.h"
#include "base/logging.h"
#include "base/memory_guard.h"
#include "base/send_memory.h"
#include "base/status.h"
#include "catalog/catalog.h"
#include "cluster/gate.h"
#include "config/config.h"
#include "engine/sql_service.h"
#include "live_api/session.h"
#include "net/tls.h"
#include "server/open_sockets.h"
#include "server/session_port.h"
#include "workers/workers.h"

namespace kalamdb::server {

struct ClientState;
class Telemetry;
class Router;

// What connections work with; everything outlives the server. `sessions` null: built without live
// queries, so routes that take the socket are 404.
struct ServerDeps {
  const ServerConfig* config = nullptr;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  std::shared_ptr<const Router> router;
  std::shared_ptr<const Router> leader_router;  // null unless this server leads a cluster
  auth::Authenticator* authenticator = nullptr;
  auth::Users* users = nullptr;
  catalog::Catalog* catalog = nullptr;  // of the namespaces that PostgreSQL's clients name
  auth::AuditLog* audit = nullptr;
  workers::Workers* workers = nullptr;
  engine::SqlService* sql = nullptr;
  live::SessionFactory* sessions = nullptr;
  std::shared_ptr<SessionPort> postgres;  // serves postgres.port; null: that port is not opened
  std::shared_ptr<ClientState> clients;   // null: a new one
  // In a cluster; null: this server is alone.
  cluster::Gate* cluster = nullptr;
  bool follows = false;                          // another node decides
  Telemetry* telemetry = nullptr;                // may be null
  net::TlsEndpoint* tls = nullptr;               // null: connections are not encrypted
  ActivityMonitor* activity = nullptr;           // may be null; touched by every request
  std::shared_ptr<MemoryBudget> request_memory;  // of all bodies; null: one by the configuration
  SendMemory* send_memory = nullptr;             // counts the queues of live queries; may be null
  MemoryGuard* memory_guard = nullptr;           // null: the process has no budget
  // Set when the first part of the server stops, which is before HttpServer::Stop. May be null.
  const std::atomic<bool>* stopping = nullptr;
  size_t max_sockets = 0;  // connections of all kinds; 0: by the configuration alone

  [[nodiscard]] auth::LoginReporter logins() const { return {audit, log}; }
};

struct ServerStats {
  size_t connections = 0;  // open sockets, WebSockets included
  size_t connections_peak = 0;
  size_t websockets = 0;
  size_t websockets_peak = 0;
  uint64_t requests = 0;
  uint64_t slow_clients_closed = 0;         // of live queries
  int64_t certificate_expires_seconds = 0;  // Unix time; 0: there is none
  LatencyHistogram::Counts live_delays;     // see IoLoop::live_delays
  size_t connection_bytes = 0;  // of connections themselves, without what they are about to send
  size_t session_bytes = 0;     // SessionPort::memory_bytes
};

class HttpServer {
 public:
  // Binds and listens on server.host and server.port (0: any free port), and serves from then on.
  // It takes over `inherited`, which may be null.
  static Result<std::unique_ptr<HttpServer>> Start(const ServerDeps& deps,
                                                   OpenSockets* inherited = nullptr);
  // Stops if Stop was not called. Loops given to sessions end here.
  ~HttpServer();

  // Stops accepting, closes idle connections and WebSockets (1001), gives running requests and
  // closing handshakes 2.5 seconds, drops the rest and joins the I/O threads. Replies and posts
  // that come later are dropped. With `left`, the listening sockets and the HTTP connections
  // go there, and running requests get a second.
  void Stop(OpenSockets* left = nullptr);
  // Ends live queries and idle sessions of PostgreSQL's wire. HTTP goes on.
  void EndSessions();
  // Ends the sessions of PostgreSQL's wire that the account no longer admits. Does not wait.
  void OnRightsChanged(std::string_view user);
  [[nodiscard]] uint16_t port() const;
  live::Loop* loop(int index);
  [[nodiscard]] ServerStats stats() const;
  // Gives back what idle connections and empty tables hold; the quiet step. It waits briefly for the
  // I/O threads, so that the caller can return their pages to the system.
  void ReleaseMemory();

 private:
  struct Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::server
