// Repeats on every node what the leader's jobs do to the leader's own files: frees the space of
// deleted keys, and wipes the bytes of erased accounts from the store and the log
// (docs/decisions/047-every-node-reclaims.md).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "base/background.h"
#include "catalog/meta_listener.h"
#include "cluster/node.h"
#include "cluster/reclaim_order.h"
#include "cluster/store_copy.h"
#include "cold/storages.h"
#include "shard/executor.h"

namespace kalamdb::cluster {

struct ReclaimerDeps {
  Node* node = nullptr;
  CopySource* copies = nullptr;
  storage::HotStore* store = nullptr;
  shard::CommandExecutor* executor = nullptr;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  cold::Storages* storages = nullptr;
  std::function<Result<bool>(uint64_t write)> has_swept_vectors;  // vectors::IndexFiles::HasSwept
  // How long the log keeps an erased account's entries, for nodes that are away.
  int64_t erasure_delay_millis = 0;
  WorkerRunner run_on_worker;
  DelayedRunner call_after;
};

// Thread-safe. It outlives the last commit of the executor and all calls that it has scheduled.
class Reclaimer final : public catalog::MetaListener {
 public:
  explicit Reclaimer(ReclaimerDeps deps) : deps_(std::move(deps)) {}

  // Takes up the orders that the store has, and those to come.
  void Start();
  // Ends the current work. The next server of this node continues it.
  void Stop() { stopped_ = true; }
  // On the leader: orders all nodes to do this. Waits for the commit.
  Status Order(std::string_view job, const storage::ReclaimRequest& request);

  [[nodiscard]] bool Keeps(std::string_view key) const override;
  void OnRecordChanged(const catalog::MetaRecordChange& change) override;

 private:
  // What this node knows of an order that it has not finished.
  struct Progress {
    uint64_t deleted_by = 0;  // see storage::ReclaimRequest
    bool store_done = false;
    bool cache_done = false;
    int64_t next_attempt = 0;  // see Now
  };

  [[nodiscard]] int64_t Now() const { return deps_.clock->MonotonicMicros() / 1000; }
  // Makes sure that Run begins at that time or earlier, or after the current run.
  void RunBy(int64_t time);
  void OnTimer(int64_t time);
  void Run();
  Status FindOrders();
  // Milliseconds until the next attempt; 0: the order is done and removed.
  Result<int64_t> Attempt(const std::string& key, Progress* progress);
  Result<bool> ReclaimStore(ReclaimOrder order, uint64_t deleted_by);
  Result<bool> WipeLog(uint64_t position);

  const ReclaimerDeps deps_;
  std::atomic<bool> stopped_{false};
  std::mutex ordering_;  // so that each order gets a position of its own

  std::mutex mutex_;
  int64_t next_run_ = INT64_MAX;  // under mutex_
  bool running_ = false;          // under mutex_

  std::map<std::string, Progress> orders_;  // by key; belongs to Run
  uint64_t durable_ = 0;                    // the last result of Node::FlushStore; belongs to Run
};

}  // namespace kalamdb::cluster
