// Bounds the memory of long rows of results, from their encoding until their client has read them.
// The client decides how long that takes, so each account has a share, and statements that sort or
// write draw on another budget.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "base/status.h"

namespace kalamdb::engine {

// Thread-safe.
class LongRows {
 public:
  // Shorter rows are not counted.
  static constexpr uint64_t kFreeBytes = 1 << 20;

  // `limit`: bytes of all accounts together. One account may have two thirds of it. The last sixth
  // is for accounts that hold nothing and ask for a 24th at most, so that two slow readers cannot
  // keep everybody else out.
  explicit LongRows(uint64_t limit) : limit_(limit) {}

  // Runs `send` while `bytes` are charged to the account. A row that exceeds an account's share
  // takes the whole share. kLimit: the row exceeds twice the limit. kUnavailable: no memory became
  // free in time.
  Status Send(const std::string& account, uint64_t bytes, const std::function<Status()>& send);

 private:
  bool Take(const std::string& account, uint64_t bytes, std::chrono::milliseconds patience);
  void Give(const std::string& account, uint64_t bytes);
  [[nodiscard]] uint64_t share() const { return limit_ / 3 * 2; }

  const uint64_t limit_;
  std::mutex mutex_;
  std::condition_variable given_;
  uint64_t taken_ = 0;
  std::map<std::string, uint64_t> by_account_;
};

}  // namespace kalamdb::engine
