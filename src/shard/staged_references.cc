#include "shard/staged_references.h"

#include <optional>

#include "base/bytes.h"
#include "catalog/stored_row.h"
#include "shard/references.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

// What it costs to look up a parent, beside the bytes of that row.
constexpr uint64_t kUnitsPerParent = 1024;

// The key of the parent in kRows; empty: the view has none.
Result<std::string> FindParent(const storage::ReadView& view, const ParentKey& parent,
                               WorkMeter* work) {
  if (work != nullptr && !work->Spend(kUnitsPerParent)) return work->status();
  if (parent.key.empty()) return std::string();
  std::string found;
  if (parent.is_entry) {
    const std::string scope = storage::OwnerPrefix(parent.table, "");
    KDB_ASSIGN_OR_RETURN(const bool has_entry, view.FindByEntry(parent.key, scope, &found));
    return has_entry ? scope + found : std::string();
  }
  KDB_ASSIGN_OR_RETURN(const bool has_row, view.GetHeader(parent.key, &found, work));
  return has_row && !IsTombstone(found) ? parent.key : std::string();
}

}  // namespace

Result<int64_t> StagedReferences::CheckNewRows(const catalog::TableInfo& table,
                                               std::vector<TableId>* open, WorkMeter* work) {
  int64_t last = checked_until_[table.id];
  const std::string scope = storage::OwnerPrefix(table.id, "");
  std::string lower = scope;
  storage::AppendSeqKey(&lower, last + 1);
  catalog::StoredRow row(table);
  const storage::StagedRows::Order& rows = staged_->by_seq();
  for (auto at = rows.lower_bound(lower); at != rows.end() && at->first.starts_with(scope); ++at) {
    last = static_cast<int64_t>(LoadBigEndian64(at->first.data() + scope.size()));
    if (IsTombstone(at->second->row)) continue;
    KDB_RETURN_IF_ERROR(row.Set(at->second->row));
    for (const catalog::ReferenceInfo& r : table.references) {
      const std::optional<ParentKey> parent = ParentKeyOf(table, r, "", row);
      if (!parent || (parent->is_entry && changed_.contains(parent->table))) continue;
      KDB_ASSIGN_OR_RETURN(const std::string key, FindParent(view_, *parent, work));
      if (key.empty()) return MissingParent(table.name, r.name);
      if (staged_->Find(key) != nullptr) open->push_back(parent->table);
    }
  }
  return last;
}

Status StagedReferences::BeforeLookUp(TableId table, WorkMeter* work) {
  const std::lock_guard lock(mutex_);
  std::map<TableId, int64_t> checked;
  for (std::vector<TableId> open{table}; !open.empty();) {
    const catalog::TablePtr child = written_(open.back());
    open.pop_back();
    if (child == nullptr || child->references.empty() || checked.contains(child->id)) continue;
    KDB_ASSIGN_OR_RETURN(checked[child->id], CheckNewRows(*child, &open, work));
  }
  // Only now, because a parent may have failed after its child had passed.
  for (const auto& [id, seq] : checked) checked_until_[id] = seq;
  return {};
}

}  // namespace kalamdb::shard
