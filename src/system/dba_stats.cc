#include "system/dba_stats.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "catalog/postings.h"
#include "catalog/stored_row.h"
#include "storage/keys.h"
#include "storage/read_view.h"
#include "system/dba_tables.h"
#include "system/stats.h"
#include "types/convert.h"
#include "types/row_codec.h"

namespace kalamdb::system {

namespace {

using storage::Family;

// Encodes one row by column name, so that columns which somebody added are left NULL or at their
// default and order does not matter.
class StatsRow {
 public:
  explicit StatsRow(const Schema& schema) : schema_(schema) {
    for (const uint16_t ordinal : schema.stored()) {
      const Column& column = schema.column(ordinal);
      slots_.push_back(column.default_value.kind == ColumnDefault::Kind::kLiteral
                           ? column.default_value.literal.datum()
                           : Datum::Null(column.type.kind));
    }
  }
  void Set(std::string_view column, const Datum& value) {
    const std::optional<size_t> ordinal = schema_.Find(column);
    if (!ordinal) return;
    // Its type may have been altered.
    const Result<Datum> fitted =
        CoerceForColumn(value, schema_.column(*ordinal).type, column, &arena_);
    if (fitted.ok()) slots_[static_cast<size_t>(schema_.slot(*ordinal))] = *fitted;
  }
  [[nodiscard]] std::string Encode() const {
    std::string out;
    EncodeRow(schema_, slots_, &out);
    return out;
  }

 private:
  const Schema& schema_;
  Arena arena_;
  std::vector<Datum> slots_;
};

}  // namespace

std::string_view MetricUnit(std::string_view name) {
  if (name.ends_with("_mb")) return "MB";
  if (name.ends_with("_percent")) return "percent";
  if (name.ends_with("_seconds")) return "seconds";
  if (name.ends_with("_bytes")) return "bytes";
  if (name.ends_with("_count")) return "count";
  for (const std::string_view prefix : {"total_", "jobs_", "open_files_", "active_"}) {
    if (name.starts_with(prefix)) return "count";
  }
  return {};
}

Status RecordStatsSnapshot(const SystemSources& sources, shard::CommandExecutor* executor) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                       sources.catalog->FindTable(kDbaNamespace, kStatsTable));
  const int64_t micros = sources.clock->WallMicros();
  const std::string node = std::to_string(sources.node_id);
  shard::RowCommand command;
  command.table = table;
  Status failed;
  KDB_RETURN_IF_ERROR(CollectStats(sources, [&](std::string_view name, const std::string& text) {
    double value = 0;
    if (!ParseDouble(text, &value) || !std::isfinite(value)) return;
    const std::string id = fmt::format("{:013}:{}:{}", micros / 1000, node, name);
    const std::string_view unit = MetricUnit(name);
    StatsRow row(*table->schema);
    row.Set("id", Datum::Text(id));
    row.Set("node_id", Datum::Text(node));
    row.Set("metric_name", Datum::Text(name));
    row.Set("metric_value", Datum::Real(TypeKind::kDouble, value));
    row.Set("metric_unit", unit.empty() ? Datum::Null(TypeKind::kText) : Datum::Text(unit));
    row.Set("sampled_at", Datum::Int(TypeKind::kTimestamp, micros));
    shard::RowWrite write;
    if (Status s = AppendKey(Datum::Text(id), &write.key); !s.ok()) failed = s;
    write.row = row.Encode();
    command.writes.push_back(std::move(write));
  }));
  KDB_RETURN_IF_ERROR(failed);
  shard::Command whole;
  whole.rows.push_back(std::move(command));
  return executor->Execute(std::move(whole)).status;
}

namespace {

// Attaches the stored row to the write that erases it, so that the writer can remove its index entries.
Status AttachIndexedRow(const storage::ReadView& view, const catalog::TableInfo& table,
                        std::string_view key, WorkMeter* work, shard::RowWrite* write) {
  KDB_RETURN_IF_ERROR(view.Get(key, &write->replaced, work).status());
  catalog::StoredRow row(table);
  KDB_RETURN_IF_ERROR(row.Set(write->replaced));
  return catalog::PrepareWords(table, {&row, nullptr}, work, &write->words);
}

}  // namespace

Result<size_t> PruneStats(const SystemSources& sources, shard::CommandExecutor* executor,
                          int64_t before_millis, const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(catalog::TablePtr table,
                       sources.catalog->FindTable(kDbaNamespace, kStatsTable));
  const std::string prefix = storage::OwnerPrefix(table->id, "");
  // Ids begin with their millisecond in 13 digits, so that key order is time order.
  const std::string end = prefix + fmt::format("{:013}", std::max<int64_t>(0, before_millis));
  size_t removed = 0;
  std::string from = prefix;  // a row that changes meanwhile is left to the next time
  while (true) {
    KDB_RETURN_IF_ERROR(stop.Check());
    std::string next = from;
    shard::RowCommand rows;
    rows.table = table;
    {
      const storage::SnapshotPtr snapshot = sources.store->GetSnapshot();
      const storage::ReadView view(sources.store, snapshot);
      WorkMeter work(&stop);
      storage::Iterator it = sources.store->NewIterator(Family::kRows, from, end, snapshot.get());
      for (it.SeekToFirst(); it.Valid() && rows.writes.size() < shard::kBackgroundWrites;
           it.Next()) {
        KDB_ASSIGN_OR_RETURN(const RowView row, RowView::Parse(it.value()));
        shard::RowWrite& write = rows.writes.emplace_back();
        write.op = shard::WriteOp::kErase;
        write.key = it.key().substr(prefix.size());
        write.expected_seq = row.seq();
        if (!table->indexes.empty() && !row.deleted()) {
          KDB_RETURN_IF_ERROR(AttachIndexedRow(view, *table, it.key(), &work, &write));
        }
        next.assign(it.key()).push_back('\0');
      }
      KDB_RETURN_IF_ERROR(it.status());
    }
    if (rows.writes.empty()) return removed;
    shard::Command command;
    command.rows.push_back(std::move(rows));
    const shard::CommandOutcome outcome = executor->Execute(std::move(command));
    if (outcome.status.code() == ErrorCode::kRetry) {  // the table was altered at this moment
      KDB_ASSIGN_OR_RETURN(table, sources.catalog->FindTable(kDbaNamespace, kStatsTable));
      continue;
    }
    KDB_RETURN_IF_ERROR(outcome.status);
    from = std::move(next);
    removed += outcome.deleted;
  }
}

Result<int64_t> OldestStats(const SystemSources& sources) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                       sources.catalog->FindTable(kDbaNamespace, kStatsTable));
  const std::string prefix = storage::OwnerPrefix(table->id, "");
  storage::Iterator it =
      sources.store->NewIterator(Family::kRows, prefix, storage::PrefixEnd(prefix), nullptr);
  it.SeekToFirst();
  if (!it.Valid()) return it.status().ok() ? Result<int64_t>(0) : it.status();
  const std::string_view id = it.key().substr(prefix.size());
  int64_t millis = 0;
  std::from_chars(id.data(), id.data() + id.size(), millis);
  return std::max<int64_t>(1, millis);
}

}  // namespace kalamdb::system
