#include "shard/executor.h"

#include <condition_variable>
#include <mutex>

namespace kalamdb::shard {

CommandOutcome Refusal(const char* why) {
  CommandOutcome outcome;
  outcome.status = Status(ErrorCode::kUnavailable, why);
  return outcome;
}

CommandOutcome CommandExecutor::Execute(Command command) {
  std::mutex mutex;
  std::condition_variable ready;
  std::optional<CommandOutcome> outcome;
  command.done = [&](CommandOutcome o) {
    // Notified under the lock: the waiter's frame ends as soon as it gets it.
    std::lock_guard lock(mutex);
    outcome = std::move(o);
    ready.notify_one();
  };
  Submit(std::move(command));
  std::unique_lock lock(mutex);
  ready.wait(lock, [&] { return outcome.has_value(); });
  return std::move(*outcome);
}

Status CommandExecutor::Execute(catalog::MetaChange change) {
  Command command;
  command.meta = std::move(change);
  return Execute(std::move(command)).status;
}

}  // namespace kalamdb::shard
