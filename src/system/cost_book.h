// The cost of SQL requests since the server started, by account and by table, and the recent slow
// ones: system.costs and system.slow_statements. In memory, bounded, gone with the process.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace kalamdb::system {

struct Cost {
  uint64_t requests = 0, failed = 0;
  int64_t micros = 0, longest_micros = 0;  // without waiting for a worker
  void Add(const Cost& other);
};

struct SlowStatement {
  int64_t ended_millis = 0;  // Unix
  double took_millis = 0;
  std::string user, ns;
  std::string sql;   // without secrets; its beginning, if it is long
  std::string plan;  // as EXPLAIN has it; empty: there is none
};

// Thread-safe.
class CostBook {
 public:
  // Records the cost of a request for its account and for each of its tables.
  void Charge(std::string_view account, const Cost& cost,
              std::span<const std::pair<TableId, Cost>> tables);
  // Returns the number of the statement, for EndPlan.
  uint64_t Add(SlowStatement statement);
  // Only one plan is made at a time. Returns false while another is being made.
  bool BeginPlan() { return !planning_.exchange(true); }
  void EndPlan(uint64_t number, std::string plan);

  // These return copies, so that a slow reader blocks nobody. The costs of accounts that are no
  // longer listed are summed up under an empty name.
  [[nodiscard]] std::vector<std::pair<std::string, Cost>> Accounts() const;
  [[nodiscard]] std::vector<std::pair<TableId, Cost>> Tables() const;
  [[nodiscard]] std::vector<SlowStatement> SlowStatements() const;  // the newest first

 private:
  struct TextHash {
    using is_transparent = void;
    size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  template <typename Map, typename Key>
  static void AddTo(Map* costs, const Key& key, const Cost& cost);

  mutable std::mutex mutex_;
  std::unordered_map<std::string, Cost, TextHash, std::equal_to<>> accounts_;
  std::unordered_map<TableId, Cost> tables_;
  std::deque<SlowStatement> slow_;  // the newest first
  uint64_t slow_count_ = 0;         // of all since the start: the number of the newest
  std::atomic<bool> planning_{false};
};

}  // namespace kalamdb::system
