// From which positions a subscription may resume. Its client keeps the rows that it has, so nothing
// but changes of rows may have altered what it sees since then.
#pragma once

#include <cstdint>

#include "live/hub.h"
#include "live/row_subscription.h"

namespace kalamdb::live {

// Whether the client has to reload instead of resuming behind this _seq.
bool IsTooOld(int64_t position, const RowSubscription& s, const HubDeps& deps,
              const storage::Snapshot& snapshot);

// A resume from before this millisecond is too old.
int64_t ResumableSince(const RowSubscription& s, const HubDeps& deps);

// Whether a table that the query's policies read has changed since `seq`. An error counts as a
// change.
bool LookUpsMayDiffer(const SubscriptionQuery& query, int64_t seq,
                      const storage::Snapshot& snapshot);

// The _seq from which a client may resume after its snapshot. That is the snapshot's boundary, but if
// the shard has had no write since ResumableSince, such a resume would be refused as too old. The
// result then rises to that time, provided that it had passed when the snapshot was taken: DDL sets
// it ahead of its commit, and a later change must not get a lower _seq than the result.
int64_t PositionAtBoundary(const RowSubscription& s, const HubDeps& deps);

}  // namespace kalamdb::live
