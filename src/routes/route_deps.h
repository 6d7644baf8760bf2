// What the routes work with, beyond what every connection has (server/http_server.h).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace kalamdb {
class PrometheusText;
}
namespace kalamdb::cluster {
class CopySource;
}
namespace kalamdb::engine {
class FileService;
}
namespace kalamdb::topics {
class Broker;
}

namespace kalamdb::server {

struct HealthDeps {
  std::string version;
  std::string build_date;
  int64_t started_micros = 0;  // of the process, by the monotonic clock
  // Why the server cannot write; empty while it can. It runs on I/O threads.
  std::function<std::string()> write_problem;
};

// Reports for operators, made on a worker. Either may be empty.
struct ReportDeps {
  std::function<std::string()> memory;           // as JSON
  std::function<void(PrometheusText*)> metrics;  // without what the server itself counts
};

// Each route copies the members that it needs. What they point to outlives the server.
struct RouteDeps {
  HealthDeps health;
  ReportDeps reports;
  const engine::FileService* files = nullptr;  // null: there are none
  topics::Broker* topics = nullptr;
  cluster::CopySource* copy = nullptr;  // for nodes that join; null: this server is alone
  // What this node answers when the leader asks for its subscriptions, or ends one. They run on a
  // worker. Empty: this build has no live queries.
  std::function<std::string(std::string_view after)> list_live;
  std::function<std::string(std::string_view live_id)> kill_live;
};

}  // namespace kalamdb::server
