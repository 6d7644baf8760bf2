// The pipeline of a node that follows: it applies the records of the cluster's log, and refuses
// commands.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include "shard/pipeline.h"

namespace kalamdb::shard {

class LogFollower final : public Pipeline {
 public:
  // `options.record_log` must be set.
  static Result<std::unique_ptr<LogFollower>> Open(storage::HotStore* store, const Clock* clock,
                                                   Logger* log, const PipelineOptions& options);
  ~LogFollower() override;
  // Call it once, when all listeners are set.
  void Start();
  void Submit(Command command) override;
  void Stop() override;
  [[nodiscard]] Stats stats() const override;

 private:
  LogFollower(storage::HotStore* store, const Clock* clock, Logger* log,
              const PipelineOptions& options, uint64_t position)
      : Pipeline(store, clock, log, options), log_(log), position_(position) {}

  void Run();
  // Tries until the store takes the record. False: the server stops.
  bool Write(const CommitRecord& record);

  Logger* const log_;
  uint64_t position_;  // in the cluster's log; only the thread uses it
  std::atomic<uint64_t> records_ = 0;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stopping_ = false;  // under mutex_
  std::thread thread_;
};

}  // namespace kalamdb::shard
