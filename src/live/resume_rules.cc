#include "live/resume_rules.h"

#include <algorithm>

#include "base/snowflake.h"
#include "live/live_session.h"
#include "live/sight.h"
#include "shard/shard_map.h"

namespace kalamdb::live {

namespace {

// Whether `position` is one of PositionAtBoundary, and the clock has been set back since. The next
// rows would then get a lower _seq, and the client would never get them.
bool IsAheadOfNextRows(int64_t position, const RowSubscription& s, const HubDeps& deps) {
  return position > s.boundary && position == SnowflakeFloor(ResumableSince(s, deps)) &&
         SnowflakeMillis(position) > deps.clock->WallMillis() + shard::kCommitMillis;
}

}  // namespace

bool IsTooOld(int64_t position, const RowSubscription& s, const HubDeps& deps,
              const storage::Snapshot& snapshot) {
  return SnowflakeMillis(position) < ResumableSince(s, deps) ||
         IsAheadOfNextRows(position, s, deps) || LookUpsMayDiffer(*s.query, position, snapshot);
}

int64_t ResumableSince(const RowSubscription& s, const HubDeps& deps) {
  const catalog::TableInfo& table = *s.query->table;
  int64_t since =
      std::max({table.rows_since_millis(), s.query->views.defined_millis, deps.restored_millis});
  if (const uint32_t version = s.query->meaning_version; version != 0) {
    since = std::max(since, table.version_millis[version - 1]);
  }
  // With another role the client saw other rows and values, until the change was committed.
  const Result<int64_t> found = deps.authenticator->RoleSinceMillis(s.session->user());
  const int64_t role_since = found.ok() ? *found : deps.clock->WallMillis();
  if (role_since != 0) since = std::max(since, role_since + shard::kCommitMillis);
  // Other policies, or another access level, also showed it other rows.
  return IsAdmin(s.session->role()) ? since : std::max(since, table.policies_millis);
}

bool LookUpsMayDiffer(const SubscriptionQuery& query, int64_t seq,
                      const storage::Snapshot& snapshot) {
  if (query.guard == nullptr) return false;
  const Result<bool> changed = SightChangedSince(*query.guard, seq, snapshot);
  return !changed.ok() || *changed;
}

int64_t PositionAtBoundary(const RowSubscription& s, const HubDeps& deps) {
  const int64_t since = ResumableSince(s, deps);
  const int64_t begun = int64_t{s.pages.begun_seconds} * 1000;
  const bool passed = since == s.query->table->created_millis
                          ? since <= begun + 1000
                          : since + shard::kCommitMillis <= begun;
  return passed ? std::max(s.boundary, SnowflakeFloor(since)) : s.boundary;
}

}  // namespace kalamdb::live
