#include "ddl/reference_statements.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "catalog/table_rules.h"
#include "ddl/constraint_validation.h"
#include "ddl/existing_rows.h"
#include "ddl/free_name.h"
#include "ddl/index_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_change.h"

namespace kalamdb::ddl {
namespace {

using catalog::IndexInfo;
using catalog::TableInfo;

// A table as references see it: the new one has no schema yet.
struct Referred {
  const std::vector<Column>& columns;
  std::vector<IndexInfo> indexes;  // of ReliableIndexes

  [[nodiscard]] const Column* Find(std::string_view name) const {
    const auto found = std::find_if(columns.begin(), columns.end(), [&](const Column& c) {
      return c.name == name && !c.is_system();
    });
    return found == columns.end() ? nullptr : &*found;
  }
};

// Those that have all rows, at the latest when the statement's change is committed.
std::vector<IndexInfo> ReliableIndexes(const Deps& deps, const TableInfo& table) {
  std::vector<IndexInfo> indexes = table.indexes;
  std::erase_if(indexes, [&](const IndexInfo& index) {
    return !index.plain() || (index.building && !deps.committer->HasMadeIndex(table.id, index));
  });
  return indexes;
}

// Values are compared as they are stored.
bool SameForm(const DataType& a, const DataType& b) {
  return a == b || (IsInteger(a.kind) && IsInteger(b.kind)) ||
         (a.kind == TypeKind::kText && b.kind == TypeKind::kText);
}

// The columns that are referred to where none are named.
Result<std::vector<std::string>> PrimaryKeyOf(const Referred& table, std::string_view name) {
  for (const Column& column : table.columns) {
    if (column.primary_key && !column.is_system()) return std::vector{column.name};
  }
  for (const IndexInfo& index : table.indexes) {
    if (!index.primary) continue;
    std::vector<std::string> names;
    for (const uint32_t id : index.columns) {
      for (const Column& column : table.columns) {
        if (column.id == id) names.push_back(column.name);
      }
    }
    return names;
  }
  return InvalidOperation(fmt::format("there is no primary key for referenced table \"{}\"", name));
}

// Brings the columns of both sides into the order of the key that they name.
Status FindKey(const sql::ReferenceSpec& spec, const Referred& own, const Referred& other,
               catalog::ReferenceInfo* reference) {
  std::vector<std::string> referred = spec.referred;
  if (referred.empty()) {
    KDB_ASSIGN_OR_RETURN(referred, PrimaryKeyOf(other, spec.table.table));
  }
  if (referred.size() != spec.columns.size()) {
    return InvalidSql("number of referencing and referenced columns for foreign key disagree");
  }
  std::vector<std::pair<uint32_t, uint32_t>> pairs;  // ids: referred, own
  bool is_storage_key = false;
  for (size_t i = 0; i < referred.size(); ++i) {
    const Column* const to = other.Find(referred[i]);
    const Column* const from = own.Find(spec.columns[i]);
    if (to == nullptr || from == nullptr) {
      return {ErrorCode::kColumnNotFound,
              fmt::format("column \"{}\" referenced in foreign key constraint does not exist",
                          to == nullptr ? referred[i] : spec.columns[i])};
    }
    if (!SameForm(from->type, to->type)) {
      return InvalidOperation(
          fmt::format("Columns '{}' and '{}' of a FOREIGN KEY are of types {} and {}", from->name,
                      to->name, SqlTypeName(from->type), SqlTypeName(to->type)));
    }
    pairs.emplace_back(to->id, from->id);
    is_storage_key = to->primary_key;
  }
  if (pairs.size() == 1 && is_storage_key) {
    reference->columns = {pairs[0].second};
    return {};
  }
  for (const IndexInfo& index : other.indexes) {
    if (!index.unique || index.columns.size() != pairs.size()) continue;
    std::vector<uint32_t> columns;
    for (const uint32_t id : index.columns) {
      const auto pair =
          std::find_if(pairs.begin(), pairs.end(), [id](const auto& p) { return p.first == id; });
      if (pair != pairs.end()) columns.push_back(pair->second);
    }
    if (columns.size() != pairs.size()) continue;
    reference->key = index.number;
    reference->columns = std::move(columns);
    return {};
  }
  return InvalidOperation(
      fmt::format("there is no unique constraint matching given keys for referenced table \"{}\"",
                  spec.table.table));
}

// The table of another name that `spec` refers to.
Result<catalog::TablePtr> FindReferred(const Deps& deps, const Scope& scope,
                                       const sql::ReferenceSpec& spec, TableKind kind) {
  if (sql::IsSystemNamespace(NamespaceOf(spec.table, scope))) {
    return InvalidOperation(
        "REFERENCES cannot name a system table. A USER table ties its rows to accounts by itself");
  }
  // A reference prevents deletes in that table, so it takes the right to alter it.
  KDB_ASSIGN_OR_RETURN(catalog::TablePtr other, FindToAlter(deps, scope, spec.table));
  KDB_RETURN_IF_ERROR(catalog::CheckRoomForReferrer(*other));  // before an index is built
  if (other->kind == kind) return other;
  return InvalidOperation(
      "REFERENCES goes from a USER table to a USER table, between rows of one user, or from a "
      "SHARED table to a SHARED table");
}

// A name that the statement does not give is the first free one. It stays the same when the index
// that serves the key has been made under it.
Status NameReference(const sql::ReferenceSpec& spec, const TableInfo& table,
                     catalog::ReferenceInfo* reference) {
  const auto of_other_key = [&] {
    return std::ranges::contains(table.references, reference->name, &catalog::ReferenceInfo::name);
  };
  if (!spec.name.empty()) {
    reference->name = spec.name;
    if (!of_other_key()) return {};
    return AlreadyExists(fmt::format("Constraint '{}' already exists", spec.name));
  }
  const std::string stem = fmt::format("{}_{}", table.name, fmt::join(spec.columns, "_"));
  reference->name = FreeName(stem, "_fkey", [&](const std::string& name) {
    reference->name = name;
    return of_other_key() || !catalog::CheckNameOf(*reference, table).ok();
  });
  return {};
}

// `entries` is 0 when the table has no index by which the rows that name a key are found.
Result<catalog::ReferenceInfo> ResolveReference(const Deps& deps, const Scope& scope,
                                                const sql::ReferenceSpec& spec,
                                                const std::vector<Column>& columns,
                                                const TableInfo& table) {
  if (table.kind == TableKind::kStream) {
    return InvalidOperation("Events of STREAM tables refer to nothing");
  }
  if (table.references.size() >= catalog::kMaxReferences) {
    return InvalidOperation(
        fmt::format("A table may have {} foreign keys", catalog::kMaxReferences));
  }
  const Referred own{columns, ReliableIndexes(deps, table)};
  catalog::ReferenceInfo reference;
  if (NamespaceOf(spec.table, scope) == table.ns && spec.table.table == table.name) {
    KDB_RETURN_IF_ERROR(FindKey(spec, own, own, &reference));
  } else {
    KDB_ASSIGN_OR_RETURN(const auto other, FindReferred(deps, scope, spec, table.kind));
    const Referred there{other->schema->columns(), ReliableIndexes(deps, *other)};
    KDB_RETURN_IF_ERROR(FindKey(spec, own, there, &reference));
    reference.table = other->id;
  }
  reference.on_delete = spec.on_delete;
  // Only a PRIMARY KEY of one column never changes, so the action is never needed.
  if (spec.follows_updates && reference.key != 0) {
    return NotImplemented(
        "ON UPDATE with CASCADE or SET NULL is for references to a PRIMARY KEY of one column, "
        "which never changes");
  }
  for (const IndexInfo& index : own.indexes) {
    if (index.columns != reference.columns) continue;
    if (reference.entries == 0 || (index.name == spec.name && !index.unique))
      reference.entries = index.number;
  }
  KDB_RETURN_IF_ERROR(NameReference(spec, table, &reference));
  return reference;
}

// The table has the index that the reference needs. Gives the table with the reference as its last.
Result<catalog::TablePtr> CommitReference(const Deps& deps, const Scope& scope,
                                          const sql::AddReference& s,
                                          PendingValidation* validation) {
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.table));
  KDB_ASSIGN_OR_RETURN(
      const catalog::ReferenceInfo reference,
      ResolveReference(deps, scope, s.reference, table->schema->columns(), *table));
  if (reference.entries == 0) {
    return InvalidOperation(fmt::format(
        "Index {} is not built yet; add the FOREIGN KEY again when it is", reference.name));
  }
  TableInfo wanted = *table;
  wanted.references.push_back(reference);
  const Signature signature{scope, "ADD_REFERENCE", table->qualified(), "Name: " + reference.name};
  KDB_ASSIGN_OR_RETURN(PreparedTable next, PrepareTable(deps, table, std::move(wanted), signature));
  KDB_RETURN_IF_ERROR(
      validation->AddTo(&next.change, table, {Constraint::Kind::kReference, reference.name}));
  KDB_RETURN_IF_ERROR(CommitChange(deps, std::move(next.change)));
  return next.table;
}

// Makes the index belong to the first reference that uses it. False: none does.
bool PassOnIndex(uint32_t number, TableInfo* table) {
  const auto heir = std::ranges::find(table->references, number, &catalog::ReferenceInfo::entries);
  if (heir == table->references.end()) return false;
  if (table->FindIndex(heir->name) == nullptr) {  // earlier versions allowed such an index
    std::ranges::find(table->indexes, number, &IndexInfo::number)->name = heir->name;
  }
  return true;
}

// Drops the index that was made for a reference which then could not be added.
Status DropUnusedIndex(const Deps& deps, TableId id, const std::string& name) {
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, deps.sources.catalog->FindTableOrNull(id));
  const IndexInfo* const index = table == nullptr ? nullptr : table->FindIndex(name);
  if (index == nullptr || index->building || table->IsNeededByReference(*index)) return {};
  return RemoveIndex(deps, table, *index, std::nullopt);
}

}  // namespace

Status AddReferences(const Deps& deps, const Scope& scope, const sql::CreateTable& s,
                     const std::vector<Column>& columns, TableInfo* table) {
  for (const sql::ReferenceSpec& spec : s.references) {
    KDB_ASSIGN_OR_RETURN(catalog::ReferenceInfo reference,
                         ResolveReference(deps, scope, spec, columns, *table));
    if (reference.entries == 0) {
      IndexInfo& index = table->indexes.emplace_back();
      reference.entries = index.number = ++table->last_index;
      index.name = reference.name;
      index.columns = reference.columns;
    }
    table->references.push_back(std::move(reference));
  }
  return CheckIndexesOfNewTable(*table);
}

Status ProveReference(const Deps& deps, const TableInfo& table,
                      const catalog::ReferenceInfo& reference, const StopToken& stop) {
  const auto with_it_alone = [&]() -> Result<catalog::TablePtr> {
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr now,
                         deps.sources.catalog->FindTableOrNull(table.id));
    if (now == nullptr) return catalog::ChangedByOthers("table " + table.qualified());
    auto copy = std::make_shared<TableInfo>(*now);
    copy->indexes.clear();
    copy->references = {reference};
    return catalog::TablePtr(std::move(copy));
  };
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr first, with_it_alone());
  return PresentInSteps(deps, first, /*index=*/0, /*proves_references=*/true, stop, with_it_alone)
      .status();
}

// Outside of a transaction the rows are scanned twice (constraint_validation.h).
Result<Report> AddReference(const Deps& deps, const Scope& scope, const sql::AddReference& s,
                            const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, s.table));
  KDB_ASSIGN_OR_RETURN(
      const catalog::ReferenceInfo planned,
      ResolveReference(deps, scope, s.reference, table->schema->columns(), *table));
  KDB_RETURN_IF_ERROR(catalog::CheckNameOf(planned, *table));  // before its index is made
  const bool proves_now = !deps.committer->stages();
  if (proves_now) KDB_RETURN_IF_ERROR(ProveReference(deps, *table, planned, stop));
  if (planned.entries == 0) {
    const auto columns = catalog::ColumnNames(*table, planned.columns);
    sql::CreateIndex create{s.table, {planned.name, {columns.begin(), columns.end()}}};
    create.index.of_reference = true;
    KDB_RETURN_IF_ERROR(CreateIndex(deps, scope, create, stop).status());
  }
  PendingValidation validation(deps);
  Result<catalog::TablePtr> committed = CommitReference(deps, scope, s, &validation);
  if (!committed.ok() && proves_now && planned.entries == 0) {
    const Status undone = DropUnusedIndex(ForUndoing(deps), table->id, planned.name);
    if (!undone.ok()) deps.log->Warn("ddl", "index {} is left: {}", planned.name, undone.message());
  }
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr changed, std::move(committed));
  const Status late =
      proves_now ? ProveReference(deps, *changed, changed->references.back(), stop) : Status();
  KDB_RETURN_IF_ERROR(validation.Finish(scope, late));
  return Report{
      fmt::format("Constraint {} of {} created successfully", planned.name, table->qualified())};
}

Result<bool> DropReference(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                           const std::string& name) {
  TableInfo wanted = *table;
  const auto is_it = [&](const catalog::ReferenceInfo& r) { return r.name == name; };
  if (std::erase_if(wanted.references, is_it) == 0) return false;
  // Its own index goes with it, or to another FOREIGN KEY that uses it.
  const IndexInfo* const index = table->FindIndex(name);
  const bool with_index =
      index != nullptr && table->BelongsToReference(*index) && !PassOnIndex(index->number, &wanted);
  const Signature signature{scope, "DROP_REFERENCE", table->qualified(), "Name: " + name};
  KDB_RETURN_IF_ERROR(with_index ? RemoveIndex(deps, table, *index, signature)
                                 : ReplaceTable(deps, table, std::move(wanted), signature));
  return true;
}

}  // namespace kalamdb::ddl
