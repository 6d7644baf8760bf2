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

// Adds to `change` what deletes the topic's messages, and with `dropped` all that is stored of it. The
// job gives the disk space back. With the catalog's lock held.
Result<jobs::JobRequest> PrepareCleanup(const storage::HotStore& store,
                                        const catalog::TopicInfo& topic, bool dropped,
                                        catalog::MetaChange* change);
jobs::JobType TopicCleanupType(storage::HotStore* store);

}  // namespace kalamdb::topics
