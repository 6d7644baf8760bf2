#include "cluster/kept_copies.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/local_files.h"
#include "base/whole_number.h"

namespace kalamdb::cluster {

namespace fs = std::filesystem;

Status KeptCopies::Add(const std::function<Status(const fs::path&)>& fill) {
  const std::lock_guard changing(changing_);
  KDB_RETURN_IF_ERROR(MakeRoom());
  (void)DeleteForgotten();  // what stays takes only space, and RemoveAbandoned reports it
  const fs::path copy = directory_ / fmt::to_string(++number_);
  KDB_RETURN_IF_ERROR(MakeDirectory(copy));
  if (Status filled = fill(copy); !filled.ok()) {
    (void)DeleteForgotten();  // the disk may be full
    return filled;
  }
  const std::lock_guard lock(mutex_);
  read_millis_[number_] = Now();
  return {};
}

Status KeptCopies::MakeRoom() {
  const std::lock_guard lock(mutex_);
  if (read_millis_.size() < kMost) return {};
  const auto oldest =
      std::ranges::min_element(read_millis_, {}, [](const auto& copy) { return copy.second; });
  if (Now() - oldest->second < kIdleMillis) {
    return {ErrorCode::kUnavailable, fmt::format("{} other nodes are copying its data", kMost)};
  }
  read_millis_.erase(oldest);
  return {};
}

bool KeptCopies::Touch(uint64_t number) {
  const std::lock_guard lock(mutex_);
  const auto copy = read_millis_.find(number);
  if (copy == read_millis_.end()) return false;
  copy->second = Now();
  return true;
}

void KeptCopies::Remove(uint64_t number) {
  {
    const std::lock_guard lock(mutex_);
    read_millis_.erase(number);
  }
  const std::lock_guard changing(changing_);
  (void)DeleteForgotten();  // as in Add
}

Result<bool> KeptCopies::RemoveAbandoned() {
  const std::lock_guard changing(changing_);
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(read_millis_,
                  [&](const auto& copy) { return Now() - copy.second >= kAbandonedMillis; });
  }
  return DeleteForgotten();
}

Result<bool> KeptCopies::RemoveAllUnless(const std::function<bool()>& is_read) {
  const std::lock_guard changing(changing_);
  if (is_read()) return false;
  {
    const std::lock_guard lock(mutex_);
    read_millis_.clear();
  }
  return DeleteForgotten();
}

Result<bool> KeptCopies::DeleteForgotten() {
  KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(directory_));
  if (!exists) return true;
  KDB_ASSIGN_OR_RETURN(const std::vector<fs::path> entries, ListDirectory(directory_));
  bool keeps = false;
  for (const fs::path& entry : entries) {
    const std::optional<uint64_t> number = ParseWhole<uint64_t>(entry.filename().native());
    std::unique_lock lock(mutex_);
    const bool kept = number && read_millis_.contains(*number);
    lock.unlock();
    keeps |= kept;
    if (!kept) KDB_RETURN_IF_ERROR(RemoveTree(entry, stop_));
  }
  if (!keeps) KDB_RETURN_IF_ERROR(RemoveTree(directory_, stop_));
  return !keeps;
}

}  // namespace kalamdb::cluster
