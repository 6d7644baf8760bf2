// See visibility.h.
#include "scan/visibility.h"

#include <optional>

#include "base/snowflake.h"
#include "storage/keys.h"

namespace kalamdb::query {

void AppendVisiblePrefix(const catalog::TableInfo& table, const RunContext& context,
                         std::string* key) {
  storage::AppendOwnerPrefix(table.id, table.owned() ? context.user : std::string_view(), key);
}

void AppendVisibleEntries(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                          const RunContext& context, std::string* key) {
  *key += storage::IndexPrefix(table.id, index.number,
                               table.owned() ? context.user : std::string_view());
}

Result<bool> HasVisibleColdRows(const Sources& sources, const catalog::TableInfo& table,
                                const RunContext& context) {
  std::string prefix;
  AppendVisiblePrefix(table, context, &prefix);
  return sources.store->HasColdRows(context.view.snapshot(), prefix);
}

Visibility::Visibility(const catalog::TableInfo& table, const RunContext& context,
                       bool include_deleted)
    // Deleted rows are visible to their owner, and to administrators in tables without owners.
    : include_deleted_(include_deleted && (table.owned() || IsAdmin(context.role))) {
  const std::optional<int64_t> ttl_millis = table.options.ttl_millis();
  if (table.kind != TableKind::kStream || !ttl_millis) return;
  const int64_t now_millis = context.now_micros / 1000;
  oldest_seq_ = SnowflakeFloor(now_millis - *ttl_millis + 1);
  newest_ = SnowflakeFloor(now_millis + *ttl_millis);
}

}  // namespace kalamdb::query
