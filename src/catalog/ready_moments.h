// IndexInfo::ready_moment of the indexes that became ready since the process began. No record holds
// it, because snapshots do not outlive the process.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

#include "catalog/table.h"

namespace kalamdb::catalog {

// Thread-safe.
class ReadyMoments {
 public:
  void Note(TableId table, uint32_t index, uint64_t moment) {
    const std::lock_guard lock(mutex_);
    moments_[{table, index}] = moment;
  }
  void Forget(TableId dropped) {
    const std::lock_guard lock(mutex_);
    moments_.erase(moments_.lower_bound({dropped, 0}), moments_.upper_bound({dropped, UINT32_MAX}));
  }
  void Forget(TableId table, uint32_t dropped) {
    const std::lock_guard lock(mutex_);
    moments_.erase({table, dropped});
  }
  void CopyInto(TableInfo* table) const {
    const std::lock_guard lock(mutex_);
    for (IndexInfo& index : table->indexes) {
      const auto at = moments_.find({table->id, index.number});
      if (at != moments_.end()) index.ready_moment = at->second;
    }
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::pair<TableId, uint32_t>, uint64_t> moments_;
};

}  // namespace kalamdb::catalog
