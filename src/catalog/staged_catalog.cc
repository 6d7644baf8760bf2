#include "catalog/staged_catalog.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "catalog/conflicts.h"
#include "catalog/meta_keys.h"
#include "catalog/records.h"
#include "catalog/table_record.h"
#include "catalog/table_rules.h"

namespace kalamdb::catalog {

using storage::BatchedWrite;
using storage::Family;
using storage::WriteKind;

namespace {

// Gives the time `millis` to those versions after `committed` in which a column's name goes or
// changes its meaning. None of them adds a column, whose DEFAULT NOW() would be that time.
void DateReplacedColumns(uint32_t committed, int64_t millis, TableInfo* table) {
  for (uint32_t version = committed + 1; version <= table->schema->version(); ++version) {
    if (ReplacesColumns(*table->version(version - 1), *table->version(version))) {
      table->version_millis[version - 1] = millis;
    }
  }
}

void KeepReadyMoments(const TableInfo& former, TableInfo* table) {
  for (IndexInfo& index : table->indexes) {
    const auto same = std::ranges::find(former.indexes, index.number, &IndexInfo::number);
    if (same != former.indexes.end()) index.ready_moment = same->ready_moment;
  }
}

}  // namespace

StagedCatalog::StagedCatalog(Catalog* below, storage::HotStore* store,
                             std::function<Result<TableId>()> take_id)
    : Catalog(store, *below), below_(below), take_id_(std::move(take_id)) {
  set_term_binder([below](TableInfo* table) { return below->Complete(table); });
}

Result<TablePtr> StagedCatalog::FindTable(std::string_view ns, std::string_view name) {
  const auto named = records_.find(TableNameKey(ns, name));
  if (named == records_.end()) {
    KDB_ASSIGN_OR_RETURN(const TablePtr table, below_->FindTable(ns, name));
    return IsStaged(table->id) ? FindTableById(table->id) : table;
  }
  if (!named->second) return Status(ErrorCode::kTableNotFound, fmt::format("{}.{}", ns, name));
  return FindTableById(LoadBigEndian32(named->second->data()));
}

Result<TablePtr> StagedCatalog::FindTableById(TableId id) {
  const auto staged = tables_.find(id);
  if (staged == tables_.end()) return below_->FindTableById(id);
  if (staged->second.now != nullptr) return staged->second.now;
  return Status(ErrorCode::kTableNotFound, fmt::format("#{}", id));
}

Status StagedCatalog::CheckNamesMeantTheSame(const TableInfo& table,
                                             const storage::Snapshot& snapshot,
                                             WorkMeter* work) const {
  // The transaction knows what it has replaced itself.
  const auto staged = tables_.find(table.id);
  const TableInfo* const committed =
      staged == tables_.end() ? &table : staged->second.committed.get();
  return committed == nullptr ? Status()
                              : below_->CheckNamesMeantTheSame(*committed, snapshot, work);
}

Status StagedCatalog::WalkTableRecords(std::string_view ns, const TableRecordVisitor& visit) const {
  bool wanted = true;
  return WalkRecords(TableNamePrefix(ns), [&](std::string_view, std::string_view value) -> Status {
    if (!wanted) return {};
    if (value.size() != sizeof(TableId)) return Corruption("table name entry is damaged");
    const TableId id = LoadBigEndian32(value.data());
    KDB_ASSIGN_OR_RETURN(const Record record, ReadRecord(TableKey(id)));
    if (!record) return {};  // somebody has dropped it during the walk
    KDB_ASSIGN_OR_RETURN(wanted, visit(id, *record));
    return {};
  });
}

Result<Catalog::Record> StagedCatalog::ReadRecord(std::string_view key) const {
  const auto staged = records_.find(key);
  if (staged == records_.end()) return below_->ReadRecord(key);
  return staged->second;
}

Status StagedCatalog::WalkRecords(const std::string& prefix, const RecordVisitor& visit) const {
  auto own = records_.lower_bound(prefix);
  const auto visit_own_before = [&](std::string_view end) -> Status {
    for (; own != records_.end() && own->first < end; ++own) {
      if (own->second) KDB_RETURN_IF_ERROR(visit(own->first, *own->second));
    }
    return {};
  };
  const auto merge = [&](std::string_view key, std::string_view value) -> Status {
    KDB_RETURN_IF_ERROR(visit_own_before(key));
    return records_.contains(key) ? Status() : visit(key, value);
  };
  KDB_RETURN_IF_ERROR(below_->WalkRecords(prefix, merge));
  return visit_own_before(storage::PrefixEnd(prefix));
}

Status StagedCatalog::RelyOn(const std::string& key) {
  if (replaced_.contains(key)) return {};
  KDB_ASSIGN_OR_RETURN(Record committed, below_->ReadRecord(key));
  bytes_ += key.size() + (committed ? committed->size() : 0);
  replaced_.emplace(key, std::move(committed));
  return {};
}

void StagedCatalog::RelyOnIndexName(const std::string& ns, const std::string& name) {
  if (index_names_[ns].insert(name).second) bytes_ += sizeof name + name.size();
}

Result<bool> StagedCatalog::ChangesAlone(const std::string& key) const {
  const auto before = replaced_.find(key);
  if (before == replaced_.end() || !records_.contains(key)) return false;
  KDB_ASSIGN_OR_RETURN(const Record now, below_->ReadRecord(key));
  return now == before->second;
}

Status StagedCatalog::Stage(const MetaChange& change, Role caller) {
  Status status;
  change.batch.ForEach([&](const BatchedWrite& w) {
    if (status.ok()) status = StageWrite(w, caller);
  });
  change.batch.ForEach([&](const BatchedWrite& w) {
    if (status.ok() && IsTypeKey(w.key)) status = NoteChangedType(std::string(w.key));
  });
  return status;
}

Status StagedCatalog::NoteChangedType(const std::string& key) {
  const auto before = replaced_.find(key);
  if (before == replaced_.end() || !before->second) return {};
  KDB_ASSIGN_OR_RETURN(const TypeInfo former, DecodeType(*before->second));
  KDB_ASSIGN_OR_RETURN(const auto now, FindType(former.ns, former.name));
  if (!now || now->definition != former.definition)
    changed_types_.insert(former.ns + "." + former.name);
  return {};
}

Status StagedCatalog::StageWrite(const BatchedWrite& w, Role caller) {
  if (w.kind == WriteKind::kDeleteRange) {
    ranges_.DeleteRange(w.family, w.key, w.value);
    return {};
  }
  // The id was taken for good.
  if (w.key == CounterKey(kTableIdCounter)) return {};
  std::string key(w.key);
  if (IsTableKey(key) || IsTableNameKey(key) || IsViewKey(key) || IsDependencyKey(key)) {
    KDB_RETURN_IF_ERROR(RelyOn(key));
  }
  if (IsTableKey(key)) KDB_RETURN_IF_ERROR(StageTable(w, caller));
  bytes_ += key.size() + w.value.size();
  records_[std::move(key)] = w.kind == WriteKind::kPut ? Record(w.value) : Record();
  return {};
}

Status StagedCatalog::StageTable(const BatchedWrite& w, Role caller) {
  const TableId id = TableOfKey(w.key);
  const auto known = tables_.find(id);
  StagedTable staged;
  if (w.kind == WriteKind::kPut) {
    KDB_ASSIGN_OR_RETURN(const auto decoded, DecodeTable(id, w.value, nullptr));
    KDB_RETURN_IF_ERROR(CompleteStored(decoded.get()));
    KDB_RETURN_IF_ERROR(decoded->charge.CheckShare(caller));
    // The catalog forgets when an index became ready once somebody else drops it.
    if (known != tables_.end() && known->second.now != nullptr)
      KeepReadyMoments(*known->second.now, decoded.get());
    staged.now = decoded;
  }
  if (known != tables_.end()) {
    known->second.now = std::move(staged.now);
    return {};
  }
  if (replaced_.find(w.key)->second) {
    KDB_ASSIGN_OR_RETURN(staged.committed, below_->FindTableById(id));
    KDB_RETURN_IF_ERROR(staged.committed->charge.CheckShare(caller));
    // The change of a type has staged all tables that had it then.
    for (const CheckInfo& check : staged.committed->checks) {
      if (changed_types_.contains(check.type))
        return ChangedByOthers("a table with type " + check.type);
    }
  } else if (staged.now != nullptr) {
    const auto former = tables_.find(staged.now->emptied_id);
    const bool was_staged = former != tables_.end() && former->second.committed == nullptr;
    staged.empties = was_staged ? former->second.empties : staged.now->emptied_id;
  }
  tables_.emplace(id, std::move(staged));
  return {};
}

Status StagedCatalog::CheckPlace(const std::string& ns, const std::string& name) {
  KDB_ASSIGN_OR_RETURN(const auto found, FindNamespace(ns));
  if (!found) {
    if (records_.contains(NamespaceKey(ns))) return ChangedByOthers("namespace " + ns);
    return HappenedSinceBegin(fmt::format("namespace '{}' was dropped", ns));
  }
  int holders = 0;
  for (const std::string& key :
       {TableNameKey(ns, name), ViewKey(ns, name), SequenceKey(ns, name)}) {
    KDB_ASSIGN_OR_RETURN(const Record record, ReadRecord(key));
    if (record) ++holders;
  }
  return holders > 1 ? ChangedByOthers(ns + "." + name) : Status();
}

Status StagedCatalog::CheckDependencies(const TableOutline& table) {
  KDB_RETURN_IF_ERROR(CheckPlace(table.ns, table.name));
  KDB_ASSIGN_OR_RETURN(const auto storage, FindStorage(table.options.storage_id));
  if (!storage && table.needs_storage()) {
    return HappenedSinceBegin(fmt::format("storage '{}' was dropped", table.options.storage_id));
  }
  for (const ColumnSequence& copy : table.sequences) {
    KDB_ASSIGN_OR_RETURN(const auto sequence, FindSequence(copy.sequence.ns, copy.sequence.name));
    if (sequence != copy.sequence) {
      return ChangedByOthers(fmt::format("sequence {}", copy.sequence.qualified()));
    }
  }
  for (const CheckInfo& check : table.checks) {
    if (check.type.empty()) continue;
    const size_t dot = check.type.find('.');
    const std::string ns = check.type.substr(0, dot), name = check.type.substr(dot + 1);
    KDB_ASSIGN_OR_RETURN(const auto type, FindType(ns, name));
    KDB_ASSIGN_OR_RETURN(const auto committed, below_->FindType(ns, name));
    // ALTER TYPE has staged all tables that had the type then.
    const bool missed = type && committed && type->definition != committed->definition &&
                        !tables_.contains(table.id);
    if (!type || missed) return ChangedByOthers("a table with type " + check.type);
  }
  return {};
}

Status StagedCatalog::CheckIndexNames() {
  for (const auto& [ns, names] : index_names_) {
    std::set<std::string> seen;
    KDB_RETURN_IF_ERROR(
        ForEachOutline(ns, [&, &wanted = names](const TableOutline& table) -> Result<bool> {
          for (const IndexInfo& index : table.indexes) {
            // The index of a foreign key has the key's name, which counts only within its table.
            if (!wanted.contains(index.name) || table.BelongsToReference(index)) continue;
            if (!seen.insert(index.name).second) return ChangedByOthers("index " + index.name);
          }
          return true;
        }));
  }
  return {};
}

Status StagedCatalog::CheckConflicts() {
  bool only_tables = true, concerns_all_tables = false;
  for (const auto& [key, before] : replaced_) {
    KDB_ASSIGN_OR_RETURN(const Record now, below_->ReadRecord(key));
    const bool of_table = IsTableKey(key) || IsTableNameKey(key);
    if (now != before) {
      return ChangedByOthers(of_table ? "a table that the transaction creates, alters or drops"
                                      : "a namespace, view, type or sequence of the transaction");
    }
    only_tables &= of_table;
    concerns_all_tables |= before && IsDependencyKey(key) && records_.contains(key);
  }
  for (const auto& [id, table] : tables_) {
    if (table.now != nullptr) KDB_RETURN_IF_ERROR(CheckDependencies(*table.now));
  }
  KDB_RETURN_IF_ERROR(CheckIndexNames());
  if (only_tables) return {};
  const auto check_place = [this](const auto& one) -> Result<bool> {
    KDB_RETURN_IF_ERROR(CheckPlace(one.ns, one.name));
    return true;
  };
  KDB_RETURN_IF_ERROR(ForEachView(check_place));
  KDB_RETURN_IF_ERROR(ForEachType(check_place));
  KDB_RETURN_IF_ERROR(ForEachSequence(check_place));
  if (!concerns_all_tables) return {};
  std::set<std::string> owned_sequences;
  return ForEachOutline("", [&](const TableOutline& table) -> Result<bool> {
    KDB_RETURN_IF_ERROR(CheckDependencies(table));
    // OWNED BY changes only tables, so the record of the sequence does not show a rival.
    for (const ColumnSequence& its : table.sequences) {
      const std::string key = SequenceKey(its.sequence.ns, its.sequence.name);
      if (its.owned && records_.contains(key) && !owned_sequences.insert(key).second)
        return ChangedByOthers("the owner of sequence " + its.sequence.qualified());
    }
    return true;
  });
}

bool StagedCatalog::ReplacesRows(const StagedTable& staged) const {
  if (staged.now == nullptr) return false;
  const TableInfo& table = *staged.now;
  if (staged.empties != 0) return true;
  const bool has_new_name = staged.committed == nullptr || staged.committed->name != table.name;
  return has_new_name && (HadRecord(TableNameKey(table.ns, table.name)) ||
                          HadRecord(ViewKey(table.ns, table.name)));
}

bool StagedCatalog::HadRecord(const std::string& key) const {
  const auto former = replaced_.find(key);
  return former != replaced_.end() && former->second;
}

Result<std::string> StagedCatalog::DatedView(const std::string& key, const std::string& record,
                                             int64_t replaced_millis) {
  KDB_ASSIGN_OR_RETURN(ViewInfo view, DecodeView(record));
  const bool replaces = HadRecord(key) ? *replaced_.find(key)->second != record
                                       : HadRecord(TableNameKey(view.ns, view.name));
  if (replaces) view.created_millis = replaced_millis;
  return EncodeView(view);
}

Result<MetaChange> StagedCatalog::Combine(int64_t replaced_millis) {
  KDB_RETURN_IF_ERROR(CheckConflicts());
  std::set<TableId> emptied;
  for (const auto& [id, staged] : tables_) {
    if (staged.now != nullptr) emptied.insert(staged.empties);
  }
  MetaChange change;
  change.resume_millis = replaced_millis;
  for (const auto& [key, value] : records_) {
    if (IsTableKey(key) && (value || emptied.contains(TableOfKey(key)))) continue;
    if (value && IsViewKey(key)) {
      KDB_ASSIGN_OR_RETURN(const std::string view, DatedView(key, *value, replaced_millis));
      change.batch.Put(Family::kMeta, key, view);
    } else if (value) {
      change.batch.Put(Family::kMeta, key, *value);
    } else if (const auto it = replaced_.find(key); it == replaced_.end() || it->second) {
      change.batch.Delete(Family::kMeta, key);
    }
  }
  for (const auto& [id, staged] : tables_) {
    if (staged.now == nullptr) continue;
    TableInfo table = *staged.now;
    for (IndexInfo& index : table.indexes) index.building &= !staged.IsNew(index);
    if (staged.committed == nullptr) {
      table.emptied_id = staged.empties;
    } else {
      DateReplacedColumns(staged.committed->schema->version(), replaced_millis, &table);
      // New readers must not resume from before the commit, which may delete rows.
      if (table.policies_millis != staged.committed->policies_millis)
        table.policies_millis = std::max(table.policies_millis, replaced_millis);
    }
    if (ReplacesRows(staged)) table.replaced_millis = replaced_millis;
    change.batch.Put(Family::kMeta, TableKey(id), EncodeTable(table));
    // Catalog::Publish expects an emptied table right behind its successor.
    if (staged.empties != 0) change.batch.Delete(Family::kMeta, TableKey(staged.empties));
  }
  if (!EmptiesTable()) change.batch.Append(ranges_);
  return change;
}

MetaChange StagedCatalog::Leftovers() const {
  MetaChange change;
  if (EmptiesTable()) change.batch.Append(ranges_);
  return change;
}

bool StagedCatalog::EmptiesTable() const {
  return std::ranges::any_of(tables_, [](const auto& staged) {
    return staged.second.now != nullptr && staged.second.empties != 0;
  });
}

std::vector<std::string> StagedCatalog::GrownNamespaces() const {
  std::vector<std::string> grown;
  for (const auto& [id, table] : tables_) {
    if (table.now != nullptr && table.committed == nullptr) grown.push_back(table.now->ns);
  }
  std::sort(grown.begin(), grown.end());
  grown.erase(std::unique(grown.begin(), grown.end()), grown.end());
  return grown;
}

}  // namespace kalamdb::catalog
