#include "ddl/replaced_time.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/snowflake.h"
#include "ddl/table_access.h"
#include "shard/shard_map.h"

namespace kalamdb::ddl {
namespace {

void CorrectIfLate(const Deps& deps, int64_t guessed_millis,
                   const std::function<Status(int64_t later)>& correct) {
  const Result<int64_t> now = NewestTime(deps);
  if (now.ok() && *now < guessed_millis) return;
  const Status corrected = now.ok() ? correct(*now + 1) : now.status();
  if (!corrected.ok())
    deps.log->Warn("ddl", "a resume may miss this change: {}", corrected.message());
}

}  // namespace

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

catalog::TablePtr CorrectReplacedTime(const Deps& deps, catalog::TablePtr table,
                                      int64_t guessed_millis) {
  CorrectIfLate(deps, guessed_millis, [&](int64_t later) -> Status {
    // `table` may be a transaction's, which has other times than the committed one.
    KDB_ASSIGN_OR_RETURN(table, deps.sources.catalog->FindTableById(table->id));
    catalog::TableInfo wanted = *table;
    bool was_guessed = false;
    const auto correct = [&](int64_t& millis) {
      if (millis != guessed_millis) return;
      millis = later;
      was_guessed = true;
    };
    correct(wanted.replaced_millis);
    correct(wanted.policies_millis);
    std::ranges::for_each(wanted.version_millis, correct);
    if (!was_guessed) return {};
    KDB_RETURN_IF_ERROR(ReplaceTable(deps, table, std::move(wanted)));
    KDB_ASSIGN_OR_RETURN(table, deps.sources.catalog->FindTableById(table->id));
    return {};
  });
  return table;
}

void CorrectReplacedTime(const Deps& deps, catalog::ViewInfo view, int64_t guessed_millis) {
  CorrectIfLate(deps, guessed_millis, [&](int64_t later) -> Status {
    view.created_millis = later;
    KDB_ASSIGN_OR_RETURN(catalog::MetaChange change, deps.sources.catalog->PrepareView(view));
    return CommitChange(deps, std::move(change));
  });
}

}  // namespace kalamdb::ddl
