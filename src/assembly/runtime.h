// The lowest layer of a server: its settings, threads and budgets. It knows nothing of the data.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "base/activity.h"
#include "base/clock.h"
#include "base/memory_budget.h"
#include "base/memory_guard.h"
#include "base/send_memory.h"
#include "base/stop_token.h"
#include "cluster/node.h"
#include "config/config.h"
#include "server/file_budget.h"
#include "storage/data_directory.h"
#include "workers/workers.h"

namespace kalamdb::server {

class HttpServer;

struct Runtime {
  // `shed_caches` runs on a worker when memory gets short.
  Status Open(std::function<void()> shed_caches);
  // `call` runs later on an I/O thread. Blocks until these threads have started.
  void CallAfter(int64_t millis, std::function<void()> call);
  // Whether this server is alone, or the leader of its cluster for sure.
  [[nodiscard]] bool Leads() const { return node == nullptr || node->gate().HoldsLeaderLease(); }
  // A server that is alone calls itself node 1.
  [[nodiscard]] int64_t node_id() const {
    return node == nullptr ? 1 : static_cast<int64_t>(node->options().id);
  }

  ServerConfig config;
  Logger* const log;
  cluster::Node* const node;     // null: this server is alone
  const bool follows;            // another node decides
  const int64_t started_micros;  // of the process
  const storage::DataDirectory data{config.storage.data_path};
  SystemClock clock;
  std::unique_ptr<ActivityMonitor> activity;
  std::atomic<bool> stopping{false};
  StopToken server_stop;  // of reads that nobody gave a token
  FileBudget files;
  std::unique_ptr<MemoryGuard> memory_guard;  // null: the process has no budget
  std::unique_ptr<MemoryBudget> statement_memory;
  std::unique_ptr<MemoryBudget> filter_memory;
  std::shared_ptr<MemoryBudget> request_memory;
  std::unique_ptr<SendMemory> send_memory;
  std::unique_ptr<workers::Workers> workers;  // they end first, because their jobs use the above
  // The I/O threads, which NetworkLayer owns. Null until they serve.
  std::atomic<HttpServer*> serving{nullptr};
};

}  // namespace kalamdb::server
