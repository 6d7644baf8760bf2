// What all connections of a server share. Made before the first thread, gone after the last.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>

#include "base/memory_share.h"
#include "net/client_address.h"
#include "net/tls.h"
#include "server/client_state.h"
#include "server/cors.h"
#include "server/http_server.h"
#include "server/io_loop.h"
#include "server/rate_limiter.h"
#include "server/request_memory.h"
#include "server/server_phase.h"
#include "server/unread_answers.h"
#include "storage/data_directory.h"

namespace kalamdb::server {

class StagingBudget;

struct ServerContext {
  explicit ServerContext(const ServerDeps& d);
  ~ServerContext();

  // Takes a statement from the account's rate, over every protocol. False: see TooManyStatements.
  [[nodiscard]] bool AllowStatement(const std::string& user) {
    return clients->statements.Allow(user, IoLoop::NowMillis());
  }
  [[nodiscard]] Status TooManyStatements() const;
  // Takes an attempt to log in from the rate of the client's network; loopback is not exempt.
  [[nodiscard]] bool AllowLogin(const IpAddress& client) {
    return clients->logins.Allow(client.Network().ToString(), IoLoop::NowMillis());
  }
  // A follower opens a connection to the leader for each request to cancel. These have the rate of
  // logins, but count apart, so that a pool that connects does not delay them.
  [[nodiscard]] bool AllowRelayedCancel(const IpAddress& client) {
    return clients->logins.Allow("cancel " + client.Network().ToString(), IoLoop::NowMillis());
  }
  // Whether the memory budget leaves no room for further connections that stay.
  [[nodiscard]] bool MemoryIsShort() const {
    return MemoryGuard::IsShort(deps.memory_guard, *deps.clock);
  }

  const ServerDeps deps;
  const ServerConfig& config;
  const size_t max_sockets;     // connections of all kinds
  const size_t max_websockets;  // of them; sessions of PostgreSQL's wire count too
  net::ProxyRules proxies;
  const Cors cors;
  const std::shared_ptr<ClientState> clients;
  ConnectionCounts connections_per_address;
  RequestMemory request_memory;
  UnreadAnswers unread_answers{config.performance.max_request_memory_bytes,
                               config.websocket.max_unsent_bytes};
  // For the messages of a cluster, which clients must not crowd out; null without one.
  const std::shared_ptr<MemoryBudget> node_memory;
  const storage::DataDirectory data{config.storage.data_path};
  const std::string temp_directory = data.Path(storage::part::kTemporary);
  const std::shared_ptr<StagingBudget> staging;  // uploads may outlive the server
  std::string api_address;                       // host:port, as clients reach it

  std::atomic<ServerPhase> phase{ServerPhase::kServing};
  [[nodiscard]] bool serves() const { return phase == ServerPhase::kServing; }
  [[nodiscard]] bool changes_role() const { return phase == ServerPhase::kChangingRole; }
  [[nodiscard]] bool ends() const { return phase == ServerPhase::kEnding; }
  std::atomic<size_t> connections_peak{0};  // written by the acceptor
  std::atomic<size_t> websockets{0};
  std::atomic<size_t> websockets_peak{0};
  std::atomic<uint64_t> slow_clients_closed{0};
  std::array<std::atomic<uint64_t>, 500> responses{};  // by status, from 100 on
  void CountResponse(int status) {
    const auto i = static_cast<size_t>(status - 100);
    if (i < responses.size()) responses[i].fetch_add(1, std::memory_order_relaxed);
  }
};

}  // namespace kalamdb::server
