#include "shard/references.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "catalog/index_key.h"
#include "storage/keys.h"

namespace kalamdb::shard {

using catalog::StoredRow;
using storage::Family;

namespace {

// The values of some columns; none: one of them is NULL.
std::optional<std::vector<Datum>> ValuesOf(const catalog::TableInfo& table, const StoredRow& row,
                                           const std::vector<uint32_t>& columns) {
  std::vector<Datum> values;
  for (const uint32_t id : columns) {
    const std::optional<size_t> ordinal = table.schema->FindById(id);
    if (!ordinal) return std::nullopt;
    values.push_back(row.Column(*ordinal));
    if (values.back().null) return std::nullopt;
  }
  return values;
}

bool SameValues(const std::vector<Datum>& a, const std::vector<Datum>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), SameValue);
}

// Whether a row begins to hold a key that others may refer to, though its insert_seq is old: it
// comes back after a deletion, or gets other values.
bool TakesKey(const catalog::TableInfo& table, const StoredRow* before, const StoredRow& after) {
  if (before == nullptr) {
    return !table.referrers.empty() && after.view().insert_seq() != after.view().seq();
  }
  return std::ranges::any_of(table.referrers, [&](const catalog::ReferrerInfo& r) {
    const auto old = ValuesOf(table, *before, r.columns), now = ValuesOf(table, after, r.columns);
    return now && !(old && SameValues(*old, *now));
  });
}

// A value that is too long for a key names none.
bool AppendValues(const std::vector<Datum>& values, std::string* key) {
  return std::all_of(values.begin(), values.end(),
                     [key](const Datum& d) { return catalog::AppendIndexValue(d, key).ok(); });
}

ParentKey KeyOfValues(const catalog::TableInfo& table, const catalog::ReferenceInfo& r,
                      std::string_view owner, const std::vector<Datum>& values) {
  ParentKey parent;
  parent.table = r.table == 0 ? table.id : r.table;
  parent.is_entry = r.key != 0;
  parent.key = r.key == 0 ? storage::OwnerPrefix(parent.table, owner)
                          : storage::IndexPrefix(parent.table, r.key, owner);
  const bool is_key =
      r.key == 0 ? AppendKey(values.front(), &parent.key).ok() : AppendValues(values, &parent.key);
  if (!is_key) parent.key.clear();
  return parent;
}

uint16_t BitOfKey(size_t position) { return static_cast<uint16_t>(1U << (position % 16)); }

// BitOfKey of each key in which the rows differ. `keys`: the table's references, or its referrers.
template <typename Key>
Result<uint16_t> ChangedKeys(const std::vector<Key>& keys, const catalog::TableInfo& table,
                             std::string_view before, std::string_view after) {
  uint16_t changed = 0;
  if (keys.empty()) return changed;
  StoredRow old_row(table), new_row(table);
  KDB_RETURN_IF_ERROR(old_row.Set(before));
  KDB_RETURN_IF_ERROR(new_row.Set(after));
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto old = ValuesOf(table, old_row, keys[i].columns),
               now = ValuesOf(table, new_row, keys[i].columns);
    if (old && now ? !SameValues(*old, *now) : old.has_value() != now.has_value())
      changed |= BitOfKey(i);
  }
  return changed;
}

}  // namespace

std::optional<ParentKey> ParentKeyOf(const catalog::TableInfo& table,
                                     const catalog::ReferenceInfo& r, std::string_view owner,
                                     const StoredRow& row) {
  const auto values = ValuesOf(table, row, r.columns);
  if (!values) return std::nullopt;
  return KeyOfValues(table, r, owner, *values);
}

Result<bool> ChangesReference(const catalog::TableInfo& table, std::string_view before,
                              std::string_view after) {
  KDB_ASSIGN_OR_RETURN(const uint16_t changed, ChangedKeys(table.references, table, before, after));
  return changed != 0;
}

Result<uint16_t> ChangedReferredKeys(const catalog::TableInfo& table, std::string_view before,
                                     std::string_view after) {
  return ChangedKeys(table.referrers, table, before, after);
}

Status MissingParent(std::string_view table, const std::string& constraint) {
  return Status(
             ErrorCode::kConstraintViolation,
             fmt::format(R"(insert or update on table "{}" violates foreign key constraint "{}")",
                         table, constraint),
             Reason::kForeignKeyViolation)
      .About({.constraint = constraint});
}

Status References::Demand::Failure() const {
  if (referrers.empty()) return MissingParent(table, constraint);
  if (code == ErrorCode::kRetry) return {code, "rows were added that refer to a deleted row"};
  const std::string message = fmt::format(
      R"(update or delete on table "{}" violates foreign key constraint "{}": rows refer to it)",
      table, constraint);
  return Status(code, message, Reason::kForeignKeyViolation)
      .About({.constraint = constraint, .referred = referred, .referring = referring});
}

Status References::Change(const catalog::TableInfo& table, const IndexedRow& row,
                          const ChangeOptions& options) {
  StoredRow before(table), after(table);
  if (!row.before.empty()) KDB_RETURN_IF_ERROR(before.Set(row.before));
  if (!row.after.empty()) KDB_RETURN_IF_ERROR(after.Set(row.after));
  for (const catalog::ReferenceInfo& r : table.references) {
    if (row.after.empty()) break;
    const auto values = ValuesOf(table, after, r.columns);
    if (!values) continue;
    const auto old = row.before.empty() ? std::nullopt : ValuesOf(table, before, r.columns);
    const bool stays = old && SameValues(*old, *values);
    if (stays && !options.all_references) continue;
    demands_.push_back({KeyOfValues(table, r, row.owner, *values), {}, table.name, r.name});
    if (!stays) demands_.back().judged_at = options.judged_at;
  }
  if (!row.after.empty() && !table.owned() &&
      TakesKey(table, row.before.empty() ? nullptr : &before, after)) {
    NoteKeyTaken(table.id, after.view().seq());
  }
  for (const catalog::ReferrerInfo& r : table.referrers) {
    if (row.before.empty()) break;
    const auto values = ValuesOf(table, before, r.columns);
    if (!values) continue;
    const auto now = row.after.empty() ? std::nullopt : ValuesOf(table, after, r.columns);
    if (now && SameValues(*now, *values)) continue;
    Demand demand;
    // The statement has dealt with the rows that it saw.
    const uint16_t bit = BitOfKey(static_cast<size_t>(&r - table.referrers.data()));
    if (row.after.empty() && r.on_delete != OnDelete::kNothing &&
        (options.changed_keys & bit) == 0) {
      demand.code = ErrorCode::kRetry;
    }
    demand.table = table.name;
    demand.constraint = r.name;
    demand.referred = table.id;
    demand.referring = r.table == 0 ? table.id : r.table;
    demand.referrers = storage::IndexPrefix(demand.referring, r.entries, row.owner);
    if (!AppendValues(*values, &demand.referrers)) continue;
    // The same key may be there again.
    const std::optional<size_t> key = table.schema->primary_key();
    if (key && r.columns.size() == 1 && table.schema->column(*key).id == r.columns[0]) {
      demand.key.key = storage::OwnerPrefix(table.id, row.owner) + std::string(row.key);
    } else {
      const auto index = std::find_if(table.indexes.begin(), table.indexes.end(),
                                      [&](const catalog::IndexInfo& i) {
                                        return i.unique && i.plain() && i.columns == r.columns;
                                      });
      if (index == table.indexes.end()) continue;
      demand.key.is_entry = true;
      demand.key.key = storage::IndexPrefix(table.id, index->number, row.owner);
      if (!AppendValues(*values, &demand.key.key)) continue;
    }
    demands_.push_back(std::move(demand));
  }
  return {};
}

void References::NoteKeyTaken(TableId table, int64_t seq) {
  int64_t& last = key_taken_at_[table % key_taken_at_.size()];
  last = std::max(last, seq);
}

Result<References::Version> References::VersionOf(const std::string& key, KnownRows* known,
                                                  ReadAllowance* reads) const {
  const auto of = [](std::string_view row) -> Result<Version> {
    if (row.empty()) return Version();
    KDB_ASSIGN_OR_RETURN(const RowView view, RowView::Parse(row));
    return view.deleted() ? Version() : Version{view.seq(), view.insert_seq()};
  };
  if (const std::string_view* const written = overlay_->Find(key)) return of(*written);
  if (const auto at = known->find(key); at != known->end()) return at->second;
  std::string row;
  KDB_RETURN_IF_ERROR(state_->Get(Family::kRows, key, &row).status());
  KDB_RETURN_IF_ERROR(reads->Charge(row.size()));
  KDB_ASSIGN_OR_RETURN(const Version version, of(row));
  known->emplace(key, version);
  return version;
}

Result<bool> References::IsThere(const Demand& demand, KnownRows* known,
                                 ReadAllowance* reads) const {
  if (demand.key.key.empty()) return false;
  std::string holder;
  if (demand.key.is_entry) {
    KDB_ASSIGN_OR_RETURN(holder, entries_->Holder(demand.key.key));
    if (holder.empty() || !demand.judged_at) return !holder.empty();
    holder.insert(0, storage::OwnerPrefix(demand.key.table, ""));
  }
  KDB_ASSIGN_OR_RETURN(const Version parent,
                       VersionOf(demand.key.is_entry ? holder : demand.key.key, known, reads));
  if (parent.seq == 0) return false;
  if (!demand.judged_at || parent.seq <= *demand.judged_at || parent.seq > own_after_) return true;
  const int64_t key_taken_at = key_taken_at_[demand.key.table % key_taken_at_.size()];
  if (std::max(parent.insert_seq, key_taken_at) <= *demand.judged_at) return true;
  return Status(ErrorCode::kRetry, fmt::format("the row that \"{}\" refers to was made or replaced",
                                               demand.constraint));
}

Status References::CheckAtEnd(ReadAllowance* reads, std::unique_ptr<ReferrerSearch>* search) {
  const std::vector<Demand> demands = std::exchange(demands_, {});
  Status retry;
  bool unknown = false;
  KnownRows known;
  for (const Demand& demand : demands) {
    KDB_ASSIGN_OR_RETURN(const bool is_there, IsThere(demand, &known, reads));
    if (is_there) continue;
    if (!demand.referrers.empty()) {
      if (*search == nullptr)
        *search = std::make_unique<ReferrerSearch>(&state_->store(), entries_);
      KDB_ASSIGN_OR_RETURN(const ReferrerSearch::Found found, (*search)->Find(demand.referrers));
      unknown |= found == ReferrerSearch::Found::kUnknown;
      if (found != ReferrerSearch::Found::kYes) continue;
    }
    // Report first the violations that no retry can fix.
    if (demand.code != ErrorCode::kRetry) return demand.Failure();
    retry = demand.Failure();
  }
  return retry.ok() && unknown ? Status(ErrorCode::kPostponed, "") : retry;
}

}  // namespace kalamdb::shard
