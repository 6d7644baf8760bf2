// Construction of the shared state.
#include "server/server_context.h"

#include "base/json_text.h"
#include "server/file_budget.h"
#include "server/staging_budget.h"

namespace kalamdb::server {

namespace {

// One request of each node is read at a time; the largest takes half of this.
constexpr size_t kNodeMemoryBytes = 1 << 30;

}  // namespace

ServerContext::ServerContext(const ServerDeps& d)
    : deps(d),
      config(*d.config),
      max_sockets(d.max_sockets != 0 ? d.max_sockets
                                     : config.performance.max_connections + kSocketsForRequests),
      max_websockets(
          std::min<size_t>(config.performance.max_connections,
                           max_sockets - std::min(max_sockets / 2, kSocketsForRequests))),
      cors(config.security.cors),
      clients(d.clients != nullptr ? d.clients : std::make_shared<ClientState>(config.rate_limit)),
      connections_per_address(config.rate_limit, max_sockets / 4),
      request_memory(
          d.request_memory != nullptr
              ? d.request_memory
              : std::make_shared<MemoryBudget>(config.performance.max_request_memory_bytes)),
      node_memory(d.cluster == nullptr ? nullptr
                                       : std::make_shared<MemoryBudget>(kNodeMemoryBytes)),
      staging(std::make_shared<StagingBudget>(temp_directory, config.files.max_size_bytes)) {}

ServerContext::~ServerContext() = default;

Status ServerContext::TooManyStatements() const {
  return {ErrorCode::kTooMany,
          fmt::format("Too many queries per second. Please slow down. The limit is "
                      "rate_limit.max_queries_per_sec ({})",
                      config.rate_limit.max_queries_per_sec)};
}

}  // namespace kalamdb::server
