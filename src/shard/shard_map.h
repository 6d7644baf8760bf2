// Which shard orders the changes of which rows, and how far the shards have come.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "catalog/table.h"
#include "storage/format_file.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

// Shards are domains of ordering: "meta", "user-00".."user-07" by hash of the owner, "shared-00".
// Their number and the hash are those of every data directory (storage/format_file.h).
inline constexpr int kShards = storage::kUserShards + 2;
// Index of the shard of one owner's part of a table.
int ShardOf(const catalog::TableInfo& table, std::string_view owner);
std::string ShardName(int shard);
// Where its last _seq is stored.
std::string ShardCounterKey(int shard);

// The highest _seq that `snapshot` contains for the shard of (table, owner): every row of the
// snapshot in that shard is at or below it, every later change above it. 0 when nothing was ever
// written.
Result<int64_t> SnapshotBoundary(const storage::HotStore& store, const storage::Snapshot& snapshot,
                                 const catalog::TableInfo& table, std::string_view owner);

// The highest _seq of any shard: its time is behind the wall clock, or ahead of it when that was
// set back. 0: nothing was ever written. A null `snapshot` reads the newest state.
Result<int64_t> NewestSeq(const storage::HotStore& store, const storage::Snapshot* snapshot);

// How long a commit should take at most. DDL that ends resumes dates itself so far ahead, and live
// queries allow for that.
inline constexpr int64_t kCommitMillis = 1000;

// The highest _seq of a tombstone that was removed from `scope` (storage::OwnerPrefix) for good, or
// of a change that may have hidden a row from somebody: a client that knows the rows as of an
// earlier _seq may miss deletes. In a STREAM table: of an event that was evicted before it expired.
// 0: there was none.
Result<int64_t> Horizon(const storage::HotStore& store, const storage::Snapshot* snapshot,
                        std::string_view scope);

}  // namespace kalamdb::shard
