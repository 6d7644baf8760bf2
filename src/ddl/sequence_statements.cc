#include "ddl/sequence_statements.h"

#include <fmt/format.h>

#include <algorithm>

#include "binder/sequences.h"
#include "catalog/changes.h"
#include "catalog/meta_keys.h"
#include "ddl/dependents.h"
#include "ddl/free_name.h"
#include "ddl/table_access.h"
#include "ddl/table_change.h"
#include "ddl/transaction_tables.h"
#include "sql/names.h"
#include "sql/parser.h"

namespace kalamdb::ddl {
namespace {

using catalog::ColumnSequence;
using catalog::SequenceInfo;
using query::SequenceUse;

// Ordinary accounts make sequences with their tables only.
constexpr size_t kMaxSequencesOfTable = 8;

int64_t LargestOf(TypeKind type) {
  if (type == TypeKind::kSmallInt) return INT16_MAX;
  return type == TypeKind::kInt ? INT32_MAX : INT64_MAX;
}

// By PostgreSQL's rules. A sequence without a counter is new.
Status ApplyOptions(const Deps& deps, const sql::SequenceOptions& o, SequenceInfo* s) {
  const bool is_new = s->counter == 0;
  const int64_t former = LargestOf(s->type);
  s->type = o.type.value_or(s->type);
  if (!IsInteger(s->type)) {
    return InvalidOperation("sequence type must be smallint, integer, or bigint");
  }
  s->increment = o.increment.value_or(s->increment);
  if (s->increment == 0) return InvalidOperation("INCREMENT must not be zero");
  const bool rises = s->increment > 0;
  const int64_t largest = LargestOf(s->type), least = -largest - 1;
  // Bounds that were those of the type follow the type.
  if (s->max == former) s->max = largest;
  if (s->min == -former - 1) s->min = least;
  if (is_new || o.max.given) s->max = o.max.value.value_or(rises ? largest : -1);
  if (is_new || o.min.given) s->min = o.min.value.value_or(rises ? 1 : least);
  if (s->min < least || s->max > largest || s->min >= s->max) {
    return InvalidOperation(fmt::format(
        "MINVALUE ({}) must be less than MAXVALUE ({}), and both must fit the type of the sequence",
        s->min, s->max));
  }
  if (is_new || o.start) s->start = o.start.value_or(rises ? s->min : s->max);
  const int64_t first = o.restart.value.value_or(s->start);
  if (std::min(first, s->start) < s->min || std::max(first, s->start) > s->max) {
    return InvalidOperation(
        fmt::format("START and RESTART must lie between {} and {}", s->min, s->max));
  }
  if (!is_new && !o.restart.given) return {};
  s->first = first;
  s->counter = deps.sources.ids->Snowflake();
  deps.committer->KeepCounter(s->counter);
  return {};
}

// Gives all tables the definition anew, once it is clear that the caller may change each of them.
// `disown`: no column owns the sequence any more.
Status RenewCopies(const Deps& deps, const Scope& scope, const SequenceInfo& sequence,
                   bool disown) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  std::vector<TableId> users;
  KDB_RETURN_IF_ERROR(catalog.ForEachOutline("", [&](const catalog::TableOutline& table) {
    if (table.Uses(sequence)) users.push_back(table.id);
    return true;
  }));
  for (const TableId id : users) {
    KDB_ASSIGN_OR_RETURN(const auto table, catalog.FindTableById(id));
    KDB_RETURN_IF_ERROR(CheckOnlyOwnRows(deps, scope, *table));
  }
  for (const TableId id : users) {
    KDB_ASSIGN_OR_RETURN(const auto table, catalog.FindTableById(id));
    catalog::TableInfo wanted = *table;
    for (ColumnSequence& its : wanted.sequences) {
      if (!its.IsCopyOf(sequence)) continue;
      its.sequence = sequence;
      its.owned = its.owned && !disown;
    }
    std::erase_if(wanted.sequences, [&schema = *table->schema](const ColumnSequence& its) {
      return !its.owned && !schema.column(*schema.FindById(its.column)).default_value.counts();
    });
    KDB_RETURN_IF_ERROR(ReplaceTable(deps, table, std::move(wanted)));
  }
  return {};
}

Status Attach(ColumnSequence wanted, catalog::TableInfo* table) {
  for (ColumnSequence& its : table->sequences) {
    if (its.column != wanted.column) continue;
    if (!its.IsCopyOf(wanted.sequence)) {
      return InvalidOperation(
          fmt::format("A column has one sequence, and this one has {}: drop that first, or make it "
                      "OWNED BY NONE",
                      its.sequence.qualified()));
    }
    its.owned = its.owned || wanted.owned;
    return {};
  }
  if (table->sequences.size() >= kMaxSequencesOfTable) {
    return InvalidOperation(
        fmt::format("A table may have {} columns with sequences", kMaxSequencesOfTable));
  }
  table->sequences.push_back(std::move(wanted));
  return {};
}

Status CheckBeside(std::string_view ns, const catalog::TableInfo& table) {
  if (ns == table.ns) return {};
  return InvalidOperation("sequence must be in same schema as table it is linked to");
}

Status CheckMayDefineSequences(const Scope& scope) {
  if (IsTrusted(scope.role)) return {};
  return PermissionDenied(
      "Sequences apart from SERIAL and IDENTITY are for service, dba and system accounts");
}

// OWNED BY.
Status GiveToColumn(const Deps& deps, const Scope& scope, const SequenceInfo& sequence,
                    const sql::SequenceOptions& options) {
  KDB_RETURN_IF_ERROR(CheckMayDefineSequences(scope));
  // An identity keeps its sequence.
  KDB_ASSIGN_OR_RETURN(const Dependents users, DependentsOfSequence(deps, sequence));
  const auto identity = std::ranges::find(users, Dependent::Kind::kIdentity, &Dependent::kind);
  if (identity != users.end()) return StillNeeded(deps, scope.role, *identity);
  KDB_RETURN_IF_ERROR(RenewCopies(deps, scope, sequence, /*disown=*/true));
  if (options.owner->table.empty()) return {};
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, *options.owner));
  KDB_RETURN_IF_ERROR(CheckBeside(sequence.ns, *table));
  const std::optional<size_t> ordinal = table->schema->Find(options.owner_column);
  if (!ordinal || table->schema->column(*ordinal).is_system()) {
    return {ErrorCode::kColumnNotFound, fmt::format("Column '{}' does not exist in {}",
                                                    options.owner_column, table->qualified())};
  }
  catalog::TableInfo wanted = *table;
  KDB_RETURN_IF_ERROR(Attach({table->schema->column(*ordinal).id, sequence, true}, &wanted));
  return ReplaceTable(deps, table, std::move(wanted));
}

Result<SequenceInfo> FindForScope(const Deps& deps, const Scope& scope, const sql::TableName& name,
                                  SequenceUse use) {
  return query::FindSequence(*deps.sources.catalog, NamespaceOf(name, scope), name.table, scope,
                             use);
}

// What CREATE and ALTER share.
Status DefineSequence(const Deps& deps, const Scope& scope, const SequenceInfo& sequence,
                      const sql::SequenceOptions& options, std::string action) {
  if (options.owner) KDB_RETURN_IF_ERROR(GiveToColumn(deps, scope, sequence, options));
  KDB_RETURN_IF_ERROR(ChangeSequence(deps, scope, sequence, options));
  return CommitAudited(deps, scope, {}, std::move(action), sequence.qualified());
}

Report NoSequenceSkipped(const sql::TableName& name, const Scope& scope) {
  return {
      fmt::format("Sequence {}.{} does not exist (skipped)", NamespaceOf(name, scope), name.table)};
}

}  // namespace

Status ChangeSequence(const Deps& deps, const Scope& scope, SequenceInfo sequence,
                      const sql::SequenceOptions& options) {
  const int64_t former = sequence.counter;
  KDB_RETURN_IF_ERROR(ApplyOptions(deps, options, &sequence));
  // The tables come first, because they may refuse the change.
  KDB_RETURN_IF_ERROR(RenewCopies(deps, scope, sequence, /*disown=*/false));
  catalog::MetaChange change = catalog::PrepareSequence(sequence);
  if (former != 0 && former != sequence.counter) {
    change.batch.Delete(storage::Family::kMeta, catalog::SequenceCounterKey(former));
  }
  return CommitChange(deps, std::move(change));
}

Result<Report> CreateSequence(const Deps& deps, const Scope& scope, const sql::CreateSequence& s,
                              const StopToken& stop) {
  const SequenceInfo sequence{std::string(NamespaceOf(s.name, scope)), s.name.table, scope.user};
  KDB_RETURN_IF_ERROR(CheckMayDefineSequences(scope));
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, sequence.ns, sequence.name, "create"));
  if (std::string reason = sql::BadTableNameReason(sequence.name, scope.dialect); !reason.empty()) {
    return InvalidOperation(std::move(reason));
  }
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    catalog::Catalog& catalog = *staged.sources.catalog;
    const std::lock_guard lock(catalog.ddl_lock());
    KDB_ASSIGN_OR_RETURN(const auto ns, catalog.FindNamespace(sequence.ns));
    if (!ns)
      return NotFound(fmt::format("Namespace '{}' does not exist", sequence.ns),
                      Reason::kUndefinedNamespace);
    const Status free = catalog.CheckFree(sequence.ns, sequence.name);
    if (free.code() == ErrorCode::kAlreadyExists && s.if_not_exists) {
      return Report{fmt::format("{} (skipped)", free.message())};
    }
    KDB_RETURN_IF_ERROR(free);
    KDB_RETURN_IF_ERROR(DefineSequence(staged, scope, sequence, s.options, "CREATE_SEQUENCE"));
    return Report{fmt::format("Sequence {} created successfully", sequence.qualified())};
  });
}

Result<Report> AlterSequence(const Deps& deps, const Scope& scope, const sql::AlterSequence& s,
                             const StopToken& stop) {
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    const std::lock_guard lock(staged.sources.catalog->ddl_lock());
    const auto found = FindForScope(staged, scope, s.name, SequenceUse::kChange);
    if (found.code() == ErrorCode::kNotFound && s.if_exists)
      return NoSequenceSkipped(s.name, scope);
    KDB_RETURN_IF_ERROR(found.status());
    KDB_RETURN_IF_ERROR(DefineSequence(staged, scope, *found, s.options, "ALTER_SEQUENCE"));
    return Report{fmt::format("Sequence {} altered successfully", found->qualified())};
  });
}

Result<Report> DropSequence(const Deps& deps, const Scope& scope, const sql::DropSequence& s,
                            const StopToken& stop) {
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    const std::lock_guard lock(staged.sources.catalog->ddl_lock());
    KDB_RETURN_IF_ERROR(
        staged.committer->RelyOn(catalog::SequenceKey(NamespaceOf(s.name, scope), s.name.table)));
    const auto found = FindForScope(staged, scope, s.name, SequenceUse::kChange);
    if (found.code() == ErrorCode::kNotFound && s.if_exists)
      return NoSequenceSkipped(s.name, scope);
    KDB_RETURN_IF_ERROR(found.status());
    KDB_ASSIGN_OR_RETURN(const Dependents users, DependentsOfSequence(staged, *found));
    KDB_RETURN_IF_ERROR(DropOrRefuse(staged, scope, users, s.cascade));
    KDB_RETURN_IF_ERROR(RenewCopies(staged, scope, *found, /*disown=*/true));
    catalog::MetaChange change = catalog::PrepareDropSequence(*found);
    KDB_RETURN_IF_ERROR(
        CommitAudited(staged, scope, std::move(change), "DROP_SEQUENCE", found->qualified()));
    return Report{fmt::format("Sequence {} dropped successfully", found->qualified())};
  });
}

Result<std::string> ColumnSequences::NameFor(const sql::TableName& given,
                                             const Column& column) const {
  if (!given.schema.empty()) KDB_RETURN_IF_ERROR(CheckBeside(given.schema, table_));
  if (!given.table.empty()) {
    std::string reason = sql::BadTableNameReason(given.table, scope_.dialect);
    if (!reason.empty()) return InvalidOperation(std::move(reason));
  }
  const std::string stem = fmt::format("{}_{}", table_.name, column.name);
  for (int attempt = 0;; ++attempt) {
    std::string name = given.table.empty() ? GeneratedName(stem, "_seq", attempt) : given.table;
    const Status free = deps_.sources.catalog->CheckFree(table_.ns, name);
    if (free.code() != ErrorCode::kAlreadyExists) KDB_RETURN_IF_ERROR(free);
    // The catalog does not know yet what this statement makes.
    const auto has_it = [&](const ColumnSequence& its) {
      return its.owned && its.sequence.name == name;
    };
    const bool is_own = name == table_.name ||
                        std::any_of(table_.sequences.begin(), table_.sequences.end(), has_it);
    if (free.ok() && !is_own) return name;
    if (!given.table.empty())
      return AlreadyExists(fmt::format("{}.{} already exists", table_.ns, name));
  }
}

Result<SequenceInfo> ColumnSequences::Make(sql::SequenceOptions options, const Column& column) {
  KDB_ASSIGN_OR_RETURN(std::string name, NameFor(options.name, column));
  SequenceInfo sequence{table_.ns, std::move(name), table_.created_by};
  options.type = column.type.kind;
  KDB_RETURN_IF_ERROR(ApplyOptions(deps_, options, &sequence));
  writes_.Append(catalog::PrepareSequence(sequence).batch);
  return sequence;
}

Status ColumnSequences::Define(const sql::ColumnSpec& spec, Column* column) {
  std::erase_if(table_.sequences,
                [&](const ColumnSequence& its) { return its.column == column->id && !its.owned; });
  ColumnDefault& value = column->default_value;
  ColumnSequence its{column->id, {}, spec.sequence.has_value(), spec.identity};
  if (spec.sequence) {
    KDB_ASSIGN_OR_RETURN(its.sequence, Make(*spec.sequence, *column));
  } else if (value.counts()) {
    KDB_ASSIGN_OR_RETURN(const sql::TableName name,
                         sql::ParseTableName(value.literal.datum().text(), scope_.ns));
    KDB_ASSIGN_OR_RETURN(its.sequence, FindForScope(deps_, scope_, name, SequenceUse::kTake));
  } else {
    return {};
  }
  value = {ColumnDefault::Kind::kFunction, Value(Datum::Text(its.sequence.qualified())),
           ColumnDefault::Function::kNextValue};
  return Attach(std::move(its), &table_);
}

void ColumnSequences::Drop(uint32_t column) {
  if (const ColumnSequence* const its = table_.SequenceOf(column); its != nullptr && its->owned)
    writes_.Append(catalog::PrepareDropSequence(its->sequence).batch);
  std::erase_if(table_.sequences, [&](const ColumnSequence& its) { return its.column == column; });
}

}  // namespace kalamdb::ddl
