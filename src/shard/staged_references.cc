#include "shard/staged_references.h"

#include <algorithm>
#include <atomic>
#include <vector>

#include "shard/references.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

using storage::StagedRow;

// What it costs to pass a staged row, and to look up a parent beside the bytes of that row.
constexpr uint64_t kUnitsPerStagedRow = 16, kUnitsPerParent = 1024;

std::vector<const StagedRow*> LiveStagedRows(const storage::ReadView& view, TableId table) {
  std::vector<const StagedRow*> rows;
  view.ForEachOwn(storage::OwnerPrefix(table, ""), [&rows](const StagedRow& row) {
    if (!IsTombstone(row.row)) rows.push_back(&row);
  });
  return rows;
}

Result<bool> IsInView(const storage::ReadView& view, TableId table, const ParentKey& parent,
                      WorkMeter* work) {
  if (work != nullptr && !work->Spend(kUnitsPerParent)) return work->status();
  if (parent.key.empty()) return false;
  std::string found;
  if (parent.is_entry) return view.FindByEntry(parent.key, storage::OwnerPrefix(table, ""), &found);
  KDB_ASSIGN_OR_RETURN(const bool is_there, view.GetHeader(parent.key, &found, work));
  return is_there && !IsTombstone(found);
}

Status CheckParents(const storage::ReadView& view, const catalog::TableInfo& table,
                    const StagedRow& staged, WorkMeter* work) {
  catalog::StoredRow row(table);
  KDB_RETURN_IF_ERROR(row.Set(staged.row));
  for (const catalog::ReferenceInfo& r : table.references) {
    const std::optional<ParentKey> parent = ParentKeyOf(table, r, "", row);
    if (!parent) continue;
    KDB_ASSIGN_OR_RETURN(const bool is_there,
                         IsInView(view, r.table == 0 ? table.id : r.table, *parent, work));
    if (!is_there) return MissingParent(table.name, r.name);
  }
  return {};
}

}  // namespace

Status CheckBeforeLookUp(catalog::Catalog* catalog, const storage::ReadView& view,
                         const catalog::TablePtr& table, WorkMeter* work) {
  if (!view.of_transaction()) return {};
  std::vector<catalog::TablePtr> tables{table};
  std::vector<const StagedRow*> checked;
  for (size_t i = 0; i < tables.size(); ++i) {
    const catalog::TablePtr child = tables[i];
    const std::vector<const StagedRow*> rows = LiveStagedRows(view, child->id);
    if (rows.empty()) continue;
    if (work != nullptr && !work->Spend(rows.size() * kUnitsPerStagedRow)) return work->status();
    view.NoteTrustInOwnRows();
    for (const StagedRow* row : rows) {
      if (std::atomic_ref(row->has_parents).load(std::memory_order_relaxed)) continue;
      KDB_RETURN_IF_ERROR(CheckParents(view, *child, *row, work));
      checked.push_back(row);
    }
    for (const catalog::ReferenceInfo& r : child->references) {
      const auto is_parent = [&r](const catalog::TablePtr& t) { return t->id == r.table; };
      if (r.table == 0 || std::ranges::any_of(tables, is_parent)) continue;
      KDB_ASSIGN_OR_RETURN(catalog::TablePtr parent, catalog->FindTableById(r.table));
      tables.push_back(std::move(parent));
    }
  }
  // Only now, because a parent may have failed after its child had passed.
  for (const StagedRow* row : checked) {
    std::atomic_ref(row->has_parents).store(true, std::memory_order_relaxed);
  }
  return {};
}

Status CheckStagedReferences(const storage::ReadView& view, const catalog::TableInfo& table) {
  if (table.references.empty()) return {};
  for (const StagedRow* row : LiveStagedRows(view, table.id)) {
    KDB_RETURN_IF_ERROR(CheckParents(view, table, *row, nullptr));
  }
  return {};
}

}  // namespace kalamdb::shard
