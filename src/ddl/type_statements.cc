#include "ddl/type_statements.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "binder/binder.h"
#include "catalog/changes.h"
#include "catalog/meta_keys.h"
#include "ddl/dependents.h"
#include "ddl/rule_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_change.h"
#include "scan/row_rules.h"
#include "sql/column_spec.h"
#include "sql/named_type.h"
#include "sql/names.h"
#include "types/convert.h"

namespace kalamdb::ddl {
namespace {

constexpr size_t kMaxDefinitionBytes = 16 << 10;

Status CheckMayDefine(const Scope& scope, std::string_view ns, const std::string& name,
                      std::string_view verb) {
  if (!IsTrusted(scope.role)) {
    return PermissionDenied("Types are made by service, dba and system accounts");
  }
  return CheckNamespace(scope, ns, name, verb);
}

Status CheckLength(const std::string& definition) {
  if (definition.size() <= kMaxDefinitionBytes) return {};
  return InvalidSql(fmt::format("A type may be defined by {} bytes", kMaxDefinitionBytes));
}

// kNotFound: there is no such type.
Result<catalog::TypeInfo> FindType(const Deps& deps, const std::string& ns,
                                   const std::string& name) {
  KDB_ASSIGN_OR_RETURN(std::optional<catalog::TypeInfo> type,
                       deps.sources.catalog->FindType(ns, name));
  if (!type) return NotFound(fmt::format("type \"{}.{}\" does not exist", ns, name));
  return std::move(*type);
}

Status CheckOwnsType(const Scope& scope, const catalog::TypeInfo& type) {
  if (IsAdmin(scope.role) || type.created_by == scope.user) return {};
  return PermissionDenied(fmt::format("must be owner of type {}.{}", type.ns, type.name));
}

Status AddLabel(const sql::AlterType& s, std::vector<std::string>* labels) {
  auto place = labels->end();
  if (!s.neighbour.empty()) {
    place = std::find(labels->begin(), labels->end(), s.neighbour);
    if (place == labels->end()) {
      return InvalidOperation(fmt::format("\"{}\" is not an existing enum label", s.neighbour));
    }
    if (!s.before) ++place;
  }
  labels->insert(place, s.value);
  return {};
}

// Sets the checks of the table's columns of `type` to this condition, as a part of `change`.
Status AddCondition(const Deps& deps, const Scope& scope, TableId id, const std::string& type,
                    const std::string& condition, catalog::MetaChange* change) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, deps.sources.catalog->FindTableById(id));
  catalog::TableInfo wanted = *table;
  bool differs = false;
  for (catalog::CheckInfo& check : wanted.checks) {
    if (check.type == type) differs |= std::exchange(check.text, condition) != condition;
  }
  if (!differs) return {};
  KDB_RETURN_IF_ERROR(CheckMayAlter(deps, scope, *table));
  const Result<PreparedTable> next = PrepareTable(deps, table, std::move(wanted));
  if (!next.ok()) return next.status().Prefixed(table->qualified() + ": ");
  change->batch.Append(next->change.batch);
  return {};
}

Status CheckIsLabel(const sql::NamedType& known, const std::string& type,
                    const ColumnDefault& value) {
  if (known.labels.empty() || value.kind != ColumnDefault::Kind::kLiteral || value.literal.null())
    return {};
  std::string text;
  AppendText(&text, value.literal.datum());
  if (std::ranges::contains(known.labels, text)) return {};
  return InvalidSql(fmt::format("Invalid DEFAULT: the enum {} has no such label", type));
}

// Binds the condition of a domain to a table that has only its value. So the definition is refused,
// instead of each table that uses it, and it cannot read the other columns of such a table.
Status CheckBinds(const Deps& deps, const catalog::TypeInfo& type, const sql::NamedType& known) {
  if (known.condition.empty()) return {};
  Column value;
  value.id = 1;
  value.name = "value";
  value.type = known.column.type;
  catalog::TableInfo table;  // without a name, so that the condition cannot qualify VALUE with one
  table.schema = std::make_shared<const Schema>(1, std::vector{value});
  table.checks.push_back({type.name, known.condition, type.ns + "." + type.name, value.name});
  return query::RowRules::Compile(deps.sources, table, nullptr).status();
}

}  // namespace

Result<Report> CreateType(const Deps& deps, const Scope& scope, const sql::CreateType& s) {
  catalog::TypeInfo type;
  type.ns = NamespaceOf(s.name, scope);
  type.name = s.name.table;
  type.definition = s.definition;
  type.created_by = scope.user;
  type.created_millis = deps.clock->WallMillis();
  KDB_RETURN_IF_ERROR(CheckMayDefine(scope, type.ns, type.name, "create"));
  if (std::string reason = sql::BadTableNameReason(type.name, scope.dialect); !reason.empty()) {
    return InvalidOperation(std::move(reason));
  }
  if (IsSqlTypeName(type.name)) {
    return AlreadyExists(fmt::format("type \"{}\" already exists", type.name));
  }
  KDB_RETURN_IF_ERROR(CheckLength(type.definition));
  KDB_ASSIGN_OR_RETURN(const sql::NamedType known, sql::ParseNamedType(type.definition));
  KDB_RETURN_IF_ERROR(CheckNewCondition(known.condition));
  KDB_RETURN_IF_ERROR(CheckBinds(deps, type, known));
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto ns, catalog.FindNamespace(type.ns));
  if (!ns)
    return NotFound(fmt::format("Namespace '{}' does not exist", type.ns),
                    Reason::kUndefinedNamespace);
  KDB_ASSIGN_OR_RETURN(const auto existing, catalog.FindType(type.ns, type.name));
  if (existing) {
    return AlreadyExists(fmt::format("type \"{}.{}\" already exists", type.ns, type.name));
  }
  catalog::MetaChange change = catalog::PrepareType(type);
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "CREATE_TYPE", type.ns + "." + type.name));
  return Report{fmt::format("Type {}.{} created successfully", type.ns, type.name)};
}

Result<Report> AlterType(const Deps& deps, const Scope& scope, const sql::AlterType& s) {
  const std::string ns(NamespaceOf(s.name, scope));
  KDB_RETURN_IF_ERROR(CheckMayDefine(scope, ns, s.name.table, "alter"));
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  KDB_ASSIGN_OR_RETURN(catalog::TypeInfo type, FindType(deps, ns, s.name.table));
  KDB_RETURN_IF_ERROR(CheckOwnsType(scope, type));
  const std::string qualified = type.ns + "." + type.name;
  KDB_ASSIGN_OR_RETURN(sql::NamedType known, sql::ParseNamedType(type.definition));
  if (known.labels.empty()) return InvalidOperation(fmt::format("{} is not an enum", qualified));
  const bool exists = std::ranges::contains(known.labels, s.value);
  if (!exists) {
    KDB_RETURN_IF_ERROR(AddLabel(s, &known.labels));
    type.definition = sql::EnumDefinition(known.labels);
    KDB_RETURN_IF_ERROR(CheckLength(type.definition));
    // It has to be readable again.
    KDB_ASSIGN_OR_RETURN(known, sql::ParseNamedType(type.definition));
  }
  // The tables that do not fit into the first commit are only checked now, and follow it. If that
  // is interrupted they refuse the new label, until the statement is sent again. A transaction
  // takes all at once, within its own bound.
  constexpr size_t kBytesOfCommit = 1 << 20;
  catalog::MetaChange change = exists ? catalog::MetaChange() : catalog::PrepareType(type);
  std::vector<TableId> later;
  KDB_ASSIGN_OR_RETURN(const Dependents users, DependentsOfType(deps, qualified));
  for (const Dependent& user : users) {
    const TableId id = user.table;
    catalog::MetaChange unused;
    const bool fits = deps.committer->stages() || change.batch.bytes() < kBytesOfCommit;
    KDB_RETURN_IF_ERROR(
        AddCondition(deps, scope, id, qualified, known.condition, fits ? &change : &unused));
    if (!unused.batch.empty()) later.push_back(id);
  }
  if (change.batch.empty()) {
    if (s.if_not_exists)
      return Report{fmt::format("Type {} has '{}' (skipped)", qualified, s.value)};
    return AlreadyExists(fmt::format("enum label \"{}\" already exists", s.value));
  }
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change), "ALTER_TYPE", qualified,
                                    fmt::format("Add value: {}", s.value)));
  for (auto id = later.begin(); id != later.end();) {
    catalog::MetaChange step;
    for (; id != later.end() && step.batch.bytes() < kBytesOfCommit; ++id) {
      KDB_RETURN_IF_ERROR(AddCondition(deps, scope, *id, qualified, known.condition, &step));
    }
    KDB_RETURN_IF_ERROR(CommitChange(deps, std::move(step)));
  }
  return Report{fmt::format("Type {} altered successfully", qualified)};
}

Result<Report> DropType(const Deps& deps, const Scope& scope, const sql::DropType& s) {
  const std::string ns(NamespaceOf(s.name, scope));
  KDB_RETURN_IF_ERROR(CheckMayDefine(scope, ns, s.name.table, "drop"));
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  const Result<catalog::TypeInfo> type = FindType(deps, ns, s.name.table);
  if (type.code() == ErrorCode::kNotFound && s.if_exists) {
    return Report{fmt::format("Type {}.{} does not exist (skipped)", ns, s.name.table)};
  }
  KDB_RETURN_IF_ERROR(type.status());
  KDB_RETURN_IF_ERROR(CheckOwnsType(scope, *type));
  const std::string qualified = type->ns + "." + type->name;
  KDB_ASSIGN_OR_RETURN(const Dependents users, DependentsOfType(deps, qualified));
  KDB_RETURN_IF_ERROR(DropOrRefuse(deps, scope, users, /*cascade=*/false));
  catalog::MetaChange change = catalog::PrepareDropType(*type);
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change), "DROP_TYPE", qualified));
  return Report{fmt::format("Type {} dropped successfully", qualified)};
}

Status ResolveType(const Deps& deps, const Scope& scope, const std::string& table,
                   sql::ColumnSpec* column, std::vector<sql::CheckSpec>* checks, size_t* bytes) {
  constexpr size_t kMostBytesOfTable = 256 << 10;
  if (column->type_name.table.empty()) return {};

  const sql::TableName name = std::exchange(column->type_name, {});
  const std::string ns(NamespaceOf(name, scope));
  // The column would show the type's definition, and keep it from being dropped.
  KDB_RETURN_IF_ERROR(CheckMayUseNamespace(scope, ns, "use"));
  const Result<catalog::TypeInfo> type = FindType(deps, ns, name.table);
  if (type.code() == ErrorCode::kNotFound && name.schema.empty() && ResemblesText(name.table) &&
      scope.dialect == sql::Dialect::kKalam) {
    column->type = DataType::Of(TypeKind::kText);
    return {};
  }
  if (type.code() == ErrorCode::kNotFound) {
    return UnknownType(name.schema.empty() ? name.table : name.schema + "." + name.table)
        .At(column->type_offset);
  }
  KDB_RETURN_IF_ERROR(type.status());
  if (bytes != nullptr && (*bytes += type->definition.size()) > kMostBytesOfTable) {
    return LimitExceeded(
        fmt::format("the definitions of the columns' named types may have {} bytes together",
                    kMostBytesOfTable));
  }
  KDB_RETURN_IF_ERROR(deps.committer->RelyOn(catalog::TypeKey(ns, name.table)));
  KDB_ASSIGN_OR_RETURN(sql::NamedType known, sql::ParseNamedType(type->definition, scope.dialect));
  KDB_RETURN_IF_ERROR(CheckIsLabel(known, type->ns + "." + type->name, column->default_value));
  column->type = known.column.type;
  column->max_length = known.column.max_length;
  column->not_null = column->not_null || known.column.not_null;
  if (column->default_value.kind == ColumnDefault::Kind::kNone) {
    column->default_value = std::move(known.column.default_value);
  }
  (void)sql::WidenForIds(column);
  if (column->primary_key && column->type.kind == TypeKind::kEmbedding) {
    return InvalidSql(fmt::format("PRIMARY KEY column '{}' cannot be of type {}", column->name,
                                  SqlTypeName(column->type)));
  }
  if (!known.condition.empty()) {
    // Not "_check": migrations expect that name for their own CHECK of the column, and drop it.
    checks->push_back({fmt::format("{}_{}_type", table, column->name), std::move(known.condition),
                       type->ns + "." + type->name, column->name});
  }
  return {};
}

Status CheckDefaultFitsType(const Deps& deps, const catalog::TableInfo& table,
                            const sql::ColumnSpec& column) {
  const auto check = std::ranges::find(table.checks, column.name, &catalog::CheckInfo::column);
  if (check == table.checks.end()) return {};
  const size_t dot = check->type.find('.');
  KDB_ASSIGN_OR_RETURN(
      const std::optional<catalog::TypeInfo> type,
      deps.sources.catalog->FindType(check->type.substr(0, dot), check->type.substr(dot + 1)));
  if (!type) return {};  // it went with its namespace
  KDB_ASSIGN_OR_RETURN(const sql::NamedType known, sql::ParseNamedType(type->definition));
  return CheckIsLabel(known, check->type, column.default_value);
}

}  // namespace kalamdb::ddl
