// The part of Catalog that finds tables and keeps its cache current. The other parts are
// catalog_records.cc and catalog_snapshots.cc.
#include "catalog/catalog.h"

#include <utility>

#include "base/bytes.h"
#include "catalog/catalog_impl.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"

namespace kalamdb::catalog {

using storage::Family;

namespace {

Result<bool> VisitOutline(const Catalog::OutlineVisitor& visit, TableId id,
                          std::string_view record) {
  KDB_ASSIGN_OR_RETURN(const TableOutline outline, DecodeOutline(id, record));
  return visit(outline);
}

void CompareIndexes(const TableInfo& old, const TableInfo& current, Catalog::Update* update) {
  for (const IndexInfo& index : current.indexes) {
    if (!index.building && index.number > old.last_index)
      update->new_indexes.push_back(index.number);
  }
  for (const IndexInfo& index : old.indexes) {
    if (!std::ranges::contains(current.indexes, index.number, &IndexInfo::number))
      update->dropped_indexes.push_back(index.number);
  }
}

}  // namespace

Catalog::Catalog(storage::HotStore* store, size_t cache_bytes)
    : impl_(std::make_unique<Impl>(store, cache_bytes)) {}
Catalog::Catalog(storage::HotStore* store, const Catalog& below) : Catalog(store) {
  impl_->definitions = below.impl_->definitions;
  impl_->ready_moments = below.impl_->ready_moments;
  impl_->stages = true;
}
Catalog::~Catalog() = default;

bool Catalog::Keeps(std::string_view key) { return IsTableKey(key) || IsViewKey(key); }

Catalog::Update Catalog::PrepareUpdate(const MetaRecordChange& change) {
  using Kind = Update::Kind;
  Update update;
  if (IsViewKey(change.key)) return update;
  const TableId id = update.id = TableOfKey(change.key);
  update.kind = !change.after ? Kind::kDrop : change.before ? Kind::kAlter : Kind::kCreate;
  TablePtr old;
  if (change.before) {
    old = impl_->cache.Find(id);
    if (old == nullptr) {
      // It is only compared, so its expressions stay unbound.
      const auto decoded = DecodeTable(id, *change.before, &impl_->interner);
      if (decoded.ok()) old = *decoded;
    }
    update.former = FormerTable{id, old == nullptr || old->schema->has_files()};
  }
  if (!change.after) return update;
  std::shared_ptr<TableInfo> own;
  update.current = impl_->prepared.Take(id, *change.after);
  if (update.current == nullptr) update.current = own = impl_->Decode(id, *change.after);
  if (old == nullptr || update.current == nullptr) return update;
  CompareIndexes(*old, *update.current, &update);
  if (update.new_indexes.empty()) return update;
  if (own == nullptr) update.current = own = impl_->Decode(id, *change.after);
  update.unpublished = own.get();
  return update;
}

void Catalog::Publish(const Update& update) {
  using Kind = Update::Kind;
  if (update.kind == Kind::kView) {
    impl_->views_version.fetch_add(1, std::memory_order_release);
    impl_->unreported_view = true;
    return;
  }
  if (update.kind == Kind::kDrop) {
    impl_->ready_moments->Forget(update.id);
    if (std::exchange(impl_->emptied, 0) == update.id) return;  // told with its successor
  }
  for (const uint32_t index : update.dropped_indexes)
    impl_->ready_moments->Forget(update.id, index);
  for (const uint32_t index : update.new_indexes) NoteIndexReady(update.id, index);
  if (update.unpublished != nullptr) impl_->ready_moments->CopyInto(update.unpublished);
  std::optional<FormerTable> former = update.former;
  const TablePtr& current = update.current;
  if (update.kind == Kind::kCreate && current != nullptr && current->emptied_id != 0) {
    impl_->emptied = current->emptied_id;
    if (const TablePtr old = impl_->cache.Find(current->emptied_id))
      former = FormerTable{old->id, old->schema->has_files()};
    impl_->cache.Replace(current->emptied_id, nullptr);
  }
  impl_->cache.Replace(update.id, current);
  if (former) impl_->unreported.emplace_back(*former, current);
}

void Catalog::ReportChanges() {
  for (const auto& [old, current] : std::exchange(impl_->unreported, {})) {
    if (impl_->on_changed) impl_->on_changed(old, current);
  }
  if (std::exchange(impl_->unreported_view, false) && impl_->on_view_changed) {
    impl_->on_view_changed();
  }
}

void Catalog::NoteIndexReady(TableId id, uint32_t index) {
  impl_->ready_moments->Note(id, index, impl_->store->GetSnapshot()->moment().sequence);
}

Result<TablePtr> Catalog::FindTable(std::string_view ns, std::string_view name) {
  if (TablePtr table = impl_->cache.Find(ns, name)) return table;
  return impl_->Load([&](const storage::Snapshot& snapshot) -> Result<std::shared_ptr<TableInfo>> {
    KDB_ASSIGN_OR_RETURN(const TableId id, TableIdAt(ns, name, snapshot));
    if (id == 0) return Status(ErrorCode::kTableNotFound, fmt::format("{}.{}", ns, name));
    return impl_->ReadTable(id, snapshot, &impl_->interner);
  });
}

Result<TableId> Catalog::TableIdAt(std::string_view ns, std::string_view name,
                                   const storage::Snapshot& snapshot) const {
  std::string id;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       impl_->store->Get(Family::kMeta, TableNameKey(ns, name), &snapshot, &id));
  if (!found) return TableId{0};
  if (id.size() != sizeof(TableId)) return Corruption("table name entry is damaged");
  return LoadBigEndian32(id.data());
}

Result<TablePtr> Catalog::TableAt(TableId id, const storage::Snapshot& snapshot) const {
  KDB_ASSIGN_OR_RETURN(TablePtr table, impl_->ReadTable(id, snapshot, nullptr));
  return table;
}

Result<TablePtr> Catalog::FindTableById(TableId id) {
  if (TablePtr table = impl_->cache.Find(id)) return table;
  return impl_->Load([&](const storage::Snapshot& snapshot) {
    return impl_->ReadTable(id, snapshot, &impl_->interner);
  });
}

Result<TablePtr> Catalog::FindTableOrNull(TableId id) {
  Result<TablePtr> found = FindTableById(id);
  if (found.code() == ErrorCode::kTableNotFound) return TablePtr();
  return found;
}

Status Catalog::ForEachOutline(std::string_view ns, const OutlineVisitor& visit) const {
  return WalkTableRecords(ns, std::bind_front(VisitOutline, std::cref(visit)));
}

Status Catalog::ForEachOutlineAt(const storage::Snapshot& snapshot, std::string_view ns,
                                 const OutlineVisitor& visit) const {
  return WalkTableRecordsAt(snapshot, ns, std::bind_front(VisitOutline, std::cref(visit)));
}

Status Catalog::ForEachTable(std::string_view ns, const OutlinePredicate& wanted,
                             const TableVisitor& visit) const {
  return WalkTableRecords(ns, [&](TableId id, std::string_view record) -> Result<bool> {
    KDB_ASSIGN_OR_RETURN(const TableOutline outline, DecodeOutline(id, record));
    if (!wanted(outline)) return true;
    KDB_ASSIGN_OR_RETURN(const auto table, DecodeTable(id, record, nullptr));
    return visit(*table);
  });
}

Status Catalog::WalkTableRecords(std::string_view ns, const TableRecordVisitor& visit) const {
  return WalkTableRecordsAt(*impl_->store->GetSnapshot(), ns, visit);
}

Status Catalog::WalkTableRecordsAt(const storage::Snapshot& snapshot, std::string_view ns,
                                   const TableRecordVisitor& visit) const {
  const std::string prefix = TableNamePrefix(ns);
  storage::Iterator it =
      impl_->store->NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), &snapshot);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    if (it.value().size() != sizeof(TableId)) return Corruption("table name entry is damaged");
    const TableId id = LoadBigEndian32(it.value().data());
    KDB_ASSIGN_OR_RETURN(const std::string record, impl_->ReadTableRecord(id, snapshot));
    KDB_ASSIGN_OR_RETURN(const bool more, visit(id, record));
    if (!more) return {};
  }
  return it.status();
}

Result<size_t> Catalog::CountTables(std::string_view ns) {
  size_t n = 0;
  KDB_RETURN_IF_ERROR(WalkRecords(TableNamePrefix(ns), [&](std::string_view, std::string_view) {
    ++n;
    return Status();
  }));
  return n;
}

Result<Catalog::Record> Catalog::ReadRecord(std::string_view key) const {
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found, impl_->store->Get(Family::kMeta, key, nullptr, &value));
  return found ? Record(std::move(value)) : Record();
}

Status Catalog::WalkRecords(const std::string& prefix, const RecordVisitor& visit) const {
  storage::Iterator it =
      impl_->store->NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), nullptr);
  for (it.SeekToFirst(); it.Valid(); it.Next()) KDB_RETURN_IF_ERROR(visit(it.key(), it.value()));
  return it.status();
}

uint64_t Catalog::views_version() const {
  return impl_->views_version.load(std::memory_order_acquire);
}

DdlLock& Catalog::ddl_lock() { return impl_->ddl; }

Status Catalog::PutTable(const std::shared_ptr<TableInfo>& table, storage::WriteBatch* batch,
                         bool has_grown) {
  KDB_RETURN_IF_ERROR(Complete(table.get()));
  std::string record = EncodeTable(*table);
  if (has_grown && record.size() > Impl::kMaxTableRecordBytes) {
    return InvalidOperation(fmt::format("Table {} has had {} versions, which is all it may have",
                                        table->qualified(), table->versions.size() - 1));
  }
  batch->Put(Family::kMeta, TableKey(table->id), record);
  if (!impl_->stages) impl_->prepared.Add(table, std::move(record));
  return {};
}

Result<TableId> Catalog::NextTableId() const {
  KDB_ASSIGN_OR_RETURN(const int64_t last, ReadCounter(*impl_->store, CounterKey(kTableIdCounter)));
  // The last id stays free: a table's rows end where those of the next id begin.
  if (last >= UINT32_MAX - 1) return InternalError("all table ids are used up");
  return static_cast<TableId>(last + 1);
}

Result<SchemaPtr> Catalog::ShareSchema(const Schema& schema) {
  std::string columns;
  EncodeColumns(schema, &columns);
  return impl_->interner.Intern(schema.version(), columns);
}

void Catalog::set_on_table_changed(
    std::function<void(const FormerTable& old, const TablePtr& current)> f) {
  impl_->on_changed = std::move(f);
}

void Catalog::set_on_view_changed(std::function<void()> f) {
  impl_->on_view_changed = std::move(f);
}

void Catalog::set_term_binder(TermBinder binder) { impl_->bind_terms = std::move(binder); }

Status Catalog::Complete(TableInfo* table) const { return impl_->Complete(table); }

Status Catalog::CompleteStored(TableInfo* table) const { return impl_->CompleteStored(table); }

void Catalog::set_definition_share(DefinitionShare share) {
  impl_->definitions->set_share(std::move(share));
}

void Catalog::TrimCache() {
  impl_->prepared.Trim();
  impl_->cache.Trim();
  impl_->interner.Trim();
}

size_t Catalog::cached_tables() const { return impl_->cache.cached(); }

size_t Catalog::memory_bytes() const {
  return impl_->cache.memory_bytes() + impl_->interner.memory_bytes();
}

}  // namespace kalamdb::catalog
