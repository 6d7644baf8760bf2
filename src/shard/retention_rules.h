// How long deleted rows and old events are kept, and rows in the store.
#pragma once

#include <cstdint>

#include "catalog/table.h"

namespace kalamdb::shard {

struct RetentionRules {
  // How long tombstones stay in tables that set no retention time.
  int64_t default_retention_hours = 168;
  // The time between two checks for events that are too old or too many; 0 turns them off.
  int64_t eviction_interval_millis = 60'000;
  // The time from a change to the check whether there are enough changes to flush.
  int64_t flush_check_millis = 60'000;
};

inline constexpr int64_t kNeverDue = INT64_MAX;

// When the tombstone `seq` of a row of `table` may go, Unix ms.
int64_t PurgeDue(const RetentionRules& rules, const catalog::TableInfo& table, int64_t seq);

// When rows of `table` that change now may have to be flushed, by its policy. Unix ms.
int64_t FlushDue(const RetentionRules& rules, const catalog::TableInfo& table, int64_t now_millis);

// When an event that is written now to `table` may have to be evicted, or others for it. Unix ms.
int64_t EvictionDue(const RetentionRules& rules, const catalog::TableInfo& table,
                    int64_t now_millis);

// Events of `stream` whose insert_seq is below this have expired. It counts from the wall clock,
// which _seq may be ahead of.
int64_t ExpiredBelow(const catalog::TableInfo& stream, int64_t now_millis);

}  // namespace kalamdb::shard
