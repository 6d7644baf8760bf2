#include "live/query_memory.h"

#include <mutex>

namespace kalamdb::live {
namespace {

constexpr size_t kFreeFilterBytes = 8 << 10;
constexpr size_t kFreeTableBytes = 32 << 10;

using ClaimPtr = std::shared_ptr<const MemoryClaim>;

// Lets the queries of one table find each other's claim, and does not keep it alive.
struct SharedClaim final : catalog::TableExtension {
  mutable std::mutex mutex;
  mutable std::weak_ptr<const MemoryClaim> claim;
};

// Null: the budget is used up.
ClaimPtr TakeClaim(MemoryBudget* budget, size_t bytes) {
  MemoryClaim claim(budget, kFreeFilterBytes);
  return claim.Hold(bytes) ? std::make_shared<const MemoryClaim>(std::move(claim)) : nullptr;
}

}  // namespace

Status QueryMemory::HoldFilter(MemoryBudget* budget, size_t bytes) {
  if (bytes <= kFreeFilterBytes) return {};
  ClaimPtr claim = TakeClaim(budget, bytes);
  if (claim == nullptr) {
    return LimitExceeded(
        "The filters of all live queries take too much memory (memory.budget); use a shorter one");
  }
  claims_.push_back(std::move(claim));
  return {};
}

Status QueryMemory::HoldTable(MemoryBudget* budget, const catalog::TableInfo& table) {
  const size_t bytes = table.memory_bytes() + table.compiled_rule_bytes();
  if (bytes <= kFreeTableBytes) return {};
  catalog::TableExtensionPtr none;
  table.live_claim.compare_exchange_strong(none, std::make_shared<const SharedClaim>());
  const auto shared = std::static_pointer_cast<const SharedClaim>(table.live_claim.load());
  const std::lock_guard lock(shared->mutex);
  ClaimPtr claim = shared->claim.lock();
  if (claim == nullptr) shared->claim = claim = TakeClaim(budget, bytes);
  if (claim == nullptr) {
    return LimitExceeded(
        "The definitions of the tables that live queries read take too much memory "
        "(memory.budget)");
  }
  claims_.push_back(std::move(claim));
  return {};
}

}  // namespace kalamdb::live
