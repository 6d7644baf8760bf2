// Frees the disk space of the data that jobs removed.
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

// The same for a job that does not wait for readers: it leaves such a request to LateReclaims.
Status ReclaimNowOrLater(storage::HotStore* store, const storage::ReclaimRequest& request,
                         const JobContext& context);

// For tables that still exist. `removed` has the bytes of removed keys and rows, by table. Rewrites
// the files of tables that lost a large part, and leaves the others to normal compaction.
Status ReclaimTableSpace(storage::HotStore* store, const std::map<TableId, uint64_t>& removed,
                         const JobContext& context);

// Frees data that must not be found again, as soon as no snapshot needs it. `context->progress` is
// a ReclaimProgress; if it names no write, the newest one is used. Returns nothing while there are
// still readers; the job then returns AwaitReaders().
Result<std::optional<uint64_t>> ReclaimWhenUnread(storage::HotStore* store,
                                                  storage::ReclaimRequest request,
                                                  JobContext* context);
JobOutcome AwaitReaders();

}  // namespace kalamdb::jobs
