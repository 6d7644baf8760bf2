// Disk space of what jobs removed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/ids.h"
#include "base/status.h"
#include "jobs/job.h"
#include "storage/hot_store.h"

namespace kalamdb::jobs {

// HotStore::Reclaim for a job: it ends with the job, and the other nodes of a cluster repeat it.
Result<storage::Reclaimed> Reclaim(storage::HotStore* store, storage::ReclaimRequest request,
                                   const JobContext& context);

// Of tables that go on. `removed`: bytes of keys and rows, by table. Rewrites the files of tables
// of which much went, and leaves the others to the store.
Status GiveBack(storage::HotStore* store, const std::map<TableId, uint64_t>& removed,
                const JobContext& context);

// Of what nobody may find again, as soon as no reader's snapshot needs it. `context->progress`
// begins with the write after which it was gone, the newest one when it is empty. Nothing: there
// are still readers, and the job returns AwaitReaders().
Result<std::optional<uint64_t>> GiveBackUnread(storage::HotStore* store,
                                               storage::ReclaimRequest request,
                                               JobContext* context);
JobOutcome AwaitReaders();

}  // namespace kalamdb::jobs
