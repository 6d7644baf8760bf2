// The commit pipeline of one server, alone or in a cluster.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/clock.h"
#include "base/logging.h"
#include "base/status.h"
#include "shard/change_set.h"
#include "shard/commit_observer.h"
#include "shard/executor.h"
#include "shard/record_log.h"
#include "shard/retention_rules.h"
#include "shard/shard_map.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

struct PipelineOptions {
  ShardMap shards;
  RetentionRules retention;
  // Is told of table changes, and finds the tables of changed rows. Not owned; null if there are no
  // tables.
  catalog::Catalog* catalog = nullptr;
  CommitObserver* observer = nullptr;  // not owned; may be null
  int worker_id = 1;                   // node id, part of every _seq
  // In a cluster; outlives the pipeline. Null: this server is alone.
  RecordLog* log = nullptr;
  // Another node decides: records come from the log, and commands are refused.
  bool follows = false;
  size_t max_queued_commands = 16384;
  // The limit for the keys and rows of all unfinished commands. One additional command may exceed
  // it on its own.
  size_t max_queued_bytes = 64 << 20;
  // The limit for the bytes that the writer adds to one command and that its sender cannot measure:
  // the values of rows that are deleted by key, and messages of topics.
  uint64_t max_added_bytes = 64 << 20;
  size_t max_batch_bytes = 4 << 20;
};

// One commit thread for all shards: takes the commands that wait, decides each against the newest
// versions (those before it in the batch included), applies the record that they came to with one
// sync, calls `done`. A command that changes records which a listener keeps in memory has a batch
// of its own. So has a command with many rows, which also lets smaller commands go first. Sleeps
// without a timer when nothing waits.
//
// A command for which there is no memory is answered with kUnavailable, and the others go on.
class LocalExecutor final : public CommandExecutor {
 public:
  static Result<std::unique_ptr<LocalExecutor>> Open(storage::HotStore* store, const Clock* clock,
                                                     Logger* log, const PipelineOptions& options);
  ~LocalExecutor() override;
  // With PipelineOptions::follows: begins to apply the log. Call it once, when all listeners are
  // set.
  void StartFollowing();
  // Finishes the submitted commands and ends the commit thread; later commands are refused. No
  // callback runs after it returns, so listeners may then be destroyed. Safe to call again.
  void Stop();
  // The commit thread gives its buffers back, unless it is at work; for the quiet step. Blocks.
  void ReleaseMemory();
  void Submit(Command command) override;
  void AddMetaListener(catalog::MetaListener* listener) override;
  // Set before the first Submit; not owned. Null: none.
  void set_listener(ChangeListener* listener);
  [[nodiscard]] const ShardMap& shards() const;
  struct Stats {
    uint64_t commands;   // submitted and taken, whatever came of them
    uint64_t batches;    // written
    uint64_t rows;       // inserted, updated or deleted
    uint64_t retries;    // commands sent back with kRetry
    uint64_t conflicts;  // primary key violations
    uint64_t clock_regressions, clock_leaps;
    uint64_t queued_bytes;  // of commands that wait, or are being committed
  };
  [[nodiscard]] Stats stats() const;

 private:
  struct Impl;
  explicit LocalExecutor(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::shard
