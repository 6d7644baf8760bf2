#include "dml/dml_target.h"

#include "shard/shard_map.h"
#include "sql/names.h"

namespace kalamdb::query {

Result<catalog::TablePtr> FindTarget(const Sources& sources, DmlKind kind, std::string_view schema,
                                     std::string_view table, const PlanOptions& options) {
  const std::string_view verb = kind == DmlKind::kInsert   ? "insert"
                                : kind == DmlKind::kUpdate ? "update"
                                                           : "delete";
  const std::string_view ns = NamespaceOf(schema, options.default_ns);
  const auto is_of_system = [&] {
    return InvalidOperation(fmt::format("Cannot {} system table '{}.{}'", verb, ns, table));
  };
  if (sql::IsSystemNamespace(ns)) return is_of_system();
  KDB_ASSIGN_OR_RETURN(Relation found, FindRelation(sources, schema, table, options.default_ns));
  if (found.view) {
    return InvalidOperation(
        fmt::format("Cannot {} view '{}.{}': write to its tables", verb, ns, table));
  }
  if (found.table == nullptr || found.table->kind == TableKind::kSystem) return is_of_system();
  // An account that may not read the table must not learn its columns.
  if (Status closed = CheckRead(found, options.reader); !closed.ok()) {
    return kind == DmlKind::kInsert ? CheckWrite(*found.table, options.reader) : closed;
  }
  KDB_RETURN_IF_ERROR(found.table->charge.CheckShare(options.reader));
  return std::move(found.table);
}

Result<size_t> FindTargetColumn(const catalog::TableInfo& table, const std::string& name) {
  const std::optional<size_t> ordinal = table.schema->Find(name);
  if (!ordinal || table.schema->column(*ordinal).is_system()) {
    return InvalidOperation(fmt::format("Column '{}' does not exist", name),
                            Reason::kUndefinedColumn);
  }
  return *ordinal;
}

Status CheckTakesValues(const catalog::TableInfo& table, size_t ordinal) {
  const Column& column = table.schema->column(ordinal);
  if (table.IdentityOf(column.id) != Identity::kAlways) return {};
  return InvalidOperation(
      fmt::format("column \"{}\" is GENERATED ALWAYS: it takes DEFAULT, or an INSERT with "
                  "OVERRIDING SYSTEM VALUE",
                  column.name),
      Reason::kGeneratedAlways);
}

Status NotNullViolation(const Column& column, size_t row) {
  return Status(ErrorCode::kConstraintViolation,
                fmt::format("NOT NULL constraint violation: column '{}' cannot be NULL (row {})",
                            column.name, row),
                Reason::kNotNullViolation)
      .About({.column = column.name});
}

Status CheckRowBytes(std::span<const Datum> values) {
  constexpr size_t kMostMebibytes = 64;
  size_t bytes = 0;
  for (const Datum& value : values) bytes += value.has_bytes() ? value.text().size() : 0;
  if (bytes <= kMostMebibytes << 20) return {};
  return LimitExceeded(fmt::format("a row may have {} MiB", kMostMebibytes));
}

std::string OwnerOf(const catalog::TableInfo& table, const RunContext& context) {
  return table.owned() ? std::string(context.user) : std::string();
}

Status NoteLookUps(const Sources& sources, const RunContext& context, const RowRules* rules,
                   shard::RowCommand* command) {
  const catalog::TableInfo& table = *command->table;
  if (table.references.empty() || !PoliciesApply(table, context) || rules == nullptr ||
      rules->looked_up().empty() || context.view.snapshot() == nullptr) {
    return {};
  }
  KDB_ASSIGN_OR_RETURN(
      command->judged_at,
      shard::SnapshotBoundary(*sources.store, *context.view.snapshot(), table, ""));
  return {};
}

void AttachColdRow(const catalog::TableInfo& table, const RowView& row, bool deletes,
                   shard::RowWrite* write) {
  if (!row.cold()) return;
  if (deletes) {
    write->row = row.bytes();  // its last values
  } else if (table.needs_old_values()) {
    write->replaced = row.bytes();
  }
}

}  // namespace kalamdb::query
