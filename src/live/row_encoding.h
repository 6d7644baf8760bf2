// Rows as live messages show them: maps of column name and cell (docs/websocket.md, "Changes").
#pragma once

#include <string>
#include <string_view>

#include "live/subscription_query.h"
#include "live_protocol/wire_writer.h"
#include "scan/scan.h"

namespace kalamdb::live {

// Every map holds the primary key, projected or not: clients find their row by it.

// {"id":1,...,"_seq":"123"}: the projection and _seq; for * also _deleted. `seq` and `deleted` are
// given apart, since a delete shows the last live values under the tombstone's _seq.
void AppendRow(std::string* out, Serialization serialization, const SubscriptionQuery& query,
               const query::StoredRow& row, int64_t seq, bool deleted);
// The new row of an update: _seq, the key, and each projected column that is not null.
void AppendUpdatedRow(std::string* out, Serialization serialization, const SubscriptionQuery& query,
                      const query::StoredRow& row);
// What the update replaced: the old _seq, the key, and each projected column whose value differs.
void AppendReplacedValues(std::string* out, Serialization serialization,
                          const SubscriptionQuery& query, const query::StoredRow& old_row,
                          const query::StoredRow& new_row);
// Key and _seq alone: a delete of a resume.
void AppendKeyAndSeq(std::string* out, Serialization serialization, const SubscriptionQuery& query,
                     const query::StoredRow& row, int64_t seq);

}  // namespace kalamdb::live
