// A bound on how many of something exist at a time: for each user, and for all together.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace kalamdb::mcp {

// Thread-safe. It outlives its slots.
class Quota {
 public:
  using Slot = std::shared_ptr<void>;  // given back when the last copy goes

  Quota(size_t for_each, size_t for_all) : for_each_(for_each), for_all_(for_all) {}

  // Null when a bound is reached.
  Slot Take(const std::string& user) {
    const std::lock_guard lock(mutex_);
    if (total_ >= for_all_ || taken_[user] >= for_each_) return nullptr;
    ++total_;
    ++taken_[user];
    return Slot(this, [user](Quota* quota) { quota->GiveBack(user); });
  }

 private:
  void GiveBack(const std::string& user) {
    const std::lock_guard lock(mutex_);
    --total_;
    if (--taken_[user] == 0) taken_.erase(user);
  }

  const size_t for_each_;
  const size_t for_all_;
  std::mutex mutex_;
  std::map<std::string, size_t> taken_;
  size_t total_ = 0;
};

}  // namespace kalamdb::mcp
