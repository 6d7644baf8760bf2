#include "admin/show_statements.h"

#include <fmt/format.h>

#include <deque>
#include <limits>

#include "admin/create_statement.h"
#include "admin/handmade_columns.h"
#include "backup/user_export.h"
#include "base/id_source.h"
#include "base/ip_address.h"
#include "base/json_text.h"
#include "binder/binder.h"
#include "binder/relations.h"
#include "cold/segment.h"
#include "ddl/table_access.h"
#include "http/percent.h"
#include "query/view.h"
#include "scan/row_rules.h"
#include "shard/table_stats.h"
#include "sql/names.h"
#include "storage/keys.h"
#include "types/masking.h"

namespace kalamdb::admin {

namespace {

using RowFilter = std::function<bool(std::span<const Datum>)>;

Datum TextOrNull(const std::string& text) {
  return text.empty() ? Datum::Null(TypeKind::kText) : Datum::Text(text);
}

std::vector<query::ResultColumn> ColumnsOf(const Schema& schema) {
  std::vector<query::ResultColumn> out;
  for (const Column& c : schema.columns()) out.push_back(query::DescribeColumn(c));
  return out;
}

Result<std::shared_ptr<const query::VirtualTable>> FindVirtual(const Deps& deps,
                                                               std::string_view ns,
                                                               std::string_view name) {
  if (auto table = deps.sources.virtual_tables->Find(ns, name)) return table;
  return InternalError(fmt::format("system table {}.{} is missing", ns, name));
}

// Visits the rows as the caller sees them, until `visit` fails or the statement must stop. Whether
// the caller may ask is for the statement to decide.
Status ForEachRow(const Deps& deps, const Scope& scope, const query::VirtualTable& table,
                  const StopToken& stop,
                  const std::function<Status(std::span<const Datum>)>& visit) {
  Status stopped;
  KDB_RETURN_IF_ERROR(
      table.Scan(deps.sources.catalog, scope.user, scope.role, [&](std::span<const Datum> cells) {
        stopped = stop.Check();
        if (stopped.ok()) stopped = visit(cells);
        return stopped.ok();
      }));
  return stopped;
}

// The rows of a table of `system` that `filter` lets through; null: all.
Status EmitSystemTable(const Deps& deps, const Scope& scope, std::string_view name,
                       const StopToken& stop, query::ResultSink& rows,
                       const RowFilter& filter = nullptr) {
  KDB_ASSIGN_OR_RETURN(const auto table, FindVirtual(deps, "system", name));
  KDB_RETURN_IF_ERROR(rows.Begin(ColumnsOf(*table->schema())));
  return ForEachRow(deps, scope, *table, stop, [&](std::span<const Datum> cells) {
    return !filter || filter(cells) ? rows.Row(cells) : Status();
  });
}

Result<uint64_t> CountSegments(const storage::HotStore& store, const std::string& scope,
                               const StopToken& stop) {
  uint64_t count = 0;
  KDB_RETURN_IF_ERROR(cold::ForEachSegment(
      store, nullptr, scope, [&](std::string_view, const cold::Segment&) -> Result<bool> {
        KDB_RETURN_IF_ERROR(stop.Check());
        ++count;
        return true;
      }));
  return count;
}

Result<size_t> OrdinalOf(const Deps& deps, std::string_view ns, std::string_view table,
                         std::string_view column) {
  KDB_ASSIGN_OR_RETURN(const auto found, FindVirtual(deps, ns, table));
  const std::optional<size_t> ordinal = found->schema()->Find(column);
  if (!ordinal) return InternalError(fmt::format("{}.{} has no column {}", ns, table, column));
  return *ordinal;
}

// What DESCRIBE shows of a table or a view.
struct Described {
  std::vector<Column> columns;
  uint32_t version = 1;
  catalog::TablePtr table = nullptr;  // null for views and system tables
};

Result<Described> DescribeRelation(const Deps& deps, const query::Relation& found) {
  if (!found.view)
    return Described{found.schema().columns(), found.schema().version(), found.table};
  KDB_ASSIGN_OR_RETURN(const query::SelectPlanPtr plan,
                       query::PlanView(*found.view, deps.sources, deps.analytics, {}));
  Described described;
  uint32_t id = 0;
  for (const query::ResultColumn& c : plan->ExpectedColumns()) {
    described.columns.push_back({.id = ++id, .name = c.name, .type = c.type});
  }
  return described;
}

std::string WebSocketUrl(const ServerSection& server) {
  // http://host -> ws://host, https://host -> wss://host
  if (!server.public_origin.empty()) return "ws" + server.public_origin.substr(4) + "/v1/ws";
  const std::string host =
      server.host == "0.0.0.0" || server.host == "::" ? "localhost" : server.host;
  return fmt::format("{}://{}/v1/ws", server.tls_cert.empty() ? "ws" : "wss",
                     HostAndPort(host, server.port));
}

}  // namespace

Status ShowNamespaces(const Deps& deps, const Scope& scope, const StopToken& stop,
                      query::ResultSink& rows) {
  return EmitSystemTable(deps, scope, "namespaces", stop, rows);
}

Status ShowTables(const Deps& deps, const Scope& scope, const sql::ShowTables& s,
                  const StopToken& stop, query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(const size_t ns, OrdinalOf(deps, "system", "schemas", "namespace_id"));
  KDB_ASSIGN_OR_RETURN(const size_t latest, OrdinalOf(deps, "system", "schemas", "is_latest"));
  return EmitSystemTable(deps, scope, "schemas", stop, rows, [&](std::span<const Datum> cells) {
    return !cells[latest].null && cells[latest].b && (!s.ns || cells[ns].text() == *s.ns);
  });
}

Status ShowStorages(const Deps& deps, const Scope& scope, const StopToken& stop,
                    query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(const size_t config, OrdinalOf(deps, "system", "storages", "config_json"));
  KDB_ASSIGN_OR_RETURN(const size_t directory,
                       OrdinalOf(deps, "system", "storages", "base_directory"));
  KDB_ASSIGN_OR_RETURN(const auto table, FindVirtual(deps, "system", "storages"));
  KDB_RETURN_IF_ERROR(rows.Begin(ColumnsOf(*table->schema())));
  return ForEachRow(deps, scope, *table, stop, [&](std::span<const Datum> cells) {
    std::vector<Datum> shown(cells.begin(), cells.end());
    // A configuration may hold secrets under any name, and a directory is a path on the server.
    for (const size_t hidden : {config, directory}) {
      if (!IsAdmin(scope.role)) shown[hidden] = MaskOf(shown[hidden]);
    }
    return rows.Row(shown);
  });
}

Status ShowManifest(const Deps& deps, const Scope& scope, const StopToken& stop,
                    query::ResultSink& rows) {
  return EmitSystemTable(deps, scope, "manifest", stop, rows);
}

Status ShowExport(const Deps& deps, const Scope& scope, query::ResultSink& rows) {
  constexpr size_t kMostShown = 20;
  static constexpr HandmadeColumn kColumns[] = {{"job_id", TypeKind::kText},
                                                {"status", TypeKind::kText},
                                                {"created_at", TypeKind::kTimestamp},
                                                {"message", TypeKind::kText},
                                                {"download_url", TypeKind::kText}};
  std::deque<jobs::JobRecord> newest;
  KDB_RETURN_IF_ERROR(deps.jobs->ForEach([&](const jobs::JobRecord& job) {
    const auto exported = backup::ExportOfJob(job);
    if (exported && exported->user == scope.user) newest.push_front(job);
    if (newest.size() > kMostShown) newest.pop_back();
    return true;
  }));
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  for (const jobs::JobRecord& job : newest) {
    const auto exported = backup::ExportOfJob(job);
    std::string url;
    if (backup::FindExport(deps.data, *exported)) {
      url = deps.config->server.public_origin + "/v1/exports/";
      AppendPercentEncoded(exported->user, false, &url);
      url += '/';
      AppendPercentEncoded(exported->id, false, &url);
    }
    std::string message = jobs::IsFinished(job.status) ? jobs::ResultText(job) : "";
    // Errors name files and storages.
    if (job.status == jobs::JobStatus::kFailed && !IsAdmin(scope.role)) {
      message = "The export failed; administrators find the reason in system.jobs";
    }
    const Datum cells[] = {Datum::Text(job.id), Datum::Text(jobs::StatusName(job.status)),
                           Datum::Int(TypeKind::kTimestamp, job.created_millis * 1000),
                           Datum::Text(message), Datum::Text(url)};
    KDB_RETURN_IF_ERROR(rows.Row(cells));
  }
  return {};
}

Status ShowStats(const Deps& deps, const Scope& scope, const sql::ShowStats& s,
                 const StopToken& stop, query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(
      const query::Relation found,
      query::FindShown(deps.sources, s.name.schema, s.name.table, scope.ns, scope.role));
  if (found.view) return query::NoSuchTable(found.view->ns, found.view->name);
  const catalog::TablePtr& table = found.table;
  if (table == nullptr) return InvalidOperation("System tables have no statistics");
  static constexpr HandmadeColumn kColumns[] = {
      {"table_name", TypeKind::kText},       {"namespace", TypeKind::kText},
      {"schema_version", TypeKind::kText},   {"logical_rows", TypeKind::kText},
      {"flushed_segments", TypeKind::kText}, {"active_streams", TypeKind::kText},
      {"memory_bytes", TypeKind::kText},     {"deleted_rows", TypeKind::kText},
      {"stored_bytes", TypeKind::kText}};
  const bool own_part = table->owned() && !IsAdmin(scope.role);
  uint64_t any_size = std::numeric_limits<uint64_t>::max();
  KDB_ASSIGN_OR_RETURN(
      const shard::TableStats stats,
      own_part
          ? shard::StatsOfOwner(*deps.sources.store, table->id, scope.user, &stop)
          : shard::StatsOfTable(*deps.sources.store, deps.row_counts, table->id, &any_size, &stop));
  const std::string version = std::to_string(table->schema->version());
  // The row count would reveal how many rows a policy hides.
  const bool hidden = query::PoliciesApply(*table, scope.role);
  const bool counted = stats.count && !hidden;
  const std::string live = counted ? std::to_string(stats.count->rows) : "";
  const std::string deleted = counted ? std::to_string(stats.count->tombstones) : "";
  const std::string memory = hidden || own_part ? "" : std::to_string(stats.memory_bytes);
  const std::string stored = hidden ? "" : std::to_string(stats.stored_bytes);
  KDB_ASSIGN_OR_RETURN(const uint64_t segment_count,
                       CountSegments(*deps.sources.store,
                                     own_part ? storage::OwnerPrefix(table->id, scope.user)
                                              : storage::TablePrefix(table->id),
                                     stop));
  const std::string segments = hidden ? "" : std::to_string(segment_count);
  const Datum cells[] = {
      Datum::Text(table->name), Datum::Text(table->ns), Datum::Text(version),
      TextOrNull(live),         TextOrNull(segments),   Datum::Null(TypeKind::kText),
      TextOrNull(memory),       TextOrNull(deleted),    TextOrNull(stored)};
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  return rows.Row(cells);
}

Status ShowAll(const Deps& deps, const Scope& scope, const StopToken& stop,
               query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(const size_t name, OrdinalOf(deps, "system", "settings", "name"));
  KDB_ASSIGN_OR_RETURN(const size_t value, OrdinalOf(deps, "system", "settings", "value"));
  static constexpr HandmadeColumn kColumns[] = {{"name", TypeKind::kText},
                                                {"value", TypeKind::kText}};
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  KDB_ASSIGN_OR_RETURN(const auto table, FindVirtual(deps, "system", "settings"));
  return ForEachRow(deps, scope, *table, stop, [&](std::span<const Datum> cells) {
    const Datum shown[] = {cells[name], cells[value]};
    return rows.Row(shown);
  });
}

Status ShowColumns(const Deps& deps, const Scope& scope, const sql::ShowColumns& s,
                   const StopToken& stop, query::ResultSink& rows) {
  const std::string_view ns = ddl::NamespaceOf(s.name, scope);
  KDB_ASSIGN_OR_RETURN(const query::Relation found,
                       query::FindRelation(deps.sources, s.name.schema, s.name.table, scope.ns));
  if (found.view) return NotImplemented("SHOW COLUMNS is for tables; DESC shows those of a view");
  static constexpr HandmadeColumn kColumns[] = {
      {"table_catalog", TypeKind::kText}, {"table_schema", TypeKind::kText},
      {"table_name", TypeKind::kText},    {"column_name", TypeKind::kText},
      {"data_type", TypeKind::kText},     {"is_nullable", TypeKind::kText}};
  size_t ordinals[std::size(kColumns)];
  for (size_t i = 0; i < std::size(kColumns); ++i) {
    KDB_ASSIGN_OR_RETURN(ordinals[i],
                         OrdinalOf(deps, "information_schema", "columns", kColumns[i].name));
  }
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  KDB_ASSIGN_OR_RETURN(const auto table, FindVirtual(deps, "information_schema", "columns"));
  return ForEachRow(deps, scope, *table, stop, [&](std::span<const Datum> cells) {
    if (cells[ordinals[1]].text() != ns || cells[ordinals[2]].text() != s.name.table)
      return Status();
    Datum shown[std::size(kColumns)];
    for (size_t i = 0; i < std::size(kColumns); ++i) shown[i] = cells[ordinals[i]];
    return rows.Row(shown);
  });
}

Status DescribeTable(const Deps& deps, const Scope& scope, const sql::DescribeTable& s,
                     query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(
      const query::Relation relation,
      query::FindShown(deps.sources, s.name.schema, s.name.table, scope.ns, scope.role));
  KDB_ASSIGN_OR_RETURN(const Described found, DescribeRelation(deps, relation));
  static constexpr HandmadeColumn kColumns[] = {{"column_name", TypeKind::kText, false, true},
                                                {"ordinal_position", TypeKind::kInt, false, true},
                                                {"column_id", TypeKind::kBigInt, false, true},
                                                {"data_type", TypeKind::kText, false, true},
                                                {"is_nullable", TypeKind::kBoolean, false, true},
                                                {"is_primary_key", TypeKind::kBoolean, false, true},
                                                {"column_default", TypeKind::kText},
                                                {"column_comment", TypeKind::kText},
                                                {"schema_version", TypeKind::kInt, false, true}};
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  for (size_t i = 0; i < found.columns.size(); ++i) {
    const Column& c = found.columns[i];
    const std::string type = SqlTypeName(c.type);
    const std::optional<std::string> default_text = catalog::DefaultText(c);
    const Datum cells[] = {
        Datum::Text(c.name),
        Datum::Int(TypeKind::kInt, static_cast<int64_t>(i) + 1),
        Datum::BigInt(c.id),
        Datum::Text(type),
        Datum::Bool(c.nullable),
        Datum::Bool(found.table ? found.table->IsInPrimaryKey(c) : c.primary_key),
        default_text ? Datum::Text(*default_text) : Datum::Null(TypeKind::kText),
        c.comment.empty() ? Datum::Null(TypeKind::kText) : Datum::Text(c.comment),
        Datum::Int(TypeKind::kInt, found.version)};
    KDB_RETURN_IF_ERROR(rows.Row(cells));
  }
  return {};
}

Status ShowCreateTable(const Deps& deps, const Scope& scope, const sql::ShowCreateTable& s,
                       query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(
      const query::Relation found,
      query::FindShown(deps.sources, s.name.schema, s.name.table, scope.ns, scope.role));
  if (found.virtual_table) return InvalidOperation("System tables are not made by a statement");
  std::string text;
  if (found.view) {
    text = CreateStatement(*found.view);
  } else {
    const auto find = [&](TableId id) -> Result<catalog::TablePtr> {
      KDB_ASSIGN_OR_RETURN(const catalog::TablePtr other,
                           deps.sources.catalog->FindTableOrNull(id));
      return other != nullptr && query::MayRead(*other, scope.role) ? other : nullptr;
    };
    // Policies name tables that are not for everybody.
    KDB_ASSIGN_OR_RETURN(text, CreateStatement(*found.table, IsTrusted(scope.role), find));
  }
  static constexpr HandmadeColumn kColumns[] = {{"table_name", TypeKind::kText},
                                                {"create_statement", TypeKind::kText}};
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  const Datum cells[] = {Datum::Text(s.name.table), Datum::Text(text)};
  return rows.Row(cells);
}

Status DescribeColumns(const Deps& deps, const Scope& scope, const sql::DescribeColumns& s,
                       query::ResultSink& rows) {
  KDB_ASSIGN_OR_RETURN(const query::Relation relation,
                       query::FindRelation(deps.sources, s.name.schema, s.name.table, scope.ns));
  if (relation.view && !query::MayKnowViews(scope.role)) return query::OnlyTable(relation).status();
  KDB_ASSIGN_OR_RETURN(const Described found, DescribeRelation(deps, relation));
  static constexpr HandmadeColumn kColumns[] = {{"column_name", TypeKind::kText},
                                                {"data_type", TypeKind::kText},
                                                {"is_nullable", TypeKind::kText}};
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  for (const Column& c : found.columns) {
    const std::string type = SqlTypeName(c.type);
    const Datum cells[] = {Datum::Text(c.name), Datum::Text(type),
                           Datum::Text(c.nullable ? "YES" : "NO")};
    KDB_RETURN_IF_ERROR(rows.Row(cells));
  }
  return {};
}

std::vector<query::ResultColumn> SubscribeColumns() {
  static constexpr HandmadeColumn kColumns[] = {{"status", TypeKind::kText},
                                                {"ws_url", TypeKind::kText},
                                                {"subscription", TypeKind::kJson},
                                                {"message", TypeKind::kText}};
  return HandmadeColumns(kColumns);
}

Status SubscribeTo(const Deps& deps, const Scope& scope, const sql::SubscribeTo& s,
                   query::ResultSink& rows) {
  const std::string ns(ddl::NamespaceOf(s.name, scope));
  const std::string url = WebSocketUrl(deps.config->server);
  std::string subscription = "{\"id\":";
  AppendJsonString(&subscription, fmt::format("sub-{}-{}-{}", ns, s.name.table, RandomHex32()));
  subscription += ",\"sql\":";
  AppendJsonString(&subscription, s.query);
  if (s.name.schema.empty()) {
    subscription += ",\"namespace\":";
    AppendJsonString(&subscription, ns);
  }
  if (!s.options_json.empty()) subscription += ",\"options\":" + s.options_json;
  subscription += '}';
  KDB_RETURN_IF_ERROR(rows.Begin(SubscribeColumns()));
  // The one cell of the wire that is an object and not a string.
  const Datum cells[] = {
      Datum::Text("active"), Datum::Text(url), Datum::Bytes(TypeKind::kList, subscription),
      Datum::Text("WebSocket subscription created. Connect to ws_url to receive updates.")};
  KDB_RETURN_IF_ERROR(rows.Row(cells));
  RecordAudit(deps, MakeAuditEntry(scope, "SUBSCRIBE", ns + "." + s.name.table));
  return {};
}

}  // namespace kalamdb::admin
