// Bounds the bytes that uploads keep in the temporary directory, for each account and for all,
// and by the free space of its disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "base/status.h"
#include "storage/spare_space.h"

namespace kalamdb::server {

// Thread-safe.
class StagingBudget {
 public:
  // An account has room for 20 of the largest files or for 512 MiB, whichever is less, but always
  // for one file. The server has room for eight such accounts.
  StagingBudget(std::string directory, uint64_t largest_file)
      : directory_(std::move(directory)),
        account_limit_(std::max(
            largest_file, std::min(kUsualBytes, kFiles * std::min(largest_file, kUsualBytes)))) {}

  [[nodiscard]] uint64_t account_limit() const { return account_limit_; }

  // Adds `bytes` to `*held`, which counts the bytes of one upload. kUnavailable: there is no room,
  // and the upload must end. Its bytes are given back in the same step, so that the other uploads
  // can go on.
  Status Take(const std::string& account, uint64_t bytes, uint64_t* held) {
    if (storage::IsShortOfSpace(directory_)) {
      Give(account, held);
      return {ErrorCode::kUnavailable, "The disk is nearly full, and takes no uploads"};
    }
    const std::lock_guard lock(mutex_);
    uint64_t& of_account = accounts_[account];
    if (of_account + bytes > account_limit_ || (total_ + bytes) / kAccounts > account_limit_) {
      GiveLocked(account, held);
      return {ErrorCode::kUnavailable, "Too many uploads at once; try again"};
    }
    of_account += bytes;
    total_ += bytes;
    *held += bytes;
    return {};
  }

  // Gives back all bytes of one upload.
  void Give(const std::string& account, uint64_t* held) {
    const std::lock_guard lock(mutex_);
    GiveLocked(account, held);
  }

 private:
  static constexpr uint64_t kUsualBytes = 512 << 20, kFiles = 20, kAccounts = 8;

  void GiveLocked(const std::string& account, uint64_t* held) {
    const auto it = accounts_.find(account);
    if (it == accounts_.end()) return;
    total_ -= *held;
    it->second -= *held;
    *held = 0;
    if (it->second == 0) accounts_.erase(it);
  }

  const std::string directory_;
  const uint64_t account_limit_;
  std::mutex mutex_;
  std::map<std::string, uint64_t> accounts_;
  uint64_t total_ = 0;
};

}  // namespace kalamdb::server
