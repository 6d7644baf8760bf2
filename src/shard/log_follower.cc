#include "shard/log_follower.h"

#include <pthread.h>

namespace kalamdb::shard {

Result<std::unique_ptr<LogFollower>> LogFollower::Open(storage::HotStore* store, const Clock* clock,
                                                       Logger* log,
                                                       const PipelineOptions& options) {
  KDB_ASSIGN_OR_RETURN(const uint64_t position, ReadLogPosition(*store));
  return std::unique_ptr<LogFollower>(new LogFollower(store, clock, log, options, position));
}

LogFollower::~LogFollower() { Stop(); }

void LogFollower::Start() {
  thread_ = std::thread([this] { Run(); });
}

void LogFollower::Submit(Command command) {
  if (command.done) command.done(Refusal("this node does not lead the cluster; retry"));
}

void LogFollower::Stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  options_.record_log->Interrupt();
  if (thread_.joinable()) thread_.join();
}

Pipeline::Stats LogFollower::stats() const {
  return {.batches = records_.load(std::memory_order_relaxed)};
}

void LogFollower::Run() {
  pthread_setname_np(pthread_self(), "kdb-commit");
  for (;;) {
    const Result<std::string> bytes = options_.record_log->Next(&position_);
    if (!bytes.ok()) return;
    const Result<CommitRecord> record = CommitRecord::Parse(*bytes);
    if (!record.ok()) {
      log_->Error("shard", "record {} of the cluster's log is damaged", position_);
      return options_.record_log->OnBehind();
    }
    if (!Write(*record)) return;
    records_.fetch_add(1, std::memory_order_relaxed);
    applier_.NotifyListeners(*record);
    if (options_.observer != nullptr) options_.observer->OnApplied(*record);
  }
}

bool LogFollower::Write(const CommitRecord& record) {
  constexpr std::chrono::milliseconds kRetryPause{500};
  const auto attempt = [&] {
    const BusyStep step(options_.record_log);
    return applier_.WriteAgreed(record, options_.record_log);
  };
  const Status first = attempt();
  if (first.ok()) return true;
  log_->Repeated(LogLevel::kError, "shard", "this node falls behind: {}", first.message());
  do {
    std::unique_lock lock(mutex_);
    if (wake_.wait_for(lock, kRetryPause, [this] { return stopping_; })) return false;
  } while (!attempt().ok());
  return true;
}

}  // namespace kalamdb::shard
