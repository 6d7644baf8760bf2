#include "shard/record_log.h"

#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"

namespace kalamdb::shard {

Result<uint64_t> ReadLogPosition(const storage::HotStore& store) {
  KDB_ASSIGN_OR_RETURN(
      const int64_t position,
      catalog::ReadCounter(store, catalog::CounterKey(catalog::kLogPositionCounter)));
  return static_cast<uint64_t>(position);
}

}  // namespace kalamdb::shard
