#include "catalog/catalog.h"

#include <atomic>
#include <map>

#include "base/bytes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "catalog/prepared_tables.h"
#include "catalog/ready_moments.h"
#include "catalog/records.h"
#include "catalog/schema_interner.h"
#include "catalog/table_cache.h"
#include "catalog/table_record.h"
#include "catalog/table_writes.h"

namespace kalamdb::catalog {
namespace {

using storage::Family;

// A table's record holds every version of its schema, and each ALTER writes it anew.
constexpr size_t kMaxTableRecordBytes = 4 << 20;
// How often a load may be overtaken by DDL statements before it gives up.
constexpr int kMaxLoads = 32;

// Makes the table a referrer of itself for those of `references` that stay within it.
void AddOwnReferrers(const std::vector<ReferenceInfo>& references, TableInfo* table) {
  for (const ReferenceInfo& r : references) {
    if (r.table != 0) continue;
    table->referrers.push_back({r.name, 0, r.entries, table->KeyColumns(r.key), r.on_delete});
  }
}

TableInfo WithoutReferencesOf(TableInfo table, const TableInfo& other) {
  for (const ReferenceInfo& known : other.references) {
    std::erase_if(table.references, [&](const ReferenceInfo& r) { return r.name == known.name; });
  }
  return table;
}

Status NoSuchNamespace(std::string_view ns) {
  return NotFound(fmt::format("Namespace '{}' not found", ns), Reason::kUndefinedNamespace);
}

Status StaleTable(const TableInfo& table) {
  return {ErrorCode::kRetry, fmt::format("table {} changed", table.qualified())};
}

bool SameVersionAndColumns(const Schema& a, const Schema& b) {
  if (a.version() != b.version()) return false;
  std::string x, y;
  EncodeColumns(a, &x);
  EncodeColumns(b, &y);
  return x == y;
}

}  // namespace

struct Catalog::Impl {
  Impl(storage::HotStore* s, size_t cache_bytes) : store(s), cache(kMaxCachedTables, cache_bytes) {}

  storage::HotStore* store;
  SchemaInterner interner;
  TableCache cache;
  std::mutex ddl;
  std::function<void(const TableInfo&, const TablePtr&)> on_changed;
  std::function<void()> on_view_changed;
  TermBinder bind_terms;
  std::atomic<uint64_t> views_version{0};
  // Commit thread only: the table that the last reported table replaced; 0: none.
  TableId emptied = 0;

  PreparedTables prepared{kMaxTableRecordBytes};

  ReadyMoments ready_moments;

  // Sets what a record does not hold.
  Status Complete(TableInfo* table) const {
    ready_moments.CopyInto(table);
    const bool has_terms = !std::ranges::all_of(table->indexes, &IndexInfo::plain) ||
                           std::ranges::any_of(table->routes, [](const RouteInfo& r) {
                             return !r.filter.text.empty();
                           });
    if (!has_terms) return {};
    return bind_terms ? bind_terms(table) : InternalError("nobody binds expressions of indexes");
  }

  // A table that is stored can be read and dropped, even if one of its expressions cannot be bound.
  Status CompleteStored(TableInfo* table) const {
    const Status status = Complete(table);
    return table->CheckBound().ok() ? status : Status();
  }

  // `bounded`: the record has grown. A change that does not enlarge it is never refused.
  Status PutTable(const std::shared_ptr<TableInfo>& table, storage::WriteBatch* batch,
                  bool bounded = false) {
    KDB_RETURN_IF_ERROR(Complete(table.get()));
    std::string record = EncodeTable(*table);
    if (bounded && record.size() > kMaxTableRecordBytes) {
      return InvalidOperation(fmt::format("Table {} has had {} versions, which is all it may have",
                                          table->qualified(), table->versions.size() - 1));
    }
    batch->Put(Family::kMeta, TableKey(table->id), record);
    prepared.Add(table, std::move(record));
    return {};
  }

  // Null: the record cannot be read.
  TablePtr Decode(TableId id, std::string_view record) {
    const auto decoded = DecodeTable(id, record, &interner);
    return decoded.ok() && CompleteStored(decoded->get()).ok() ? TablePtr(*decoded) : nullptr;
  }

  // Reads until no DDL statement came between. `read` gets a snapshot and returns the table.
  template <typename Read>
  Result<TablePtr> Load(Read&& read) {
    for (int i = 0; i < kMaxLoads; ++i) {
      const uint64_t epoch = cache.epoch();
      const storage::SnapshotPtr snapshot = store->GetSnapshot();
      KDB_ASSIGN_OR_RETURN(const std::shared_ptr<TableInfo> loaded, read(*snapshot));
      if (TablePtr table = cache.Insert(loaded, epoch)) return table;
    }
    return Status(ErrorCode::kUnavailable, "the catalog is changing too fast to be read");
  }

  Result<std::shared_ptr<TableInfo>> ReadTable(TableId id, const storage::Snapshot& snapshot,
                                               SchemaInterner* schemas) const {
    std::string record;
    KDB_ASSIGN_OR_RETURN(const bool found,
                         store->Get(Family::kMeta, TableKey(id), &snapshot, &record));
    if (!found) return Status(ErrorCode::kTableNotFound, fmt::format("#{}", id));
    KDB_ASSIGN_OR_RETURN(std::shared_ptr<TableInfo> table, DecodeTable(id, record, schemas));
    // Without shared schemas it is for a list, and nobody writes rows with it.
    if (schemas != nullptr) KDB_RETURN_IF_ERROR(CompleteStored(table.get()));
    return table;
  }

  // Ids of the tables of `ns` (all when empty) in order of names.
  Status WalkNames(std::string_view ns, const storage::Snapshot* snapshot,
                   const std::function<bool(TableId)>& visit) const {
    const std::string prefix = TableNamePrefix(ns);
    storage::Iterator it =
        store->NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), snapshot);
    for (it.SeekToFirst(); it.Valid(); it.Next()) {
      if (it.value().size() != sizeof(TableId)) return Corruption("table name entry is damaged");
      if (!visit(LoadBigEndian32(it.value().data()))) return Status::Ok();
    }
    return it.status();
  }

  Result<TableId> NextTableId() const {
    KDB_ASSIGN_OR_RETURN(const int64_t last, ReadCounter(*store, CounterKey(kTableIdCounter)));
    // The last id stays free: a table's rows end where those of the next id begin.
    if (last >= UINT32_MAX - 1) return InternalError("all table ids are used up");
    return static_cast<TableId>(last + 1);
  }

  // The shared copy of a schema that came from outside.
  Result<SchemaPtr> Share(const Schema& schema) {
    std::string columns;
    EncodeColumns(schema, &columns);
    return interner.Intern(schema.version(), columns);
  }
};

Catalog::Catalog(storage::HotStore* store, size_t cache_bytes)
    : impl_(std::make_unique<Impl>(store, cache_bytes)) {}
Catalog::~Catalog() = default;

Result<MetaChange> Catalog::PrepareFirstRecords(const LocalStorage& local, int64_t now_millis) {
  MetaChange change;
  KDB_ASSIGN_OR_RETURN(const bool there, Exists(NamespaceKey("default")));
  if (there) {
    // The data directory may have been moved, or come from a backup.
    KDB_ASSIGN_OR_RETURN(std::optional<StorageInfo> known, FindStorage(kLocalStorage));
    if (!known || known->base_directory == local.base_directory) return change;
    known->base_directory = local.base_directory;
    change.batch.Put(Family::kMeta, StorageKey(known->id), EncodeStorage(*known));
    return change;
  }
  for (const char* name : {"default", "dba"}) {
    NamespaceInfo ns;
    ns.name = name;
    ns.created_millis = now_millis;
    change.batch.Put(Family::kMeta, NamespaceKey(ns.name), EncodeNamespace(ns));
  }
  StorageInfo storage;
  storage.id = kLocalStorage;
  storage.name = "Local Filesystem";
  storage.description = "Default local filesystem storage";
  storage.type = "filesystem";
  storage.base_directory = local.base_directory;
  storage.shared_template = local.shared_template;
  storage.user_template = local.user_template;
  storage.created_millis = storage.updated_millis = now_millis;
  change.batch.Put(Family::kMeta, StorageKey(storage.id), EncodeStorage(storage));
  return change;
}

bool Catalog::Keeps(std::string_view key) const { return IsTableKey(key) || IsViewKey(key); }

void Catalog::OnRecordChanged(const MetaRecordChange& change) {
  if (IsViewKey(change.key)) {
    impl_->views_version.fetch_add(1, std::memory_order_release);
    if (impl_->on_view_changed) impl_->on_view_changed();
    return;
  }
  const TableId id = TableOfKey(change.key);
  if (!change.after) impl_->ready_moments.Forget(id);
  if (!change.after && std::exchange(impl_->emptied, 0) == id) return;  // told with its successor
  TablePtr old = impl_->cache.Find(id);
  if (old == nullptr && change.before) old = impl_->Decode(id, *change.before);
  TablePtr current;
  if (change.after) {
    current = impl_->prepared.Take(id, *change.after);
    if (current == nullptr) current = impl_->Decode(id, *change.after);
    if (old != nullptr && current != nullptr && NoteNewIndexes(*old, *current)) {
      current = impl_->Decode(id, *change.after);
    }
  }
  if (!change.before && current != nullptr && current->emptied_id != 0) {
    impl_->emptied = current->emptied_id;
    old = impl_->cache.Find(current->emptied_id);
    impl_->cache.Replace(current->emptied_id, nullptr);
  }
  impl_->cache.Replace(id, current);
  if (old != nullptr && impl_->on_changed) impl_->on_changed(*old, current);
}

bool Catalog::NoteNewIndexes(const TableInfo& old, const TableInfo& current) {
  bool any = false;
  for (const IndexInfo& index : current.indexes) {
    if (index.building || index.number <= old.last_index) continue;
    NoteIndexReady(current.id, index.number);
    any = true;
  }
  return any;
}

void Catalog::NoteIndexReady(TableId id, uint32_t index) {
  impl_->ready_moments.Note(id, index, impl_->store->GetSnapshot()->moment().sequence);
}

Result<TablePtr> Catalog::FindTable(std::string_view ns, std::string_view name) {
  if (TablePtr table = impl_->cache.Find(ns, name)) return table;
  return impl_->Load([&](const storage::Snapshot& snapshot) -> Result<std::shared_ptr<TableInfo>> {
    std::string id;
    KDB_ASSIGN_OR_RETURN(const bool found,
                         impl_->store->Get(Family::kMeta, TableNameKey(ns, name), &snapshot, &id));
    if (!found) return Status(ErrorCode::kTableNotFound, fmt::format("{}.{}", ns, name));
    if (id.size() != sizeof(TableId)) return Corruption("table name entry is damaged");
    return impl_->ReadTable(LoadBigEndian32(id.data()), snapshot, &impl_->interner);
  });
}

Result<TablePtr> Catalog::FindTableById(TableId id) {
  if (TablePtr table = impl_->cache.Find(id)) return table;
  return impl_->Load([&](const storage::Snapshot& snapshot) {
    return impl_->ReadTable(id, snapshot, &impl_->interner);
  });
}

Status Catalog::ForEachTable(std::string_view ns,
                             const std::function<bool(const TableInfo&)>& visit) {
  const storage::SnapshotPtr snapshot = impl_->store->GetSnapshot();
  Status failed;
  KDB_RETURN_IF_ERROR(impl_->WalkNames(ns, snapshot.get(), [&](TableId id) {
    auto table = impl_->ReadTable(id, *snapshot, nullptr);
    if (!table.ok()) failed = table.status();
    return table.ok() && visit(**table);
  }));
  return failed;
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

Result<MetaChange> Catalog::PrepareView(const ViewInfo& view) {
  KDB_ASSIGN_OR_RETURN(const bool has_ns, Exists(NamespaceKey(view.ns)));
  if (!has_ns) return NoSuchNamespace(view.ns);
  KDB_ASSIGN_OR_RETURN(const bool replaces, Exists(ViewKey(view.ns, view.name)));
  if (!replaces) KDB_RETURN_IF_ERROR(CheckFree(view.ns, view.name));
  MetaChange change;
  change.batch.Put(Family::kMeta, ViewKey(view.ns, view.name), EncodeView(view));
  return change;
}

std::mutex& Catalog::ddl_lock() { return impl_->ddl; }

Result<TableId> Catalog::TakeTableId() { return impl_->NextTableId(); }

Status Catalog::ChangeReferrers(const std::vector<const TableInfo*>& tables, TableId id,
                                storage::WriteBatch* batch) {
  // A table that is referred to twice still gets only one record.
  std::map<TableId, std::shared_ptr<TableInfo>> changed;
  std::vector<std::pair<const TableInfo*, const ReferenceInfo*>> references;
  for (const TableInfo* const table : tables) {
    for (const ReferenceInfo& r : table->references) {
      if (r.table != 0) references.emplace_back(table, &r);
    }
  }
  for (const auto& [table, of] : references) {
    const ReferenceInfo& reference = *of;
    std::shared_ptr<TableInfo>& other = changed[reference.table];
    if (other == nullptr) {
      const Result<TablePtr> found = FindTableById(reference.table);
      if (found.code() == ErrorCode::kTableNotFound) continue;  // its namespace was dropped
      KDB_RETURN_IF_ERROR(found.status());
      other = std::make_shared<TableInfo>(**found);
    }
    const TableId former = table->id;
    const auto is_this = [&](const ReferrerInfo& r) {
      return r.table == former && r.name == reference.name;
    };
    if (id == 0) {
      std::erase_if(other->referrers, is_this);
      continue;
    }
    const auto known = std::find_if(other->referrers.begin(), other->referrers.end(), is_this);
    if (known != other->referrers.end()) {
      known->table = id;
      continue;
    }
    ReferrerInfo& referrer = other->referrers.emplace_back();
    referrer.name = reference.name;
    referrer.table = id;
    referrer.entries = reference.entries;
    referrer.columns = other->KeyColumns(reference.key);
    referrer.on_delete = reference.on_delete;
  }
  for (const auto& [other_id, other] : changed) {
    if (other != nullptr) KDB_RETURN_IF_ERROR(impl_->PutTable(other, batch));
  }
  return {};
}

Result<MetaChange> Catalog::PrepareTableId(TableId* id) {
  KDB_ASSIGN_OR_RETURN(*id, impl_->NextTableId());
  MetaChange change;
  PutTableId(*id, &change.batch);
  // Whatever is kept under the id is committed later, and is lost with it.
  change.durable = false;
  return change;
}

Result<MetaChange> Catalog::PrepareCreateNamespace(const NamespaceInfo& ns) {
  KDB_ASSIGN_OR_RETURN(const bool exists, Exists(NamespaceKey(ns.name)));
  if (exists)
    return AlreadyExists(fmt::format("Namespace '{}' already exists", ns.name),
                         Reason::kDuplicateNamespace);
  MetaChange change;
  change.batch.Put(Family::kMeta, NamespaceKey(ns.name), EncodeNamespace(ns));
  return change;
}

Result<MetaChange> Catalog::PrepareAlterNamespace(const NamespaceInfo& ns) {
  KDB_ASSIGN_OR_RETURN(const bool exists, Exists(NamespaceKey(ns.name)));
  if (!exists) return NoSuchNamespace(ns.name);
  MetaChange change;
  change.batch.Put(Family::kMeta, NamespaceKey(ns.name), EncodeNamespace(ns));
  return change;
}

Result<MetaChange> Catalog::PrepareDropNamespace(std::string_view ns,
                                                 std::vector<TableId>* dropped) {
  KDB_ASSIGN_OR_RETURN(const bool exists, Exists(NamespaceKey(ns)));
  if (!exists) return NoSuchNamespace(ns);
  MetaChange change;
  change.batch.Delete(Family::kMeta, NamespaceKey(ns));

  std::vector<TablePtr> tables;
  std::vector<const TableInfo*> referring;
  KDB_RETURN_IF_ERROR(ForEachTable(ns, [&](const TableInfo& table) {
    tables.push_back(std::make_shared<TableInfo>(table));
    if (!table.references.empty()) referring.push_back(tables.back().get());
    return true;
  }));
  // Before the tables are deleted, for they may refer to each other.
  KDB_RETURN_IF_ERROR(ChangeReferrers(referring, 0, &change.batch));
  for (const TablePtr& table : tables) DeleteTable(*table, &change.batch);
  KDB_ASSIGN_OR_RETURN(const std::vector<ViewInfo> views, ListViews());
  for (const ViewInfo& view : views) {
    if (view.ns == ns) change.batch.Delete(Family::kMeta, ViewKey(ns, view.name));
  }
  KDB_ASSIGN_OR_RETURN(const std::vector<TypeInfo> types, ListTypes());
  for (const TypeInfo& type : types) {
    if (type.ns == ns) change.batch.Delete(Family::kMeta, TypeKey(ns, type.name));
  }
  KDB_ASSIGN_OR_RETURN(const std::vector<SequenceInfo> sequences, ListSequences());
  for (const SequenceInfo& sequence : sequences) {
    if (sequence.ns == ns) change.batch.Append(PrepareDropSequence(sequence).batch);
  }
  for (const TablePtr& table : tables) dropped->push_back(table->id);
  DeleteRows(tables, &change.batch);
  return change;
}

Result<MetaChange> Catalog::PrepareCreateTable(TableInfo table_without_schema,
                                               std::vector<Column> columns, TablePtr* created) {
  auto table = std::make_shared<TableInfo>(std::move(table_without_schema));
  KDB_ASSIGN_OR_RETURN(const bool has_ns, Exists(NamespaceKey(table->ns)));
  if (!has_ns) return NoSuchNamespace(table->ns);
  KDB_RETURN_IF_ERROR(CheckFree(table->ns, table->name));
  KDB_RETURN_IF_ERROR(CheckRowWidth("A table", columns.size()));
  KDB_ASSIGN_OR_RETURN(table->id, TakeTableId());
  uint32_t column_id = 0;
  for (Column& c : columns) c.id = ++column_id;
  const bool has_key =
      std::any_of(columns.begin(), columns.end(), [](const Column& c) { return c.primary_key; });
  if (!has_key && table->kind != TableKind::kStream) columns.push_back(RowIdColumn(++column_id));
  columns.push_back(SeqColumn(++column_id));
  columns.push_back(DeletedColumn(++column_id));
  KDB_ASSIGN_OR_RETURN(table->schema, impl_->Share(Schema(1, std::move(columns))));
  table->versions = {table->schema};
  table->version_millis = {table->created_millis};

  MetaChange change;
  PutTableId(table->id, &change.batch);
  PutTableName(*table, &change.batch);
  AddOwnReferrers(table->references, table.get());
  KDB_RETURN_IF_ERROR(ChangeReferrers({table.get()}, table->id, &change.batch));
  KDB_RETURN_IF_ERROR(impl_->PutTable(table, &change.batch));
  *created = table;
  return change;
}

Result<MetaChange> Catalog::PrepareAlterTable(const TablePtr& old, SchemaPtr schema,
                                              const TableOptions& options, int64_t now_millis,
                                              TablePtr* altered, const TableInfo* rules) {
  if (old->stale.load(std::memory_order_acquire)) return StaleTable(*old);
  auto table = std::make_shared<TableInfo>(*old);
  table->options = options;
  if (rules != nullptr) {
    table->checks = rules->checks;
    table->sequences = rules->sequences;
  }
  if (options.access_level != old->options.access_level) ++table->policy_version;
  if (schema != old->schema && !SameVersionAndColumns(*schema, *old->schema)) {
    // The columns that an unbound expression reads are unknown.
    KDB_RETURN_IF_ERROR(old->CheckBound());
    KDB_RETURN_IF_ERROR(CheckRowWidth("A table", schema->stored().size()));
    if (schema->version() != old->schema->version() + 1) {
      return InternalError(fmt::format("schema version {} after {} of {}", schema->version(),
                                       old->schema->version(), old->qualified()));
    }
    KDB_ASSIGN_OR_RETURN(table->schema, impl_->Share(*schema));
    table->versions.push_back(table->schema);
    table->version_millis.push_back(now_millis);
  }
  MetaChange change;
  KDB_RETURN_IF_ERROR(impl_->PutTable(table, &change.batch, table->schema != old->schema));
  for (const Column& column : old->schema->columns()) {
    if (column.type.kind != TypeKind::kFile || table->schema->FindById(column.id)) continue;
    change.batch.Put(storage::Family::kMeta, DroppedFileColumnKey(old->id, column.id), {});
  }
  *altered = table;
  return change;
}

Result<MetaChange> Catalog::PrepareChangeRules(const TablePtr& old, TableInfo wanted,
                                               TablePtr* changed) {
  if (old->stale.load(std::memory_order_acquire)) return StaleTable(*old);
  auto table = std::make_shared<TableInfo>(std::move(wanted));
  for (IndexInfo& index : table->indexes) {
    if (index.number == 0) index.number = ++table->last_index;
  }
  ++table->policy_version;
  MetaChange change;
  const TableInfo gone = WithoutReferencesOf(*old, *table);
  const TableInfo added = WithoutReferencesOf(*table, *old);
  if (!gone.references.empty() && !added.references.empty()) {
    return InternalError("one change adds references, or drops them");
  }
  AddOwnReferrers(added.references, table.get());
  KDB_RETURN_IF_ERROR(ChangeReferrers({&added}, table->id, &change.batch));
  for (const ReferenceInfo& r : gone.references) {
    std::erase_if(table->referrers,
                  [&](const ReferrerInfo& own) { return own.table == 0 && own.name == r.name; });
  }
  KDB_RETURN_IF_ERROR(ChangeReferrers({&gone}, 0, &change.batch));
  KDB_RETURN_IF_ERROR(impl_->PutTable(table, &change.batch));
  for (const IndexInfo& index : old->indexes) {
    if (table->FindIndex(index.name) != nullptr) continue;
    const std::string entries = storage::IndexPrefix(old->id, index.number);
    change.batch.DeleteRange(index.family, entries, storage::PrefixEnd(entries));
  }
  *changed = table;
  return change;
}

Result<MetaChange> Catalog::PrepareRenameTable(const TablePtr& old, const std::string& name,
                                               int64_t replaced_millis, TablePtr* renamed) {
  if (old->stale.load(std::memory_order_acquire)) return StaleTable(*old);
  auto table = std::make_shared<TableInfo>(*old);
  table->name = name;
  table->replaced_millis = std::max(table->replaced_millis, replaced_millis);
  KDB_RETURN_IF_ERROR(CheckFree(table->ns, name));
  MetaChange change;
  change.batch.Delete(Family::kMeta, TableNameKey(old->ns, old->name));
  PutTableName(*table, &change.batch);
  KDB_RETURN_IF_ERROR(impl_->PutTable(table, &change.batch));
  *renamed = table;
  return change;
}

Result<MetaChange> Catalog::PrepareDropTable(const TablePtr& table) {
  if (table->stale.load(std::memory_order_acquire)) return StaleTable(*table);
  MetaChange change;
  KDB_RETURN_IF_ERROR(ChangeReferrers({table.get()}, 0, &change.batch));
  DeleteTable(*table, &change.batch);
  DeleteRows({table}, &change.batch);
  return change;
}

Result<MetaChange> Catalog::PrepareEmptyTable(const TablePtr& old, int64_t replaced_millis,
                                              TablePtr* emptied) {
  if (old->stale.load(std::memory_order_acquire)) return StaleTable(*old);
  auto table = std::make_shared<TableInfo>(*old);
  KDB_ASSIGN_OR_RETURN(table->id, TakeTableId());
  table->emptied_id = old->id;
  table->replaced_millis = replaced_millis;
  for (IndexInfo& index : table->indexes) index.building = false;
  MetaChange change;
  KDB_RETURN_IF_ERROR(ChangeReferrers({old.get()}, table->id, &change.batch));
  PutTableId(table->id, &change.batch);
  PutTableName(*table, &change.batch);
  KDB_RETURN_IF_ERROR(impl_->PutTable(table, &change.batch));
  change.batch.Delete(Family::kMeta, TableKey(old->id));
  *emptied = table;
  return change;
}

MetaChange Catalog::PrepareDeleteRows(const TablePtr& table) {
  MetaChange change;
  DeleteRows({table}, &change.batch);
  return change;
}

void Catalog::set_on_table_changed(
    std::function<void(const TableInfo& old, const TablePtr& current)> f) {
  impl_->on_changed = std::move(f);
}

void Catalog::set_on_view_changed(std::function<void()> f) {
  impl_->on_view_changed = std::move(f);
}

void Catalog::set_term_binder(TermBinder binder) { impl_->bind_terms = std::move(binder); }

Status Catalog::Complete(TableInfo* table) const { return impl_->Complete(table); }

Status Catalog::CompleteStored(TableInfo* table) const { return impl_->CompleteStored(table); }

void Catalog::TrimCache() {
  impl_->cache.Trim();
  impl_->interner.Trim();
}

size_t Catalog::cached_tables() const { return impl_->cache.cached(); }

size_t Catalog::memory_bytes() const {
  return impl_->cache.memory_bytes() + impl_->interner.memory_bytes();
}

}  // namespace kalamdb::catalog
