#include "shard/staged_references.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

// What it costs to look up a parent, beside the bytes of that row.
constexpr uint64_t kUnitsPerParent = 1024;

struct FoundParent {
  std::string key;  // of kRows
  std::string row;  // only the header of a cold one
};

Result<std::optional<FoundParent>> FindParent(const storage::ReadView& view, TableId table,
                                              const ParentKey& parent, WorkMeter* work) {
  const std::optional<FoundParent> none;
  if (work != nullptr && !work->Spend(kUnitsPerParent)) return work->status();
  if (parent.key.empty()) return none;
  FoundParent found{parent.key, {}};
  if (parent.is_entry) {
    const std::string scope = storage::OwnerPrefix(table, "");
    KDB_ASSIGN_OR_RETURN(const bool has_entry, view.FindByEntry(parent.key, scope, &found.key));
    if (!has_entry) return none;
    found.key.insert(0, scope);
  }
  KDB_ASSIGN_OR_RETURN(const bool is_there, view.GetHeader(found.key, &found.row, work));
  return is_there && !IsTombstone(found.row) ? std::optional(std::move(found)) : none;
}

// Reads no segment, so different versions of which one is cold count as different.
Result<bool> HaveSameValues(const catalog::TableInfo& table, const std::set<uint32_t>& columns,
                            const std::string& a, const std::string& b) {
  KDB_ASSIGN_OR_RETURN(const RowView first_version, RowView::Parse(a));
  KDB_ASSIGN_OR_RETURN(const RowView second_version, RowView::Parse(b));
  if (first_version.seq() == second_version.seq()) return true;
  if (IsColdHeader(a) || IsColdHeader(b)) return false;
  catalog::StoredRow first(table), second(table);
  // A row of a later version of the table cannot be read with this one.
  if (!first.Set(a).ok() || !second.Set(b).ok()) return false;
  return std::ranges::all_of(columns, [&](uint32_t id) {
    const std::optional<size_t> ordinal = table.schema->FindById(id);
    return !ordinal || Identical(first.Column(*ordinal), second.Column(*ordinal));
  });
}

}  // namespace

Result<int64_t> StagedReferences::ForEachParent(const catalog::TableInfo& table, int64_t after,
                                                const VisitParent& visit) const {
  const std::string scope = storage::OwnerPrefix(table.id, "");
  std::string lower = scope;
  storage::AppendSeqKey(&lower, after + 1);
  catalog::StoredRow row(table);
  const storage::StagedRows::Order& rows = staged_->by_seq();
  for (auto at = rows.lower_bound(lower); at != rows.end() && at->first.starts_with(scope); ++at) {
    after = static_cast<int64_t>(LoadBigEndian64(at->first.data() + scope.size()));
    if (table.references.empty() || IsTombstone(at->second->row)) continue;
    KDB_RETURN_IF_ERROR(row.Set(at->second->row));
    for (const catalog::ReferenceInfo& r : table.references) {
      const TableId parent_table = r.table == 0 ? table.id : r.table;
      if (r.key != 0 && changed_.contains(parent_table)) continue;
      const std::optional<ParentKey> parent = ParentKeyOf(table, r, "", row);
      if (parent) KDB_RETURN_IF_ERROR(visit(r, parent_table, *parent));
    }
  }
  return after;
}

Status StagedReferences::BeforeLookUp(const catalog::TablePtr& table,
                                      std::span<const uint32_t> columns, WorkMeter* work) {
  const std::lock_guard lock(mutex_);
  LookedUp& looked_up = looked_up_[table->id];
  looked_up.table = table;
  looked_up.columns.insert(columns.begin(), columns.end());
  std::map<TableId, int64_t> checked;
  for (std::vector<TableId> open{table->id}; !open.empty();) {
    const catalog::TablePtr child = written_(open.back());
    open.pop_back();
    if (child == nullptr || checked.contains(child->id)) continue;
    saw_staged_rows_ = true;
    const auto check = [&](const catalog::ReferenceInfo& r, TableId parent_table,
                           const ParentKey& parent) -> Status {
      KDB_ASSIGN_OR_RETURN(const auto found, FindParent(view_, parent_table, parent, work));
      if (!found) return MissingParent(child->name, r.name);
      if (staged_->Find(found->key) != nullptr) open.push_back(parent_table);
      return {};
    };
    KDB_ASSIGN_OR_RETURN(checked[child->id],
                         ForEachParent(*child, checked_until_[child->id], check));
  }
  // Only now, because a parent may have failed after its child had passed.
  for (const auto& [id, seq] : checked) checked_until_[id] = seq;
  return {};
}

Status StagedReferences::CheckAtCommit(const catalog::TableInfo& table) const {
  if (looked_up_.empty() || table.references.empty()) return {};
  const auto check = [&](const catalog::ReferenceInfo& r, TableId parent_table,
                         const ParentKey& parent) -> Status {
    const auto looked_up = looked_up_.find(parent_table);
    if (!saw_staged_rows_ && looked_up == looked_up_.end()) return {};
    KDB_ASSIGN_OR_RETURN(const auto seen, FindParent(view_, parent_table, parent, nullptr));
    // The writer would accept a parent that somebody else has made since.
    if (!seen) return saw_staged_rows_ ? MissingParent(table.name, r.name) : Status();
    if (looked_up == looked_up_.end() || staged_->Find(seen->key) != nullptr) return {};
    const catalog::TableInfo& parents = *looked_up->second.table;
    KDB_ASSIGN_OR_RETURN(const auto now,
                         FindParent(storage::ReadView(store_), parent_table, parent, nullptr));
    if (now) {
      KDB_ASSIGN_OR_RETURN(const bool same,
                           HaveSameValues(parents, looked_up->second.columns, seen->row, now->row));
      if (same) return {};
    }
    return {
        ErrorCode::kConflict,
        fmt::format("a row of {} that a policy reads changed since the transaction began; retry",
                    parents.qualified())};
  };
  return ForEachParent(table, 0, check).status();
}

}  // namespace kalamdb::shard
