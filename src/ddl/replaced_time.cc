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

Result<catalog::TablePtr> CorrectReplacedTime(const Deps& deps, TableId id,
                                              int64_t guessed_millis) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, deps.sources.catalog->FindTableById(id));
  KDB_ASSIGN_OR_RETURN(const int64_t now, NewestTime(deps));
  if (now < guessed_millis) return table;
  catalog::TableInfo wanted = *table;
  bool was_guessed = false;
  const auto correct = [&](int64_t& millis) {
    if (millis != guessed_millis) return;
    millis = now + 1;
    was_guessed = true;
  };
  correct(wanted.replaced_millis);
  correct(wanted.policies_millis);
  std::ranges::for_each(wanted.version_millis, correct);
  if (!was_guessed) return table;
  KDB_RETURN_IF_ERROR(ReplaceTable(deps, table, std::move(wanted)));
  return deps.sources.catalog->FindTableById(id);
}

}  // namespace kalamdb::ddl
