// Deleting messages: those that are too old or too many, and all of a topic that is cleared or
// dropped.
#pragma once

#include "base/clock.h"
#include "catalog/catalog.h"
#include "jobs/jobs.h"
#include "shard/executor.h"

namespace kalamdb::topics {

// The caller must make the work due (RecurringWork::DueBy) within `check_millis` of new messages,
// and at once when limits change. All pointers outlive it.
jobs::RecurringType RetentionType(storage::HotStore* store, catalog::Catalog* catalog,
                                  shard::CommandExecutor* executor, const Clock* clock,
                                  int64_t check_millis);

// Adds writes to `change` that delete the topic's messages, or with `dropped` everything stored for
// the topic. The returned job frees the disk space. The caller holds the catalog's lock.
Result<jobs::JobRequest> PrepareCleanup(const storage::HotStore& store,
                                        const catalog::TopicInfo& topic, bool dropped,
                                        catalog::MetaChange* change);
jobs::JobType TopicCleanupType(storage::HotStore* store);

}  // namespace kalamdb::topics
