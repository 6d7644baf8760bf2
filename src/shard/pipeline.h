// The commit thread of a server, as the rest of the server sees it. LocalExecutor decides commands;
// LogFollower applies what another node has decided.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/clock.h"
#include "base/logging.h"
#include "shard/change_set.h"
#include "shard/commit_observer.h"
#include "shard/executor.h"
#include "shard/record_applier.h"
#include "shard/record_log.h"
#include "shard/retention_rules.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

struct PipelineOptions {
  RetentionRules retention;
  // Is told of table changes, and finds the tables of changed rows. Not owned; null if there are no
  // tables.
  catalog::Catalog* catalog = nullptr;
  CommitObserver* observer = nullptr;  // not owned; may be null
  int worker_id = 1;                   // node id, part of every _seq
  // In a cluster; outlives the pipeline. Null: this server is alone.
  RecordLog* record_log = nullptr;
  size_t max_queued_commands = 16384;
  // The limit for the keys and rows of all unfinished commands. One additional command may exceed
  // it on its own.
  size_t max_queued_bytes = 64 << 20;
  // The limit for the bytes that the writer adds to one command and that its sender cannot measure:
  // the values of rows that are deleted by key, and messages of topics.
  uint64_t max_added_bytes = 64 << 20;
  // In a cluster: the limit for what one command adds to a record, with old rows and index entries.
  size_t max_replicated_bytes = SIZE_MAX;
  size_t max_batch_bytes = 4 << 20;
};

class Pipeline : public CommandExecutor {
 public:
  struct Stats {
    uint64_t commands;   // submitted and taken, whatever came of them
    uint64_t batches;    // written
    uint64_t rows;       // inserted, updated or deleted
    uint64_t retries;    // commands sent back with kRetry
    uint64_t conflicts;  // violations of primary keys and unique indexes
    uint64_t clock_regressions, clock_leaps;
    uint64_t queued_bytes;  // of commands that wait, or are being committed
  };

  // Finishes the submitted commands and ends the commit thread; later commands are refused. No
  // callback runs after it returns, so listeners may then be destroyed. Safe to call again.
  virtual void Stop() = 0;
  // The commit thread gives its buffers back, unless it is at work; for the quiet step. Blocks.
  virtual void ReleaseMemory() {}
  [[nodiscard]] virtual Stats stats() const = 0;

  void AddMetaListener(catalog::MetaListener* listener) final {
    applier_.AddMetaListener(listener);
  }
  // Set before clients connect, while nothing is being committed; not owned. Null: none.
  void set_listener(ChangeListener* listener) { applier_.set_change_listener(listener); }

 protected:
  Pipeline(storage::HotStore* store, const Clock* clock, Logger* log,
           const PipelineOptions& options)
      : options_(options), applier_(store, options.catalog, clock, log) {}

  const PipelineOptions options_;
  RecordApplier applier_;
};

}  // namespace kalamdb::shard
