// Whether a subscriber gets a row: the table's policies and its own filter, within bounds on work.
#pragma once

#include "live/subscription_query.h"

namespace kalamdb::live {

// What a filter may cost for one row (base/work_meter.h). Filters run where rows are handed to all
// subscribers, so each is bounded for itself; reading a text of a MiB once or twice is within it.
inline constexpr uint64_t kFilterUnits = 2 << 20;
// What it may cost on an I/O thread, where changes are handed to everybody: some 50 microseconds.
// Subscriptions that need more read their changes from storage, on a worker.
inline constexpr uint64_t kInlineFilterUnits = 32 << 10;
// While that thread is late with its changes, all filters share kLateChangeUnits for each change.
// Many filters that are each within their bound would otherwise delay all subscribers without
// limit. A filter of a few comparisons, up to kFreeFilterUnits, is not counted.
inline constexpr uint64_t kLateChangeUnits = 2 * kInlineFilterUnits, kFreeFilterUnits = 512;

// Whether the policies let the subscriber see a row. Their look-ups read `snapshot`; null: a
// new one.
Result<bool> MaySee(const SubscriptionQuery& query, const query::StoredRow& row, WorkMeter* work,
                    storage::SnapshotPtr snapshot = nullptr);
// For query::ScanSpec::narrowing: what the filter and the policies say about the subscriber's rows.
Result<expr::ExprPtr> NarrowingOf(const SubscriptionQuery& query, query::Effort effort,
                                  WorkMeter* work, storage::SnapshotPtr snapshot);
// Whether a row that the subscriber may see passes its filter. kLimit when the filter takes
// more than kFilterUnits, which ends the subscription, or evaluation fails. `run`, which may be
// null, pays as well.
Result<bool> PassesOwnFilter(const SubscriptionQuery& query, const query::StoredRow& row,
                             Arena* arena, WorkMeter* run);
// Both, within kInlineFilterUnits; kNeedsWorker beyond. `shared`: what is left of kLateChangeUnits,
// which the filter draws on; null: the thread is not late.
Result<bool> PassesFilterInline(const SubscriptionQuery& query, const query::StoredRow& row,
                                uint64_t* shared, Arena* arena);

}  // namespace kalamdb::live
