#include "scan/file_rights.h"

#include <fmt/format.h>

#include "catalog/conflicts.h"
#include "scan/row_rules.h"
#include "scan/visibility.h"
#include "shard/file_references.h"
#include "types/masking.h"

namespace kalamdb::query {

Result<bool> MayReadFile(const Sources& sources, const catalog::TableInfo& table,
                         const RunContext& context, const cold::Upload& upload) {
  RunContext committed = context;
  committed.view = storage::ReadView(sources.store).Fixed();
  WorkMeter unbounded(StopOf(sources, context));
  if (committed.work == nullptr) committed.work = &unbounded;
  std::optional<RowGate> gate;
  if (PoliciesApply(table, context)) gate.emplace(sources, table, committed);
  const std::string scope = upload.scope();
  const auto shows_it = [&](const shard::FileReference& reference) -> Result<bool> {
    if (!committed.work->Spend(kUnitsPerRow)) return committed.work->status();
    const std::optional<size_t> ordinal = table.schema->FindById(reference.column);
    if (!ordinal) return false;
    if (IsSecretColumn(table.schema->column(*ordinal).name) && !IsAdmin(context.role)) return false;
    if (!gate) return true;  // only rows that are alive have references
    std::string bytes;
    KDB_ASSIGN_OR_RETURN(const bool found, committed.view.Get(scope + std::string(reference.key),
                                                              &bytes, committed.work));
    if (!found) return false;
    KDB_ASSIGN_OR_RETURN(const RowView view, RowView::Parse(bytes));
    if (view.schema_version() > table.schema->version()) {
      return catalog::TableChanged();
    }
    StoredRow row(table);
    KDB_RETURN_IF_ERROR(row.Set(bytes));
    return gate->Sees(RowAction::kSelect, row);
  };
  return shard::HasFileReference(*sources.store, committed.view.snapshot(), table, upload.owner,
                                 upload.key, shows_it);
}

Status CheckNamedFiles(const Sources& sources, const catalog::TableInfo& table,
                       const RunContext& context, const expr::ColumnSource& row,
                       const expr::ColumnSource* old) {
  std::string scope;
  AppendVisiblePrefix(table, context, &scope);
  for (size_t i = 0; i < table.schema->size(); ++i) {
    const Column& column = table.schema->column(i);
    if (column.type.kind != TypeKind::kFile) continue;
    const Datum cell = row.Column(i);
    if (cell.null) continue;
    if (old != nullptr) {
      const Datum before = old->Column(i);
      if (!before.null && before.text() == cell.text()) continue;
    }
    const std::optional<FileKey> key = ParseFileKey(cell.text());
    if (!key) continue;
    KDB_ASSIGN_OR_RETURN(const auto upload,
                         cold::FindUpload(*sources.store, nullptr, scope, key->id));
    if (!upload || upload->key != *key) continue;  // the cell names no file of this table
    KDB_ASSIGN_OR_RETURN(const bool readable, MayReadFile(sources, table, context, *upload));
    if (readable) continue;
    KDB_ASSIGN_OR_RETURN(const bool has_row, shard::HasFileReference(*sources.store, nullptr, table,
                                                                     upload->owner, *key));
    if (has_row || upload->uploader != context.user) {
      return PermissionDenied(
          fmt::format("column '{}' names a file that you may not read", column.name));
    }
  }
  return {};
}

}  // namespace kalamdb::query
