// Deletes many files in one pass, and goes on after a failure.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "cold/storages.h"

namespace kalamdb::cold {

// A file that cannot be deleted must not keep the files behind it. A storage that does not answer
// must not cost one timeout for each file. So a storage is asked until its failures have taken a
// second together. Not thread-safe.
class FileRemover {
 public:
  FileRemover(Storages* storages, const StopToken* stop) : storages_(storages), stop_(stop) {}

  // These return whether the file or directory is gone. They fail only when the work has to stop.
  Result<bool> Remove(const std::string& storage_id, const std::string& path);
  // Does not delete again what it has deleted lately.
  Result<bool> RemoveAll(const std::string& storage_id, const std::string& directory);
  [[nodiscard]] const Status& first_failure() const { return first_failure_; }

 private:
  using Removal = Status (Storages::*)(const std::string&, const std::string&, const StopToken*);
  Result<bool> Try(Removal removal, const std::string& storage_id, const std::string& path);

  Storages* const storages_;
  const StopToken* const stop_;
  std::map<std::string, std::chrono::nanoseconds> failing_time_;     // by storage
  std::map<std::pair<std::string, std::string>, bool> directories_;  // whether each is gone
  Status first_failure_;
};

}  // namespace kalamdb::cold
