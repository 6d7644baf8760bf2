#include "ddl/replaced_time.h"

#include <algorithm>

#include "base/snowflake.h"
#include "shard/shard_map.h"

namespace kalamdb::ddl {

Result<int64_t> NewestTime(const Deps& deps) {
  KDB_ASSIGN_OR_RETURN(const int64_t newest, shard::NewestSeq(*deps.sources.store, nullptr));
  return std::max(SnowflakeMillis(newest), deps.clock->WallMillis());
}

Result<int64_t> TimeOfNewName(const Deps& deps) {
  KDB_ASSIGN_OR_RETURN(const int64_t newest, NewestTime(deps));
  return newest > deps.clock->WallMillis() ? newest + 1 : newest;
}

Result<int64_t> TimeAfterCommit(const Deps& deps) {
  KDB_ASSIGN_OR_RETURN(const int64_t now, NewestTime(deps));
  return now + shard::kCommitMillis;
}

catalog::TablePtr AsCommitted(const Deps& deps, const catalog::TablePtr& prepared) {
  const Result<catalog::TablePtr> committed = deps.sources.catalog->FindTableById(prepared->id);
  return committed.ok() ? *committed : prepared;
}

}  // namespace kalamdb::ddl
