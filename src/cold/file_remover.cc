#include "cold/file_remover.h"

namespace kalamdb::cold {

Result<bool> FileRemover::Remove(const std::string& storage_id, const std::string& path) {
  return Try(&Storages::Remove, storage_id, path);
}

Result<bool> FileRemover::RemoveAll(const std::string& storage_id, const std::string& directory) {
  constexpr size_t kMostRemembered = 1024;
  if (directories_.size() == kMostRemembered) directories_.clear();
  const auto [known, is_new] = directories_.try_emplace({storage_id, directory}, false);
  if (is_new) {
    KDB_ASSIGN_OR_RETURN(known->second, Try(&Storages::RemoveAll, storage_id, directory));
  }
  return known->second;
}

Result<bool> FileRemover::Try(Removal removal, const std::string& storage_id,
                              const std::string& path) {
  constexpr std::chrono::seconds kMostFailingTime(1);
  KDB_RETURN_IF_ERROR(stop_->Check());
  std::chrono::nanoseconds& failing = failing_time_[storage_id];
  if (failing >= kMostFailingTime) return false;
  const auto began = std::chrono::steady_clock::now();
  Status removed = (storages_->*removal)(storage_id, path, stop_);
  if (removed.ok()) return true;
  failing += std::chrono::steady_clock::now() - began;
  if (first_failure_.ok()) first_failure_ = std::move(removed);
  return false;
}

}  // namespace kalamdb::cold
