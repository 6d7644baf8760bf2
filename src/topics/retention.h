// Deleting messages: those that are too old or too many, and all of a topic that is cleared or
// dropped.
#pragma once

#include "base/clock.h"
#include "catalog/catalog.h"
#include "jobs/jobs.h"
#include "shard/executor.h"

namespace kalamdb::topics {

// It has to hear of new messages within `check_millis`, and of changed limits at once
// (RecurringWork::DueBy). All pointers outlive it.
jobs::RecurringType RetentionType(storage::HotStore* store, catalog::Catalog* catalog,
                                  shard::CommandExecutor* executor, const Clock* clock,
                                  int64_t check_millis);

// Adds to `change` what deletes the topic's messages and the offsets of its groups. The job gives
// their disk space back. `dropped`: the topic goes too; otherwise its offsets go on. With the
// catalog's lock held.
Result<jobs::JobRequest> PrepareCleanup(const storage::HotStore& store,
                                        const catalog::TopicInfo& topic, bool dropped,
                                        catalog::MetaChange* change);
jobs::JobType TopicCleanupType(storage::HotStore* store);

}  // namespace kalamdb::topics
