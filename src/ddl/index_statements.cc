#include "ddl/index_statements.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/withheld_errors.h"
#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "catalog/postings.h"
#include "catalog/table_rules.h"
#include "catalog/write_cost.h"
#include "ddl/constraint_validation.h"
#include "ddl/dependents.h"
#include "ddl/existing_rows.h"
#include "ddl/free_name.h"
#include "ddl/index_job.h"
#include "ddl/reference_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_statements.h"
#include "ddl/transaction_tables.h"
#include "scan/scan.h"
#include "sql/names.h"
#include "types/row_codec.h"

namespace kalamdb::ddl {
namespace {

// Each index makes every write to the table more expensive.
constexpr size_t kMaxIndexes = 32, kMaxIndexParts = 32;
constexpr std::ptrdiff_t kMaxTextIndexes = 4;

// The table that has an index of this name; null: none. The name of a foreign key's own index is
// free in the namespace, so such an index counts only with `also_of_references`, and then last.
Result<catalog::TablePtr> FindOwner(catalog::Catalog& catalog, const std::string& ns,
                                    const std::string& index, bool also_of_references) {
  TableId id = 0;
  KDB_RETURN_IF_ERROR(catalog.ForEachOutline(ns, [&](const catalog::TableOutline& table) {
    const catalog::IndexInfo* const found = table.FindIndex(index);
    if (found == nullptr) return true;
    const bool of_reference = table.BelongsToReference(*found);
    if (!of_reference || also_of_references) id = table.id;
    return of_reference;
  }));
  if (id == 0) return catalog::TablePtr();
  return catalog.FindTableById(id);
}

// Whether the PRIMARY KEY is one column, and so has no index.
bool HasDeclaredStorageKey(const catalog::TableInfo& table) {
  const std::optional<size_t> key = table.schema->primary_key();
  return key && !table.schema->column(*key).is_system();
}

using IndexNames = std::set<std::string, std::less<>>;

std::string DefaultName(const std::string& table, const sql::IndexSpec& spec,
                        const IndexNames& names) {
  const auto is_taken = [&](const std::string& name) { return names.contains(name); };
  if (spec.primary) return FreeName(table, catalog::kPrimaryKeySuffix, is_taken);
  std::vector<std::string> columns = spec.columns;
  std::replace(columns.begin(), columns.end(), std::string(), std::string("expr"));
  const std::string stem = fmt::format("{}_{}", table, fmt::join(columns, "_"));
  if (spec.method == IndexMethod::kVector) return FreeName(stem, "_vector", is_taken);
  return FreeName(stem, spec.unique ? "_key" : "_idx", is_taken);
}

// The name of a foreign key's own index counts only within its table.
Result<IndexNames> TakenNames(const Deps& deps, const std::string& ns) {
  IndexNames names;
  KDB_RETURN_IF_ERROR(
      deps.sources.catalog->ForEachOutline(ns, [&](const catalog::TableOutline& table) {
        for (const catalog::IndexInfo& index : table.indexes) {
          if (!table.BelongsToReference(index)) names.insert(index.name);
        }
        return true;
      }));
  return names;
}

// Checks what was given and finds a name for what was not.
Result<std::string> NameFor(const Deps& deps, sql::Dialect dialect, const std::string& ns,
                            const std::string& table, const sql::IndexSpec& spec,
                            const IndexNames& names) {
  if (!spec.name.empty() && !spec.of_reference) {
    if (std::string reason = sql::BadTableNameReason(spec.name, dialect); !reason.empty()) {
      return InvalidOperation(std::move(reason));
    }
  }
  std::string name = spec.name.empty() ? DefaultName(table, spec, names) : spec.name;
  if (names.contains(name)) return AlreadyExists(fmt::format("Index '{}' already exists", name));
  if (!spec.of_reference) deps.committer->RelyOnIndexName(ns, name);
  return name;
}

Status CheckColumn(const std::string& name, const DataType& type) {
  if (catalog::IsIndexable(type)) return {};
  return InvalidOperation(
      fmt::format("Column '{}' of type {} cannot be in an index", name, SqlTypeName(type)));
}

Status CheckIndexCount(size_t indexes) {
  if (indexes <= kMaxIndexes) return {};
  return InvalidOperation(fmt::format("A table may have {} indexes", kMaxIndexes));
}

Status CheckParts(size_t parts) {
  if (parts <= kMaxIndexParts) return {};
  return InvalidOperation(fmt::format("An index may have {} columns", kMaxIndexParts));
}

Result<std::vector<uint32_t>> ColumnIds(const catalog::TableInfo& table,
                                        const std::vector<std::string>& names) {
  KDB_RETURN_IF_ERROR(CheckParts(names.size()));
  std::vector<uint32_t> ids;
  for (const std::string& name : names) {
    if (name.empty()) {
      ids.push_back(0);  // an expression
      continue;
    }
    const std::optional<size_t> ordinal = table.schema->Find(name);
    if (!ordinal || table.schema->column(*ordinal).is_system()) {
      return Status(ErrorCode::kColumnNotFound,
                    fmt::format("Column '{}' does not exist in {}", name, table.qualified()));
    }
    const Column& column = table.schema->column(*ordinal);
    KDB_RETURN_IF_ERROR(CheckColumn(name, column.type));
    ids.push_back(column.id);
  }
  return ids;
}

// The id of the column that is to get a vector index.
Result<std::vector<uint32_t>> VectorColumnId(const catalog::TableInfo& table,
                                             const std::string& name) {
  if (table.kind == TableKind::kStream) {
    return InvalidOperation("Vector indexing is only supported for USER/SHARED tables");
  }
  const std::optional<size_t> ordinal = table.schema->Find(name);
  if (!ordinal)
    return InvalidOperation(fmt::format("Column '{}' does not exist", name),
                            Reason::kUndefinedColumn);
  const Column& column = table.schema->column(*ordinal);
  if (column.type.kind != TypeKind::kEmbedding) {
    return InvalidOperation(fmt::format("Column '{}' is not EMBEDDING", name));
  }
  return std::vector{column.id};
}

std::string CreatedMessage(const catalog::TableInfo& table, const sql::IndexSpec& spec,
                           const std::string& name) {
  if (spec.method == IndexMethod::kVector) {
    return fmt::format("Vector index enabled on {}.{} ({})", table.qualified(), spec.columns[0],
                       NamesOf(spec.metric).title);
  }
  return fmt::format("Index {}.{} created successfully", table.ns, name);
}

Signature SignIndex(const Scope& scope, std::string action, const catalog::TableInfo& table,
                    const std::string& index) {
  return {scope, std::move(action), table.ns + "." + index, "Table: " + table.qualified()};
}

// The entries of a vector index are the same for all metrics.
Status ChangeMetric(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                    const catalog::IndexInfo& index, VectorMetric metric) {
  if (index.metric == metric) return {};
  catalog::TableInfo wanted = *table;
  wanted.indexes[static_cast<size_t>(&index - table->indexes.data())].metric = metric;
  return ReplaceTable(deps, table, std::move(wanted),
                      SignIndex(scope, "CREATE_INDEX", *table, index.name));
}

}  // namespace

Result<std::vector<catalog::IndexInfo>> IndexesOfNewTable(const Deps& deps, const Scope& scope,
                                                          const std::string& ns,
                                                          const sql::CreateTable& s) {
  std::vector<catalog::IndexInfo> indexes;
  IndexNames taken;
  for (const sql::IndexSpec& spec : s.indexes) {
    KDB_RETURN_IF_ERROR(CheckParts(spec.columns.size()));
    catalog::IndexInfo index;
    index.unique = spec.unique;
    index.primary = spec.primary;
    bool only_key = spec.columns.size() == 1;
    for (const std::string& name : spec.columns) {
      const auto column = std::find_if(s.columns.begin(), s.columns.end(),
                                       [&](const sql::ColumnSpec& c) { return c.name == name; });
      if (column == s.columns.end()) {
        return Status(ErrorCode::kColumnNotFound,
                      fmt::format("Column '{}' of UNIQUE does not exist", name));
      }
      KDB_RETURN_IF_ERROR(CheckColumn(name, column->type));
      index.columns.push_back(static_cast<uint32_t>(column - s.columns.begin()) + 1);
      only_key = only_key && column->primary_key;
    }
    if (only_key) continue;  // it is unique as it is
    if (indexes.empty()) {
      KDB_ASSIGN_OR_RETURN(taken, TakenNames(deps, ns));
    }
    KDB_ASSIGN_OR_RETURN(index.name, NameFor(deps, scope.dialect, ns, s.name.table, spec, taken));
    taken.insert(index.name);
    index.number = static_cast<uint32_t>(indexes.size()) + 1;
    indexes.push_back(std::move(index));
    KDB_RETURN_IF_ERROR(CheckIndexCount(indexes.size()));
  }
  return indexes;
}

namespace {

// An ordinary account cannot write a row that is too large for the expressions of the indexes. So
// it may not add the expressions afterwards: deleting the row would hold up all other writes.
Status CheckRowSizes(const Deps& deps, const Scope& scope, const sql::CreateIndex& s,
                     const StopToken& stop) {
  const uint64_t most = MostWritesOf(deps, scope);
  if (most == 0 || s.index.method != IndexMethod::kOrdered ||
      (s.index.expressions.empty() && s.index.condition.empty())) {
    return {};
  }
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.table));
  if (table->kind == TableKind::kStream || table->FindIndex(s.index.name) != nullptr) return {};
  const auto check = [&](std::string_view, const query::StoredRow& row) -> Result<bool> {
    const size_t bytes = row.view().bytes().size();
    KDB_RETURN_IF_ERROR(
        catalog::CheckComputedBytes(*table, bytes, table->ComputedBytes(bytes) + bytes, most));
    return true;
  };
  return query::ScanAllOwners(RowsToJudge(deps, *table), *table, stop, check);
}

Status StreamsHaveNoIndexes() { return InvalidOperation("STREAM tables have no indexes"); }

Status CheckHasNoPrimaryKey(const catalog::TableInfo& table) {
  if (table.PrimaryIndex() == nullptr && !HasDeclaredStorageKey(table)) return {};
  return InvalidOperation(fmt::format("{} has a PRIMARY KEY already", table.qualified()));
}

// Waits if another statement builds the index that decides the outcome of `s`, because that may yet
// meet a duplicate or be killed. True: it has waited, and has released `lock` for that.
Result<bool> WaitForRival(const Deps& deps, const catalog::TableInfo& table,
                          const sql::CreateIndex& s, std::unique_lock<catalog::DdlLock>* lock,
                          const StopToken& stop) {
  const bool vector = s.index.method == IndexMethod::kVector;
  const catalog::IndexInfo* const rival = s.index.primary ? table.PrimaryIndex()
                                          : vector        ? table.VectorIndexOf(s.index.columns[0])
                                          : s.if_not_exists ? table.FindIndex(s.index.name)
                                                            : nullptr;
  if (rival == nullptr || !(rival->unique || vector) || !rival->building ||
      deps.committer->HasMadeIndex(table.id, *rival)) {
    return false;
  }
  KDB_ASSIGN_OR_RETURN(const std::string id, JobThatBuilds(deps, table, *rival));
  lock->unlock();
  KDB_RETURN_IF_ERROR(deps.jobs->Wait(id, stop).status());
  KDB_RETURN_IF_ERROR(stop.Check());
  return true;
}

// `own`: the NOT NULLs that this statement has set for its primary key.
Result<Report> MakeIndex(const Deps& deps, const Scope& scope, const sql::CreateIndex& s,
                         const StopToken& stop, const std::deque<PendingValidation>& own = {}) {
  const std::string ns(NamespaceOf(s.table, scope));
  std::string name, job, created;
  const auto failure = std::make_shared<Status>();
  {
    catalog::Catalog& catalog = *deps.sources.catalog;
    std::unique_lock lock(catalog.ddl_lock());
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.table));
    const bool vector = s.index.method == IndexMethod::kVector;
    if (table->kind == TableKind::kStream && !vector) return StreamsHaveNoIndexes();
    KDB_ASSIGN_OR_RETURN(const bool waited, WaitForRival(deps, *table, s, &lock, stop));
    if (waited) return MakeIndex(deps, scope, s, stop, own);
    if (const auto* const there = vector ? table->VectorIndexOf(s.index.columns[0]) : nullptr) {
      KDB_RETURN_IF_ERROR(ChangeMetric(deps, scope, table, *there, s.index.metric));
      return Report{CreatedMessage(*table, s.index, there->name)};
    }
    if (s.if_not_exists) {
      KDB_ASSIGN_OR_RETURN(const catalog::TablePtr owner,
                           FindOwner(catalog, ns, s.index.name, /*also_of_references=*/false));
      if (owner != nullptr || table->FindIndex(s.index.name) != nullptr) {
        return Report{fmt::format("Index {}.{} already exists (skipped)", ns, s.index.name)};
      }
    }
    if (s.index.primary) KDB_RETURN_IF_ERROR(CheckHasNoPrimaryKey(*table));
    catalog::IndexInfo index;
    index.primary = s.index.primary;
    index.method = s.index.method;
    index.metric = s.index.metric;
    if (index.method == IndexMethod::kText) {
      index.family = storage::Family::kPostings;
      index.in_blocks = true;
      index.numbered = !catalog::HasDenseKeys(*table);
    }
    KDB_ASSIGN_OR_RETURN(index.columns, vector ? VectorColumnId(*table, s.index.columns[0])
                                               : ColumnIds(*table, s.index.columns));
    for (size_t i = 0; index.primary && i < index.columns.size(); ++i) {
      const Column& column = table->schema->column(*table->schema->FindById(index.columns[i]));
      const std::string pending = JobThatValidatesNotNull(deps, table->id, column.id);
      const auto is_own = [&](const PendingValidation& v) { return v.HasJob(pending); };
      if (column.nullable || (!pending.empty() && std::ranges::none_of(own, is_own)))
        return NotNullIsChanging(column);
    }
    IndexNames taken;
    if (!s.index.of_reference) {
      KDB_ASSIGN_OR_RETURN(taken, TakenNames(deps, ns));
    }
    for (const catalog::IndexInfo& other : table->indexes) taken.insert(other.name);
    if (s.index.name.empty()) {  // CheckRules decides whether a given name may be a constraint's
      for (const catalog::CheckInfo& check : table->checks) taken.insert(check.name);
      for (const catalog::ReferenceInfo& key : table->references) taken.insert(key.name);
    }
    KDB_ASSIGN_OR_RETURN(index.name, NameFor(deps, scope.dialect, ns, table->name, s.index, taken));
    index.unique = s.index.unique;
    index.standalone = s.index.standalone;
    for (const std::string& text : s.index.expressions) index.terms.push_back({text, nullptr});
    index.condition.text = s.index.condition;
    index.building = !deps.committer->HasMade(table->id);
    name = index.name;
    catalog::TableInfo wanted = *table;
    wanted.indexes.push_back(std::move(index));
    KDB_RETURN_IF_ERROR(CheckIndexCount(wanted.indexes.size()));
    if (std::ranges::count(wanted.indexes, IndexMethod::kText, &catalog::IndexInfo::method) >
        kMaxTextIndexes) {
      return InvalidOperation(
          fmt::format("A table may have {} full-text indexes", kMaxTextIndexes));
    }
    KDB_ASSIGN_OR_RETURN(PreparedTable next,
                         PrepareTable(deps, table, std::move(wanted),
                                      SignIndex(scope, "CREATE_INDEX", *table, name)));
    created = CreatedMessage(*table, s.index, name);
    jobs::JobRequest request = JobFor(*next.table, next.table->indexes.back(), /*is_new=*/true);
    request.account = CountedAccount(scope);
    request.failure = failure;
    std::optional<jobs::JobTicket> build;
    KDB_RETURN_IF_ERROR(
        deps.committer->AddJobForRows(deps, &next.change, std::move(request), &build));
    KDB_RETURN_IF_ERROR(
        deps.committer->ApplyIndex(deps, std::move(next.change), std::move(lock), stop));
    if (!build) return Report{created};
    job = build->id();
  }
  KDB_ASSIGN_OR_RETURN(const std::optional<jobs::JobRecord> done, deps.jobs->Wait(job, stop));
  if (!done) {
    std::string message = fmt::format("Index {}.{} is being built. Job ID: {}", ns, name, job);
    // Such a client would rely on the index.
    if (!RulesOf(scope.dialect).reads_messages) return Status(ErrorCode::kTimeout, message);
    return Report{.message = message, .job_ids = {job}, .warns = true};
  }
  if (done->status == jobs::JobStatus::kFailed) {
    return InvalidOperation(MessageFor(*failure, scope.role), failure->reason());
  }
  if (done->status == jobs::JobStatus::kCancelled) {
    return InvalidOperation(
        fmt::format("Job {} was killed while it built index {}.{}", job, ns, name));
  }
  return Report{created};
}

// The columns become NOT NULL before, and nullable again when the key cannot be made. Their
// validations stay pending until then, so that other statements wait and do not rely on them.
Result<Report> AddPrimaryKey(const Deps& deps, const Scope& scope, const sql::CreateIndex& s,
                             const StopToken& stop) {
  catalog::TablePtr table;
  for (bool waited = true; waited;) {
    std::unique_lock lock(deps.sources.catalog->ddl_lock());
    KDB_ASSIGN_OR_RETURN(table, FindToAlter(deps, scope, s.table));
    KDB_ASSIGN_OR_RETURN(waited, WaitForRival(deps, *table, s, &lock, stop));
  }
  KDB_RETURN_IF_ERROR(CheckHasNoPrimaryKey(*table));
  if (table->kind == TableKind::kStream) return StreamsHaveNoIndexes();
  // All statements take their columns in one order, or they could wait for each other.
  std::map<uint32_t, std::string> columns;
  for (const std::string& name : s.index.columns) {
    const std::optional<size_t> ordinal = table->schema->Find(name);
    if (ordinal && !table->schema->column(*ordinal).is_system())
      columns.emplace(table->schema->column(*ordinal).id, name);
  }
  std::deque<PendingValidation> pending;
  Result<Report> made = [&]() -> Result<Report> {
    sql::AlterTable change;
    change.name = s.table;
    change.op = sql::AlterTable::Op::kSetNotNull;
    for (const auto& [id, name] : columns) {
      // If the name has gone to a column that is pending here, the statement would wait for itself.
      KDB_ASSIGN_OR_RETURN(const catalog::TablePtr now, FindToAlter(deps, scope, s.table));
      if (now->schema->Find(name) != now->schema->FindById(id))
        return catalog::ChangedByOthers("table " + now->qualified());
      change.column.name = name;
      KDB_RETURN_IF_ERROR(
          AlterDefinition(deps, scope, change, stop, {}, &pending.emplace_back(deps)).status());
    }
    return MakeIndex(deps, scope, s, stop, pending);
  }();
  // After a timeout the job still builds the key, and this undo fails. The client gets the timeout.
  for (PendingValidation& not_null : pending) (void)not_null.Finish(scope, made.status());
  return made;
}

// Plans that read the index must be stale before its entries are deleted. Otherwise a statement
// could find no entries, and take that for the answer. If the statement ends before it withdraws
// `rebuild`, that job makes the index readable again.
Result<catalog::TablePtr> StopReading(const Deps& deps, const catalog::TablePtr& table,
                                      const catalog::IndexInfo& index,
                                      std::optional<jobs::JobTicket>* rebuild) {
  catalog::TableInfo wanted = *table;
  for (catalog::IndexInfo& other : wanted.indexes) other.building |= other.number == index.number;
  KDB_ASSIGN_OR_RETURN(PreparedTable next, PrepareTable(deps, table, std::move(wanted)));
  if (!index.building) {
    jobs::JobRequest request = JobFor(*table, index, /*is_new=*/false);
    request.idempotency_key.clear();  // the job that built the index may not have ended yet
    KDB_RETURN_IF_ERROR(
        deps.committer->AddJobForRows(deps, &next.change, std::move(request), rebuild));
  }
  KDB_RETURN_IF_ERROR(CommitChange(deps, std::move(next.change)));
  return deps.sources.catalog->FindTableById(table->id);
}

// Returns the table once no FOREIGN KEY needs the index. With `cascade` it drops those that refer
// to the index's key, but never one that only finds its own rows by it.
Result<catalog::TablePtr> FreeFromReferences(const Deps& deps, const Scope& scope,
                                             const catalog::TablePtr& table,
                                             const catalog::IndexInfo& index, bool cascade) {
  if (std::ranges::contains(table->references, index.number, &catalog::ReferenceInfo::entries)) {
    return InvalidOperation(
        fmt::format("A FOREIGN KEY needs index {}: drop that first, and add it again afterwards",
                    index.name),
        Reason::kDependentObjects);
  }
  KDB_ASSIGN_OR_RETURN(const Dependents keys, DependentsOfKey(deps, scope.role, table, index));
  if (keys.empty()) return table;
  KDB_RETURN_IF_ERROR(DropOrRefuse(deps, scope, keys, cascade));
  return deps.sources.catalog->FindTableById(table->id);
}

Result<Report> DropOneIndex(const Deps& deps, const Scope& scope, const sql::DropIndex& s) {
  KDB_RETURN_IF_ERROR(CheckNotAnonymous(scope));
  const std::string ns(NamespaceOf({s.schema, s.name}, scope));
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, ns, s.name, "alter"));
  if (s.naming != sql::DropIndex::Naming::kName) {
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, {ns, s.table}));
    const std::optional<size_t> column = table->schema->Find(s.name);
    if (s.naming == sql::DropIndex::Naming::kColumn ||
        (table->FindIndex(s.name) == nullptr && column &&
         table->schema->column(*column).type.kind == TypeKind::kEmbedding)) {
      KDB_RETURN_IF_ERROR(VectorColumnId(*table, s.name).status());
      if (const catalog::IndexInfo* const index = table->VectorIndexOf(s.name)) {
        KDB_RETURN_IF_ERROR(
            DropOneIndex(deps, scope, {ns, s.table, index->name, /*if_exists=*/true}).status());
      }
      return Report{fmt::format("Vector index disabled on {}.{}", table->qualified(), s.name)};
    }
  }
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                       s.table.empty()
                           ? FindOwner(catalog, ns, s.name, /*also_of_references=*/!s.if_exists)
                           : FindToAlter(deps, scope, {ns, s.table}));
  if (!s.table.empty() && s.naming == sql::DropIndex::Naming::kName) {  // DROP CONSTRAINT
    KDB_ASSIGN_OR_RETURN(bool dropped, DropCheck(deps, scope, table, s.name));
    if (!dropped) {
      KDB_ASSIGN_OR_RETURN(dropped, DropReference(deps, scope, table, s.name));
    }
    if (dropped)
      return Report{fmt::format("Constraint {}.{} dropped successfully", s.table, s.name)};
  }
  if (table == nullptr || table->FindIndex(s.name) == nullptr) {
    if (table != nullptr && s.name == catalog::PrimaryKeyName(table->name) &&
        HasDeclaredStorageKey(*table)) {
      return NotImplemented(
          fmt::format("The PRIMARY KEY of {} cannot be dropped, because its rows are stored by it; "
                      "copy them into a new table",
                      table->qualified()));
    }
    if (s.if_exists) return Report{fmt::format("Index {}.{} does not exist (skipped)", ns, s.name)};
    return NotFound(fmt::format("Index '{}' not found in namespace '{}'", s.name, ns));
  }
  KDB_RETURN_IF_ERROR(CheckMayAlter(deps, scope, *table));
  const catalog::IndexInfo& index = *table->FindIndex(s.name);
  if (s.only_constraints && (!index.unique || index.standalone)) {
    if (s.if_exists) return Report{fmt::format("{} is an index, no constraint (skipped)", s.name)};
    return NotFound(fmt::format("{0} is an index, no constraint: use DROP INDEX {0}", s.name));
  }
  if (s.table.empty() && index.primary) {
    return InvalidOperation(
        fmt::format("Index {} is the PRIMARY KEY: ALTER TABLE {} DROP CONSTRAINT {}", s.name,
                    table->qualified(), s.name));
  }
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr freed,
                       FreeFromReferences(deps, scope, table, index, s.cascade));
  KDB_RETURN_IF_ERROR(DropIndexOf(deps, scope, freed, index));
  return Report{fmt::format("Index {}.{} dropped successfully", ns, s.name)};
}

}  // namespace

Status DropIndexOf(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                   const catalog::IndexInfo& index) {
  return RemoveIndex(deps, table, index, SignIndex(scope, "DROP_INDEX", *table, index.name));
}

Status RemoveIndex(const Deps& deps, const catalog::TablePtr& table,
                   const catalog::IndexInfo& index, const std::optional<Signature>& signature) {
  std::optional<jobs::JobTicket> rebuild;
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr unread, StopReading(deps, table, index, &rebuild));
  catalog::TableInfo wanted = *unread;
  std::erase_if(wanted.indexes, [&](const auto& other) { return other.number == index.number; });
  std::erase_if(wanted.references, [&](const auto& r) { return r.entries == index.number; });
  KDB_ASSIGN_OR_RETURN(PreparedTable next,
                       PrepareTable(deps, unread, std::move(wanted), signature));
  if (rebuild) rebuild->Withdraw(&next.change);
  return CommitChange(deps, std::move(next.change));
}

Status CheckIndexesOfNewTable(const catalog::TableInfo& table) {
  std::set<std::string_view> names;
  for (const catalog::IndexInfo& index : table.indexes) {
    if (names.insert(index.name).second) continue;
    return AlreadyExists(fmt::format("Constraint '{}' already exists", index.name));
  }
  return CheckIndexCount(table.indexes.size());
}

Result<Report> CreateIndex(const Deps& deps, const Scope& scope, const sql::CreateIndex& s,
                           const StopToken& stop) {
  KDB_RETURN_IF_ERROR(CheckRowSizes(deps, scope, s, stop));
  return s.index.primary ? AddPrimaryKey(deps, scope, s, stop) : MakeIndex(deps, scope, s, stop);
}

Result<Report> DropIndex(const Deps& deps, const Scope& scope, const sql::DropIndex& s,
                         const StopToken& stop) {
  if (!s.cascade) return DropOneIndex(deps, scope, s);
  return Atomically(deps, scope, stop,
                    [&](const Deps& staged) { return DropOneIndex(staged, scope, s); });
}

}  // namespace kalamdb::ddl
