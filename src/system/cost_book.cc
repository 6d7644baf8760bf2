#include "system/cost_book.h"

#include <algorithm>

namespace kalamdb::system {
namespace {

// At this limit, the cheaper half of the entries is merged into one.
constexpr size_t kMostListed = 1000;
constexpr size_t kMostSlow = 100;

}  // namespace

void Cost::Add(const Cost& other) {
  requests += other.requests;
  failed += other.failed;
  micros += other.micros;
  longest_micros = std::max(longest_micros, other.longest_micros);
}

template <typename Map, typename Key>
void CostBook::AddTo(Map* costs, const Key& key, const Cost& cost) {
  const auto known = costs->find(key);
  if (known != costs->end()) return known->second.Add(cost);
  if (costs->size() >= kMostListed) {
    std::vector<int64_t> micros;
    for (const auto& [name, its] : *costs) micros.push_back(its.micros);
    const auto middle = micros.begin() + static_cast<ptrdiff_t>(micros.size() / 2);
    std::nth_element(micros.begin(), middle, micros.end());
    Cost others;
    std::erase_if(*costs, [&](const auto& entry) {
      const bool cheap = entry.second.micros <= *middle;
      if (cheap) others.Add(entry.second);
      return cheap;
    });
    (*costs)[typename Map::key_type()].Add(others);
  }
  (*costs)[typename Map::key_type(key)].Add(cost);
}

void CostBook::Charge(std::string_view account, const Cost& cost,
                      std::span<const std::pair<TableId, Cost>> tables) {
  const std::lock_guard lock(mutex_);
  AddTo(&accounts_, account, cost);
  for (const auto& [table, its] : tables) AddTo(&tables_, table, its);
}

uint64_t CostBook::Add(SlowStatement statement) {
  const std::lock_guard lock(mutex_);
  if (slow_.size() == kMostSlow) slow_.pop_back();
  slow_.push_front(std::move(statement));
  return ++slow_count_;
}

void CostBook::EndPlan(uint64_t number, std::string plan) {
  const std::lock_guard lock(mutex_);
  if (const uint64_t place = slow_count_ - number; place < slow_.size()) {
    slow_[place].plan = std::move(plan);
  }
  planning_ = false;
}

std::vector<std::pair<std::string, Cost>> CostBook::Accounts() const {
  const std::lock_guard lock(mutex_);
  return {accounts_.begin(), accounts_.end()};
}

std::vector<std::pair<TableId, Cost>> CostBook::Tables() const {
  const std::lock_guard lock(mutex_);
  return {tables_.begin(), tables_.end()};
}

std::vector<SlowStatement> CostBook::SlowStatements() const {
  const std::lock_guard lock(mutex_);
  return {slow_.begin(), slow_.end()};
}

}  // namespace kalamdb::system
