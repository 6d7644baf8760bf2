// The pipeline of a server that decides: one that is alone, or the leader of a cluster.
#pragma once

#include <memory>

#include "shard/pipeline.h"

namespace kalamdb::shard {

class ShardWriter;

// One commit thread for all shards: takes the commands that wait, decides each against the newest
// versions (those before it in the batch included), applies the record that they came to with one
// sync, calls `done`. A command that changes records which a listener keeps in memory has a batch
// of its own. So has a command with many rows, which also lets smaller commands go first. Sleeps
// without a timer when nothing waits.
//
// A command for which there is no memory is answered with kUnavailable, and the others go on.
class LocalExecutor final : public Pipeline {
 public:
  static Result<std::unique_ptr<LocalExecutor>> Open(storage::HotStore* store, const Clock* clock,
                                                     Logger* log, const PipelineOptions& options);
  ~LocalExecutor() override;
  void Submit(Command command) override;
  void Stop() override;
  void ReleaseMemory() override;
  [[nodiscard]] Stats stats() const override;

 private:
  struct Impl;
  LocalExecutor(storage::HotStore* store, const Clock* clock, Logger* log,
                const PipelineOptions& options, std::unique_ptr<ShardWriter> writer);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::shard
