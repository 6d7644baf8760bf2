#include "shard/retention_rules.h"

#include <algorithm>

#include "base/snowflake.h"

namespace kalamdb::shard {
namespace {

constexpr int64_t kHourMillis = 3'600'000;
// A live query that fell behind reads deletes from storage once its client takes data again. The
// server closes a connection that takes no data before this time is over.
constexpr int64_t kLeastRetentionMillis = 60'000;

// Due times are rounded up to a part of the retention, an hour at most: each wakes an idle server.
int64_t RoundedUp(int64_t due_millis, int64_t retention_millis) {
  const int64_t step = std::min(retention_millis / 20, kHourMillis);
  return (due_millis + step - 1) / step * step;
}

}  // namespace

int64_t PurgeDue(const RetentionRules& rules, const catalog::TableInfo& table, int64_t seq) {
  const int64_t hours =
      table.options.deleted_retention_hours.value_or(rules.default_retention_hours);
  const int64_t retention = std::max(hours * kHourMillis, kLeastRetentionMillis);
  return RoundedUp(SnowflakeMillis(seq) + retention, retention);
}

int64_t FlushDue(const RetentionRules& rules, const catalog::TableInfo& table, int64_t now_millis) {
  int64_t due = kNeverDue;
  if (table.options.flush_rows != 0) due = now_millis + rules.flush_check_millis;
  if (const int64_t seconds = table.options.flush_interval_seconds; seconds != 0) {
    due = std::min(due, now_millis + seconds * 1000);
  }
  return due;
}

int64_t EvictionDue(const RetentionRules& rules, const catalog::TableInfo& table,
                    int64_t now_millis) {
  const catalog::TableOptions& o = table.options;
  if (rules.eviction_interval_millis == 0) return kNeverDue;
  if (o.max_stream_size_bytes != 0) return now_millis + rules.eviction_interval_millis;
  const std::optional<int64_t> ttl_millis = o.ttl_millis();
  return ttl_millis ? now_millis + *ttl_millis + rules.eviction_interval_millis : kNeverDue;
}

int64_t ExpiredBelow(const catalog::TableInfo& stream, int64_t now_millis) {
  const std::optional<int64_t> ttl_millis = stream.options.ttl_millis();
  return ttl_millis ? SnowflakeFloor(now_millis - *ttl_millis) : 0;
}

}  // namespace kalamdb::shard
