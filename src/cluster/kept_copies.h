// The copies of this node's data that other nodes are fetching (store_copy.h). Each is a directory
// with a number as its name.
//
// Deleting a copy takes as long as it has files. So a change of the node's role does not wait for
// that: the next server deletes what this one leaves.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>

#include "base/clock.h"
#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb::cluster {

// Thread-safe. All calls but Touch may wait for the disk.
class KeptCopies {
 public:
  static constexpr size_t kMost = 4;
  // A copy that nobody has read for so long gives way to a new one, if there is no other room.
  static constexpr int64_t kIdleMillis = 10'000;
  // A copy that nobody has read for so long is deleted.
  static constexpr int64_t kAbandonedMillis = 60'000;

  // `stop` ends a deletion. It and `clock` outlive this object.
  KeptCopies(std::filesystem::path directory, const Clock* clock, const StopToken* stop)
      : directory_(std::move(directory)), clock_(clock), stop_(stop) {}

  [[nodiscard]] const std::filesystem::path& directory() const { return directory_; }
  // `fill` writes a new copy into an empty directory. If it fails, nothing is kept. kUnavailable:
  // kMost copies are being read.
  Status Add(const std::function<Status(const std::filesystem::path&)>& fill);
  // Notes that a copy is being read. False: it is not kept.
  bool Touch(uint64_t number);
  void Remove(uint64_t number);
  // Deletes the abandoned copies, and whatever else the directory holds. True: the directory is gone.
  Result<bool> RemoveAbandoned();
  // Deletes every copy unless `is_read` says that one may be needed. True: the directory is gone.
  Result<bool> RemoveAllUnless(const std::function<bool()>& is_read);

 private:
  [[nodiscard]] int64_t Now() const { return clock_->MonotonicMicros() / 1000; }
  Status MakeRoom();
  // Deletes everything that is not in read_millis_. True: nothing is left.
  Result<bool> DeleteForgotten();

  const std::filesystem::path directory_;
  const Clock* const clock_;
  const StopToken* const stop_;
  std::mutex changing_;  // held while directories are made or deleted; taken before mutex_
  // Of the last copy. It starts from the clock, so that a node which still reads a copy of an
  // earlier server never gets the files of a new one.
  uint64_t number_ = static_cast<uint64_t>(clock_->WallMillis());
  std::mutex mutex_;
  std::map<uint64_t, int64_t> read_millis_;  // by number: when it was read last; under mutex_
};

}  // namespace kalamdb::cluster
