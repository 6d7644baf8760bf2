#include "engine/long_rows.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include <algorithm>

#include "workers/workers.h"

namespace kalamdb::engine {

Status LongRows::Send(const std::string& account, uint64_t bytes,
                      const std::function<Status()>& send) {
  if (bytes <= kFreeBytes) return send();
  if (bytes / 2 > limit_) {
    return LimitExceeded(fmt::format(
        "a row of the result needs up to {} bytes, more than twice execution.memory_limit", bytes));
  }
  const uint64_t counted = std::min(bytes, share());
  if (!Take(account, counted, {})) {
    constexpr std::chrono::milliseconds kPatience{1000}, kPatienceInTurn{20};
    const workers::WorkerPool::Pause pause(workers::kPausedByClients);
    // A statement that could not pause blocks a worker while it waits, so it waits only briefly.
    if (!Take(account, counted, pause.paused() ? kPatience : kPatienceInTurn)) {
      return {ErrorCode::kUnavailable, "too many long rows are on their way to clients"};
    }
  }
  const absl::Cleanup give = [&] { Give(account, counted); };
  return send();
}

bool LongRows::Take(const std::string& account, uint64_t bytes,
                    std::chrono::milliseconds patience) {
  std::unique_lock lock(mutex_);
  const auto has_room = [&] {
    const auto own = by_account_.find(account);
    const bool first = own == by_account_.end();
    const uint64_t reserved = first && bytes <= limit_ / 24 ? 0 : limit_ / 6;
    return taken_ + bytes + reserved <= limit_ && (first || own->second + bytes <= share());
  };
  if (!given_.wait_for(lock, patience, has_room)) return false;
  by_account_[account] += bytes;
  taken_ += bytes;
  return true;
}

void LongRows::Give(const std::string& account, uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  taken_ -= bytes;
  const auto own = by_account_.find(account);
  if (own != by_account_.end() && (own->second -= bytes) == 0) by_account_.erase(own);
  given_.notify_all();
}

}  // namespace kalamdb::engine
