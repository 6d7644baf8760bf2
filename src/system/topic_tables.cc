// system.topics and system.topic_offsets, as clients know them, and for operators
// system.topic_partitions and system.consumer_groups.
#include <map>

#include "base/json_text.h"
#include "shard/topic_log.h"
#include "system/table_families.h"
#include "topics/broker.h"

namespace kalamdb::system {

namespace {

Status ForEachTopic(const ScanContext& context,
                    const catalog::Catalog::Visitor<catalog::TopicInfo>& visit) {
  return context.catalog == nullptr ? Status() : context.catalog->ForEachTopic(visit);
}

constexpr ColumnSpec kTopics[] = {{"topic_id", T, kKey},
                                  {"name", T},
                                  {"alias", T, kNullable},
                                  {"partitions", I},
                                  {"retention_seconds", B, kNullable},
                                  {"retention_max_bytes", B, kNullable},
                                  {"routes", J},
                                  {"created_at", Ts},
                                  {"updated_at", Ts},
                                  {"max_deliveries", I, kNullable},
                                  {"dead_letter_topic", T, kNullable}};

void AppendRoute(const catalog::TableOutline& table, const catalog::RouteInfo& route,
                 std::string* json) {
  *json += json->empty() ? R"({"table_id":)" : R"(,{"table_id":)";
  AppendJsonString(json, table.qualified());
  *json +=
      fmt::format(R"(,"op":"{}","payload_mode":"{}","filter_expr":)",
                  catalog::OperationName(route.operation), catalog::PayloadName(route.payload));
  route.filter.text.empty() ? void(*json += "null") : AppendJsonString(json, route.filter.text);
  *json += R"(,"partition_key_expr":null})";
}

// The routes of each topic, as the elements of a JSON array. It reads all tables.
using Routes = std::map<TableId, std::string>;
Result<Routes> ReadRoutes(const catalog::Catalog& catalog) {
  Routes routes;
  KDB_RETURN_IF_ERROR(catalog.ForEachOutline("", [&](const catalog::TableOutline& table) {
    for (const catalog::RouteInfo& r : table.routes) AppendRoute(table, r, &routes[r.topic_id]);
    return true;
  }));
  return routes;
}

Status FillTopics(const ScanContext& context, RowWriter& rows) {
  std::optional<Routes> routes;  // read for the first topic
  return ForEachTopic(context, [&](const catalog::TopicInfo& topic) -> Result<bool> {
    if (!routes) {
      KDB_ASSIGN_OR_RETURN(routes, ReadRoutes(*context.catalog));
    }
    rows.Text(topic.name).Text(topic.name).Null().Number(topic.partitions);
    for (const auto& limit : {topic.retention_seconds, topic.retention_max_bytes}) {
      limit ? rows.Number(*limit) : rows.Null();
    }
    const auto own = routes->find(topic.id);
    rows.Owned(own == routes->end() ? "[]" : "[" + own->second + "]")
        .Millis(topic.created_millis)
        .Millis(topic.updated_millis);
    topic.max_deliveries != 0 ? rows.Number(topic.max_deliveries) : rows.Null();
    return rows.TextOrNull(topic.dead_letter_topic).Emit();
  });
}

constexpr ColumnSpec kTopicOffsets[] = {{"topic_id", T, kKey},
                                        {"group_id", T, kKey},
                                        {"partition_id", I, kKey},
                                        {"last_acked_offset", B},
                                        {"updated_at", Ts}};

Status FillTopicOffsets(const ScanContext& context, RowWriter& rows) {
  const shard::TopicLog log(context.sources.store);
  return ForEachTopic(context, [&](const catalog::TopicInfo& topic) -> Result<bool> {
    bool more = true;
    KDB_RETURN_IF_ERROR(log.ForEachOffset(topic.id, [&](const shard::GroupOffset& offset) {
      if (!offset.IsListed(topic)) return true;
      rows.Text(topic.name).Text(offset.group).Number(offset.partition).Number(offset.next - 1);
      return more = rows.Millis(offset.updated_millis).Emit();
    }));
    return more;
  });
}

constexpr ColumnSpec kTopicPartitions[] = {
    {"topic_id", T, kKey}, {"partition_id", I, kKey},
    {"first_offset", B},   {"next_offset", B},
    {"bytes", B},          {"last_message_at", Ts, kNullable}};

Status FillTopicPartitions(const ScanContext& context, RowWriter& rows) {
  const shard::TopicLog log(context.sources.store);
  return ForEachTopic(context, [&](const catalog::TopicInfo& topic) -> Result<bool> {
    for (uint32_t partition = 0; partition < topic.partitions; ++partition) {
      KDB_ASSIGN_OR_RETURN(const shard::Extent e, log.ExtentOf({topic.id, partition}));
      rows.Text(topic.name).Number(partition).Number(e.begin.offset).Number(e.end.offset);
      rows.Number(e.end.position - e.begin.position).MillisOrNull(e.last_millis);
      if (!rows.Emit()) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kConsumerGroups[] = {{"topic_id", T, kKey},
                                          {"group_id", T, kKey},
                                          {"partition_id", I, kKey},
                                          {"next_offset", B},
                                          {"lag", B},
                                          {"in_flight", B},
                                          {"acked_at", Ts, kNullable}};

// Gives what the store knows of the groups, and above it what the broker knows. False: the reader
// wants no more rows. Only the broker's part has a bound, so the store's is not collected.
Result<bool> EmitGroups(const ScanContext& context, const catalog::TopicInfo& topic,
                        RowWriter& rows) {
  const shard::TopicLog log(context.sources.store);
  std::map<uint32_t, shard::Extent> extents;
  const auto emit = [&](const topics::GroupProgress& group, int64_t acked_millis) -> Result<bool> {
    const auto [at, is_new] = extents.try_emplace(group.partition);
    if (is_new) {
      KDB_ASSIGN_OR_RETURN(at->second, log.ExtentOf({topic.id, group.partition}));
    }
    const int64_t next = std::max(group.floor, at->second.begin.offset);
    rows.Text(topic.name).Text(group.group).Number(group.partition).Number(next);
    rows.Number(std::max<int64_t>(0, at->second.end.offset - next)).Number(group.pending);
    return rows.MillisOrNull(acked_millis).Emit();
  };
  std::vector<topics::GroupProgress> known;
  if (context.sources.topics != nullptr) known = context.sources.topics->GroupsOf(topic.name);
  const auto key = [](const auto& g) {
    return std::pair<std::string_view, uint32_t>(g.group, g.partition);
  };
  std::vector<bool> is_stored(known.size());
  Result<bool> more = true;
  KDB_RETURN_IF_ERROR(log.ForEachOffset(topic.id, [&](const shard::GroupOffset& offset) {
    const auto at = std::ranges::lower_bound(known, key(offset), {}, key);
    if (at != known.end() && key(*at) == key(offset)) {
      is_stored[static_cast<size_t>(at - known.begin())] = true;
      more = emit(*at, offset.updated_millis);
    } else {
      more = emit({offset.group, offset.partition, offset.next}, offset.updated_millis);
    }
    return more.ok() && *more;
  }));
  for (size_t i = 0; more.ok() && *more && i < known.size(); ++i) {
    if (!is_stored[i]) more = emit(known[i], 0);
  }
  return more;
}

Status FillConsumerGroups(const ScanContext& context, RowWriter& rows) {
  return ForEachTopic(
      context, [&](const catalog::TopicInfo& topic) { return EmitGroups(context, topic, rows); });
}

constexpr TableSpec kTopicTables[] = {
    {"system", "topics", true, kTopics, FillTopics},
    {"system", "topic_offsets", true, kTopicOffsets, FillTopicOffsets},
    {"system", "topic_partitions", false, kTopicPartitions, FillTopicPartitions},
    {"system", "consumer_groups", false, kConsumerGroups, FillConsumerGroups}};

}  // namespace

std::span<const TableSpec> TopicTables() { return kTopicTables; }

}  // namespace kalamdb::system
