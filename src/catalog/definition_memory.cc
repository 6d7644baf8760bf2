#include "catalog/definition_memory.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kalamdb::catalog {

void DefinitionCharge::Start(std::shared_ptr<DefinitionMemory> memory, const std::string& account,
                             size_t bytes) {
  Release();
  const std::lock_guard lock(memory->mutex_);
  account_ = memory->bytes_.try_emplace(account).first;
  account_->second += bytes_ = bytes;
  memory_ = std::move(memory);
}

void DefinitionCharge::Release() {
  const std::shared_ptr<DefinitionMemory> memory = std::move(memory_);
  if (memory == nullptr) return;
  const std::lock_guard lock(memory->mutex_);
  account_->second -= bytes_;
  if (account_->second == 0) memory->bytes_.erase(account_);
}

void DefinitionCharge::RaiseTo(size_t bytes) {
  if (memory_ == nullptr) return;
  const std::lock_guard lock(memory_->mutex_);
  if (bytes > bytes_) account_->second += bytes - std::exchange(bytes_, bytes);
}

bool DefinitionCharge::FitsShare() const {
  // A transaction that changes a table holds so many versions of it. They are free, so that a table
  // of the largest size can be changed. One that is larger still can be used.
  constexpr size_t kFreeCopies = 4;
  const std::lock_guard lock(memory_->mutex_);
  const size_t free =
      std::max(bytes_, kFreeCopies * std::min(bytes_, memory_->share_.bytes_of_table));
  return account_->second <= free || account_->second - free <= memory_->share_.bytes;
}

Status DefinitionCharge::CheckShare() const {
  if (memory_ == nullptr || FitsShare()) return {};
  const DefinitionShare& share = memory_->share_;
  const std::string& account = account_->first;
  if (share.is_exempt(account)) return {};
  share.drop_cached(account);
  if (FitsShare()) return {};
  return LimitExceeded(fmt::format(
      "the tables of this table's owner that are in use take more than {} KiB for "
      "their definitions: end subscriptions or transactions on them, or use fewer in one statement",
      share.bytes >> 10));
}

Status DefinitionCharge::CheckSize() const {
  if (memory_ == nullptr) return {};
  const DefinitionShare& share = memory_->share_;
  if (bytes_ <= share.bytes_of_table || share.is_exempt(account_->first)) return {};
  return LimitExceeded(
      fmt::format("the definition of the table, with its rules and the earlier versions of its "
                  "columns, would take more than {} KiB of memory",
                  share.bytes_of_table >> 10));
}

}  // namespace kalamdb::catalog
