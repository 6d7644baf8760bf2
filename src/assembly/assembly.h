// The server put together, from five layers. Each is built from those below it, and destroyed
// before them.
//
//   network_layer.h  I/O threads, routes, forwarding, telemetry
//   sql_layer.h      the engines, transactions, live queries, system tables
//   service_layer.h  accounts, jobs, uploads, topics
//   data_layer.h     the store, the catalog, the commit thread
//   runtime.h        settings, workers, budgets
#pragma once

#include <memory>
#include <string>

#include "assembly/process_parts.h"
#include "base/activity.h"
#include "base/logging.h"
#include "base/status.h"
#include "cluster/node.h"
#include "config/config.h"
#include "server/open_sockets.h"
#include "storage/hot_store.h"

namespace kalamdb::server {

// What a cluster node's server hands over to its successor.
struct Succession {
  std::unique_ptr<storage::HotStore> store;
  OpenSockets sockets;
};

class Assembly {
 public:
  // `config` is kept; `log` and `process` outlive the server, and so does `node`, which is null
  // without a cluster. Serves from the moment it returns. Errors: data directory of another format
  // or in use, address taken, ... It takes what it needs out of `before`.
  static Result<std::unique_ptr<Assembly>> Open(ServerConfig config, Logger* log,
                                                ProcessParts* process, cluster::Node* node,
                                                Succession* before);
  // Stops if Stop was not called, and closes the store.
  ~Assembly();

  // Stops serving, ends statements and finishes what was submitted.
  void Stop();
  // The same, and fills `next`, which has to outlive this server.
  void StopForNext(Succession* next);
  // What Stop waits for, in words. Any thread.
  [[nodiscard]] std::string Unfinished() const;

  [[nodiscard]] ActivityMonitor& activity();
  // Readable when BeginDueJobs is to be called.
  [[nodiscard]] int job_alarm() const;
  void BeginDueJobs();
  [[nodiscard]] uint16_t port() const;
  // Nothing happened for a while: gives back caches, memtables, free heap and the pages of code
  // that only start-up needed. Blocks for some milliseconds.
  void BecomeQuiet();
  // Periodic housekeeping of a busy server. Returns true if no work is left, so that the server may
  // become quiet.
  bool Tick();

 private:
  struct Impl;
  explicit Assembly(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::server
