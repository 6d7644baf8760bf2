#include "shard/shard_versions.h"

#include <algorithm>

#include "base/bytes.h"
#include "catalog/counter_record.h"

namespace kalamdb::shard {

Result<ShardVersions> ShardVersions::Open(const storage::HotStore& store, const Clock* clock,
                                          int worker_id) {
  ShardVersions versions;
  for (int i = 0; i < kShards; ++i) {
    std::string key = ShardCounterKey(i);
    KDB_ASSIGN_OR_RETURN(const int64_t last, catalog::ReadCounter(store, key));
    versions.shards_.push_back({SnowflakeGenerator(clock, worker_id, last), std::move(key)});
  }
  return versions;
}

int64_t ShardVersions::last() const {
  int64_t last = 0;
  for (const Shard& shard : shards_) last = std::max(last, shard.seq.last());
  return last;
}

void ShardVersions::AddTo(storage::WriteBatch* batch) const {
  for (const Shard& shard : shards_) {
    if (!shard.written) continue;
    char last[sizeof(int64_t)];
    StoreFixed<int64_t>(last, shard.seq.last());
    batch->Put(storage::Family::kMeta, shard.counter_key, {last, sizeof(last)});
  }
}

void ShardVersions::Clear() {
  for (Shard& shard : shards_) shard.written = false;
}

}  // namespace kalamdb::shard
