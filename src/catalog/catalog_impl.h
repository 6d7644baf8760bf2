// The inside of Catalog: the cache of tables, and how a table gets from its record into memory and
// back. Private to src/catalog.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <atomic>

#include "base/bytes.h"
#include "catalog/catalog.h"
#include "catalog/meta_keys.h"
#include "catalog/prepared_tables.h"
#include "catalog/ready_moments.h"
#include "catalog/schema_interner.h"
#include "catalog/table_cache.h"
#include "catalog/table_record.h"

namespace kalamdb::catalog {

struct Catalog::Impl {
  // A table's record holds every version of its schema, and each ALTER writes it anew.
  static constexpr size_t kMaxTableRecordBytes = 4 << 20;
  // How often a load may be overtaken by DDL statements before it gives up.
  static constexpr int kMaxLoads = 32;

  Impl(storage::HotStore* s, size_t cache_bytes) : store(s), cache(kMaxCachedTables, cache_bytes) {}

  storage::HotStore* store;
  SchemaInterner interner;
  TableCache cache;
  DdlLock ddl;
  std::function<void(const FormerTable&, const TablePtr&)> on_changed;
  std::function<void()> on_view_changed;
  TermBinder bind_terms;
  std::atomic<uint64_t> views_version{0};
  // Commit thread only: the table that the last reported table replaced; 0: none.
  TableId emptied = 0;
  // Likewise: what ReportChanges has to tell. Tables are pairs of the old and the current one.
  std::vector<std::pair<FormerTable, TablePtr>> unreported;
  bool unreported_view = false;

  PreparedTables prepared{4 * kMaxTableRecordBytes};
  bool stages = false;  // a StagedCatalog sees no commit, and so has no use for `prepared`

  // A StagedCatalog shares these two with the catalog below it.
  std::shared_ptr<ReadyMoments> ready_moments = std::make_shared<ReadyMoments>();
  std::shared_ptr<DefinitionMemory> definitions = std::make_shared<DefinitionMemory>();

  // Sets what a record does not hold.
  Status Complete(TableInfo* table) const {
    ready_moments->CopyInto(table);
    const Status bound = BindTerms(table);
    if (table->owned()) table->charge.Start(definitions, table->created_by, table->full_bytes());
    return bound;
  }

  Status BindTerms(TableInfo* table) const {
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
    return table->CheckBound().ok() || IsTransient(status.code()) ? status : Status();
  }

  // Null: the record cannot be read.
  std::shared_ptr<TableInfo> Decode(TableId id, std::string_view record) {
    const auto decoded = DecodeTable(id, record, &interner);
    return decoded.ok() && CompleteStored(decoded->get()).ok() ? *decoded : nullptr;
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

  Result<std::string> ReadTableRecord(TableId id, const storage::Snapshot& snapshot) const {
    std::string record;
    KDB_ASSIGN_OR_RETURN(const bool found,
                         store->Get(storage::Family::kMeta, TableKey(id), &snapshot, &record));
    if (!found) return Status(ErrorCode::kTableNotFound, fmt::format("#{}", id));
    return record;
  }

  Result<std::shared_ptr<TableInfo>> ReadTable(TableId id, const storage::Snapshot& snapshot,
                                               SchemaInterner* schemas) const {
    KDB_ASSIGN_OR_RETURN(const std::string record, ReadTableRecord(id, snapshot));
    KDB_ASSIGN_OR_RETURN(std::shared_ptr<TableInfo> table, DecodeTable(id, record, schemas));
    // Without shared schemas it is for a list, and nobody writes rows with it.
    if (schemas != nullptr) KDB_RETURN_IF_ERROR(CompleteStored(table.get()));
    return table;
  }
};

}  // namespace kalamdb::catalog
