// Gives each shard its next _seq, and stores the last one with every record that uses it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/snowflake.h"
#include "catalog/table.h"
#include "shard/shard_map.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

// Belongs to the commit thread.
class ShardVersions {
 public:
  struct Shard {
    SnowflakeGenerator seq;
    std::string counter_key;
    // In this batch. It stays set when a command is rolled back: the counter is then stored without
    // a row of the shard, which is harmless.
    bool written = false;
  };

  // Recovers every shard's last _seq. `clock` outlives the result.
  static Result<ShardVersions> Open(const storage::HotStore& store, const Clock* clock,
                                    int worker_id);

  [[nodiscard]] Shard* Of(const catalog::TableInfo& table, std::string_view owner) {
    return &shards_[static_cast<size_t>(ShardOf(table, owner))];
  }
  // The newest version of all shards; 0: no row was ever written.
  [[nodiscard]] int64_t last() const;
  // Likewise, of the shard of SHARED tables.
  [[nodiscard]] int64_t last_shared() const { return shards_.back().seq.last(); }

  // Adds the counters of the written shards.
  void AddTo(storage::WriteBatch* batch) const;
  // Call it between two batches.
  void Clear();

 private:
  std::vector<Shard> shards_;
};

}  // namespace kalamdb::shard
