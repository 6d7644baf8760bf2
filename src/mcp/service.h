// What all clients of one `kalam mcp` share: its settings, connections to the database, and bounds.
#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "client/http_client.h"
#include "mcp/quota.h"

namespace kalamdb::mcp {

// An endpoint that speaks OpenAI's API for embeddings.
struct EmbeddingsSource {
  client::Endpoint endpoint;  // `/embeddings` is added to its path
  std::string model;
  std::string key;  // empty: none is sent
};

struct Settings {
  client::Endpoint endpoint;
  client::Timeouts timeouts;
  std::string version;     // of the program
  bool read_only = false;  // the tools that write are not offered
  size_t max_result_bytes = 0;
  std::string memory_table;  // namespace.table; empty: one for each account
  std::optional<EmbeddingsSource> embeddings;
};

// Thread-safe.
class Service {
 public:
  // Each subscribed resource has a thread and a WebSocket.
  static constexpr size_t kWatchesOfUser = 32;
  static constexpr size_t kWatches = 128;

  explicit Service(Settings settings) : settings_(std::move(settings)) {}

  [[nodiscard]] const Settings& settings() const { return settings_; }
  Quota* watches() { return &watches_; }
  // Sends a request to the database. Gives up once `stop` is readable.
  // `OverRate::kWait`: as client::SendWithinRate, for callers whose account is known.
  enum class OverRate : uint8_t { kAnswer, kWait };
  Result<client::HttpResponse> Send(const client::HttpRequest& request, int stop,
                                    OverRate over_rate);

 private:
  static constexpr size_t kIdleConnections = 4;

  const Settings settings_;
  Quota watches_{kWatchesOfUser, kWatches};
  std::mutex mutex_;
  std::vector<client::HttpClient> idle_;
};

}  // namespace kalamdb::mcp
