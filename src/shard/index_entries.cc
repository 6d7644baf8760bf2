#include "shard/index_entries.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "catalog/index_key.h"
#include "shard/decision.h"
#include "storage/keys.h"
#include "types/vector_code.h"

namespace kalamdb::shard {

using storage::Family;

Status IndexEntries::Change(const catalog::TableInfo& table, const IndexedRow& row,
                            catalog::IndexChoice indexes, storage::WriteBatch* writes) {
  catalog::StoredRow before(table), after(table);
  if (!row.before.empty()) KDB_RETURN_IF_ERROR(before.Set(row.before));
  if (!row.after.empty()) KDB_RETURN_IF_ERROR(after.Set(row.after));
  for (const catalog::IndexInfo& index : table.indexes) {
    if (!indexes.Has(index)) continue;
    const std::string prefix = storage::IndexPrefix(table.id, index.number, row.owner);
    if (index.method == IndexMethod::kText) {
      if (row.owner_is_erased) continue;
      const auto number_row = [&](catalog::PostingSides sides) {
        return numbers_.Change(prefix, row.key, sides, writes);
      };
      KDB_RETURN_IF_ERROR(catalog::WritePostings(
          index, prefix, row.key,
          {row.before.empty() ? nullptr : &before, row.after.empty() ? nullptr : &after}, row.words,
          std::cref(number_row), writes));
      continue;
    }
    if (index.method == IndexMethod::kVector) {
      const auto key = [&prefix](int64_t seq) {
        std::string entry = prefix;
        storage::AppendSeqKey(&entry, seq);
        return entry;
      };
      if (!row.before.empty() && !IndexedVector(table, index, before).null) {
        writes->Delete(Family::kSeqs, key(row.before_seq));
      }
      if (row.after.empty()) continue;
      if (const Datum vector = IndexedVector(table, index, after); !vector.null) {
        writes->Put(Family::kSeqs, key(after.view().seq()), EncodeVectorCode(vector.text()));
      }
      continue;
    }
    // An index that cannot be bound does not stop an erasure: OwnerEraser deletes its entries.
    if (row.owner_is_erased && !index.CheckBound().ok()) continue;
    std::optional<catalog::IndexEntry> old_entry, new_entry;
    if (!row.before.empty()) {
      auto entry = IndexEntryOf(table, index, prefix, before, row.key);
      // A row whose entry cannot be computed stops the index build, and may be repaired meanwhile.
      // Nor does it stop an erasure.
      if (!entry.ok() && !index.building && !row.owner_is_erased) return entry.status();
      if (entry.ok()) old_entry = entry.Take();
    }
    if (!row.after.empty()) {
      KDB_ASSIGN_OR_RETURN(new_entry, IndexEntryOf(table, index, prefix, after, row.key));
    }
    // An index that is being built may lack the entry of a row that keeps its values.
    if (old_entry && new_entry && old_entry->key == new_entry->key && !index.building) continue;
    // An earlier version of the server may have stored a longer one.
    if (new_entry &&
        !(old_entry && new_entry->key.size() <= old_entry->key.size() && !index.building)) {
      KDB_RETURN_IF_ERROR(CheckEntryLength(index, new_entry->key.size() - prefix.size()));
    }
    if (old_entry) {
      KDB_RETURN_IF_ERROR(Remove(table, index, row, old_entry->key, old_entry->unique, writes));
    }
    if (!new_entry) continue;
    if (new_entry->unique) KDB_RETURN_IF_ERROR(Claim(table, index, row, after, new_entry->key));
    writes->Put(Family::kSeqs, new_entry->key, row.key);
    Note(table, index, new_entry->key, true);
    if (new_entry->unique) overlay_->Set(new_entry->key, row.key);
  }
  return {};
}

// The row that holds the entry has to release it before the command ends.
Status IndexEntries::Claim(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                           const IndexedRow& row, const catalog::StoredRow& values,
                           const std::string& entry) {
  KDB_ASSIGN_OR_RETURN(std::string former, Holder(entry));
  if (former.empty() || former == row.key) return {};
  const bool retries = row.before.empty() && std::ranges::contains(row.arbiters, index.number);
  disputes_.emplace(entry,
                    Dispute{std::string(row.key), std::move(former),
                            retries ? Status(ErrorCode::kRetry, "a row came with these values")
                                    : UniqueViolation(table, index, values)});
  return {};
}

Status IndexEntries::Remove(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                            const IndexedRow& row, const std::string& entry, bool unique,
                            storage::WriteBatch* writes) {
  if (unique && !disputes_.empty()) {
    const auto find = [&](std::string Dispute::* side) {
      const auto [begin, end] = disputes_.equal_range(entry);
      const auto found =
          std::find_if(begin, end, [&](const auto& d) { return d.second.*side == row.key; });
      return found == end ? disputes_.end() : found;
    };
    if (const auto lost = find(&Dispute::former); lost != disputes_.end()) {
      disputes_.erase(lost);  // it belongs to the other row already
      return {};
    }
    if (const auto won = find(&Dispute::key); won != disputes_.end()) {
      const std::string& former = kept_.emplace_back(std::move(won->second.former));
      disputes_.erase(won);
      writes->Put(Family::kSeqs, entry, former);
      overlay_->Set(entry, former);
      return {};
    }
  }
  // If this row was not entered yet, another row may hold the entry.
  if (unique && index.building) {
    KDB_ASSIGN_OR_RETURN(const std::string holder, Holder(entry));
    if (holder != row.key) return {};
  }
  writes->Delete(Family::kSeqs, entry);
  Note(table, index, entry, false);
  if (unique) overlay_->Set(entry, {});
  return {};
}

Result<std::string> IndexEntries::Holder(const std::string& entry) const {
  if (const std::string_view* key = overlay_->Find(entry)) return std::string(*key);
  std::string key;
  KDB_RETURN_IF_ERROR(state_->Get(Family::kSeqs, entry, &key).status());
  return key;
}

void IndexEntries::Note(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                        const std::string& entry, bool is_there) {
  const bool needed =
      std::any_of(table.references.begin(), table.references.end(),
                  [&](const catalog::ReferenceInfo& r) { return r.entries == index.number; });
  if (!needed) return;
  const Noted now{is_there, batch_};
  const auto [known, is_new] = noted_.emplace(entry, now);
  changed_.emplace_back(entry, is_new ? std::nullopt : std::optional(known->second));
  known->second = now;
}

void IndexEntries::Rollback(size_t mark) {
  disputes_.clear();
  for (; changed_.size() > mark; changed_.pop_back()) {
    const auto& [entry, before] = changed_.back();
    if (before) {
      noted_[entry] = *before;
    } else {
      noted_.erase(entry);
    }
  }
}

void IndexEntries::Clear() {
  for (EntryWatcher* const watcher : watchers_) {
    for (const auto& [entry, noted] : noted_) {
      if (noted.is_there && noted.batch == batch_) watcher->OnEntryAdded(entry);
    }
  }
  numbers_.Clear();
  kept_.clear();
  changed_.clear();
  ++batch_;
}

void IndexEntries::ForgetOldestBatch() {
  std::erase_if(noted_, [this](const auto& entry) { return entry.second.batch == oldest_batch_; });
  ++oldest_batch_;
}

IndexEntries::Unwritten IndexEntries::UnwrittenWith(const std::string& prefix) const {
  Unwritten unwritten;
  for (auto it = noted_.lower_bound(prefix);
       it != noted_.end() && it->first.starts_with(prefix) && !unwritten.any_added; ++it) {
    unwritten.any_added = it->second.is_there;
    unwritten.removed += it->second.is_there ? 0 : 1;
  }
  return unwritten;
}

bool IndexEntries::IsRemoved(std::string_view entry) const {
  const auto noted = noted_.find(entry);
  return noted != noted_.end() && !noted->second.is_there;
}

Status IndexEntries::CheckAtEnd() {
  Status violation;
  for (auto& [entry, dispute] : disputes_) {
    // A retry comes first: ON CONFLICT may skip the row, and its other violations with it.
    if (violation.ok() || dispute.violation.code() == ErrorCode::kRetry) {
      violation = std::move(dispute.violation);
    }
  }
  disputes_.clear();
  return violation;
}

}  // namespace kalamdb::shard
