#include "ddl/replaced_time.h"

#include <algorithm>
#include <utility>

#include "base/snowflake.h"
#include "ddl/table_access.h"
#include "shard/shard_map.h"

namespace kalamdb::ddl {

Result<int64_t> NewestTime(const Deps& deps) {
  KDB_ASSIGN_OR_RETURN(const int64_t newest,
                       shard::NewestSeq(*deps.sources.store, shard::ShardMap(), nullptr));
  return std::max(SnowflakeMillis(newest), deps.clock->WallMillis());
}

Result<int64_t> TimeAfterCommit(const Deps& deps) {
  KDB_ASSIGN_OR_RETURN(const int64_t now, NewestTime(deps));
  return now + shard::kCommitMillis;
}

Status CorrectReplacedTime(const Deps& deps, TableId id, int64_t guessed_millis) {
  KDB_ASSIGN_OR_RETURN(const int64_t now, NewestTime(deps));
  if (now < guessed_millis) return {};
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, deps.sources.catalog->FindTableById(id));
  catalog::TableInfo wanted = *table;
  for (int64_t* const millis : {&wanted.replaced_millis, &wanted.policies_millis}) {
    if (*millis == guessed_millis) *millis = now + 1;
  }
  return ReplaceTable(deps, table, std::move(wanted));
}

}  // namespace kalamdb::ddl
