// pg_catalog: what drivers, shells and design tools of PostgreSQL ask a database about itself.
// Columns that mean something come first; the others exist only because clients select them.
//
// Lists are texts, "1 3" or "[1,3]". What PostgreSQL computes with functions of the catalog
// (pg_get_indexdef and the like) is held in extra columns: src/postgres/catalog_words.cc replaces
// the calls with these columns.
#include <fmt/format.h>

#include "base/ascii.h"
#include "binder/binder.h"
#include "catalog/index_key.h"
#include "sql/names.h"
#include "system/pg_relations.h"
#include "system/table_families.h"
#include "types/pg_types.h"

namespace kalamdb::system {

namespace {

constexpr ColumnSpec kPgNamespaceColumns[] = {
    {"oid", B}, {"nspname", T}, {"nspowner", B}, {"nspacl", T, kNullable}};

Status FillPgNamespaces(const ScanContext& context, RowWriter& rows) {
  const auto emit = [&](std::string_view name) {
    return rows.Number(PgNamespaceOid(name)).Text(name).Number(kRootOid).Rest().Emit();
  };
  if (context.catalog != nullptr) {
    KDB_ASSIGN_OR_RETURN(const auto all, context.catalog->ListNamespaces());
    for (const catalog::NamespaceInfo& ns : all) {
      if (!sql::IsSystemNamespace(ns.name) && !emit(ns.name)) return {};
    }
  }
  for (const std::string_view name : {"information_schema", "pg_catalog", "system"}) {
    if (!emit(name)) break;
  }
  return {};
}

constexpr ColumnSpec kPgClassColumns[] = {{"oid", B},
                                          {"relname", T},
                                          {"relnamespace", B},
                                          {"relkind", T},
                                          {"relowner", B},
                                          {"relam", B},
                                          {"relnatts", I},
                                          {"relhasindex", Flag},
                                          {"relrowsecurity", Flag},
                                          {"relchecks", I},
                                          {"reltuples", F},
                                          {"relpersistence", T},
                                          {"relreplident", T},
                                          {"relispopulated", Flag},
                                          {"viewdef", T, kNullable},
                                          {"relhastriggers", Flag},
                                          {"relhasrules", Flag},
                                          {"relhassubclass", Flag},
                                          {"relisshared", Flag},
                                          {"relforcerowsecurity", Flag},
                                          {"relispartition", Flag},
                                          {"relpages", I},
                                          {"relallvisible", I},
                                          {"reltype", B},
                                          {"reloftype", B},
                                          {"relfilenode", B},
                                          {"reltablespace", B},
                                          {"reltoastrelid", B},
                                          {"relrewrite", B},
                                          {"relfrozenxid", B},
                                          {"relminmxid", B},
                                          {"relhasoids", Flag},
                                          {"relacl", T, kNullable},
                                          {"reloptions", T, kNullable},
                                          {"relpartbound", T, kNullable}};

Status FillPgClass(const ScanContext& context, RowWriter& rows) {
  const auto emit = [&](int64_t oid, std::string_view name, std::string_view kind,
                        const PgRelation& r, size_t columns, bool indexed, int64_t method) {
    const catalog::TableInfo* const table = r.table;
    return rows.Number(oid)
        .Text(name)
        .Number(PgNamespaceOid(r.ns))
        .Text(kind)
        .Number(PgRoleOid(r.owner))
        .Number(method)
        .Number(static_cast<int64_t>(columns))
        .Bool(indexed)
        .Bool(table != nullptr && kind == "r" && table->row_security)
        .Number(table != nullptr && kind == "r" ? static_cast<int64_t>(table->checks.size()) : 0)
        .Real(-1)
        .Text("p")
        .Text("d")
        .Bool(true)
        .TextOrNull(r.definition)
        // PostgreSQL keeps foreign keys with triggers, and psql looks for them only then.
        .Bool(kind == "r" && !(table->references.empty() && table->referrers.empty()))
        .Rest()
        .Emit();
  };
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    const std::vector<PgIndex> indexes =
        r.table == nullptr ? std::vector<PgIndex>() : PgIndexes(*r.table);
    const std::string_view kind(&r.kind, 1);
    if (!emit(r.oid, r.name, kind, r, r.schema == nullptr ? 0 : r.schema->size(), !indexes.empty(),
              kind == "r" ? kHeapOid : 0)) {
      return false;
    }
    for (const PgIndex& index : indexes) {
      if (!emit(index.oid, index.name, "i", r, index.columns.size(), false, index.method))
        return false;
    }
    return true;
  });
}

constexpr ColumnSpec kPgAttributeColumns[] = {{"attrelid", B},
                                              {"attname", T},
                                              {"attnum", I},
                                              {"atttypid", B},
                                              {"atttypmod", I},
                                              {"attlen", I},
                                              {"attnotnull", Flag},
                                              {"atthasdef", Flag},
                                              {"attislocal", Flag},
                                              {"attstorage", T},
                                              {"attalign", T},
                                              {"attstattarget", I},
                                              {"attidentity", T},
                                              {"attgenerated", T},
                                              {"attcompression", T},
                                              {"attisdropped", Flag},
                                              {"attbyval", Flag},
                                              {"atthasmissing", Flag},
                                              {"attndims", I},
                                              {"attcacheoff", I},
                                              {"attinhcount", I},
                                              {"attcollation", B},
                                              {"attacl", T, kNullable},
                                              {"attoptions", T, kNullable},
                                              {"attfdwoptions", T, kNullable},
                                              {"attmissingval", T, kNullable}};

// As pg_attribute.attidentity.
std::string_view PgIdentityOf(const PgRelation& r, const Column& column) {
  const Identity identity = r.table == nullptr ? Identity::kNone : r.table->IdentityOf(column.id);
  if (identity == Identity::kNone) return "";
  return identity == Identity::kAlways ? "a" : "d";
}

Status FillPgAttributes(const ScanContext& context, RowWriter& rows) {
  const auto emit = [&](int64_t relation, std::string_view name, size_t number,
                        const WireType& type, bool not_null, bool has_default,
                        std::string_view identity = "") {
    return rows.Number(relation)
        .Text(name)
        .Number(static_cast<int64_t>(number))
        .Number(type.oid)
        .Number(type.modifier)
        .Number(type.size)
        .Bool(not_null)
        .Bool(has_default && identity.empty())
        .Bool(true)
        .Text(type.size < 0 ? "x" : "p")
        .Text("i")
        .Number(-1)
        .Text(identity)
        .Rest()
        .Emit();
  };
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.view != nullptr && context.sources.plan_view) {
      const auto plan = context.sources.plan_view(
          context.catalog, *r.view, {.dialect = sql::Dialect::kPostgres, .declared_columns = true});
      if (!plan.ok()) return true;  // one of its tables is gone
      size_t number = 0;
      for (const query::ResultColumn& c : (*plan)->ExpectedColumns()) {
        if (!emit(r.oid, c.name, ++number, WireTypeOf(c.type), false, false)) return false;
      }
    }
    if (r.schema == nullptr) return true;
    for (size_t i = 0; i < r.schema->size(); ++i) {
      const Column& c = r.schema->column(i);
      // _seq and _deleted are to tables what xmin and ctid are to those of PostgreSQL.
      const bool hidden = r.table != nullptr && c.is_system();
      if (!hidden && !emit(r.oid, c.name, i + 1, WireTypeOf(c.type, c.max_length), !c.nullable,
                           catalog::DefaultText(c).has_value(), PgIdentityOf(r, c))) {
        return false;
      }
    }
    if (r.table == nullptr) return true;
    for (const PgIndex& index : PgIndexes(*r.table)) {
      for (size_t i = 0; i < index.columns.size(); ++i) {
        const DataType type = index.columns[i] == 0 ? DataType::Of(TypeKind::kText)
                                                    : r.schema->column(index.columns[i] - 1).type;
        if (!emit(index.oid, index.parts[i], i + 1, WireTypeOf(type), false, false)) return false;
      }
    }
    return true;
  });
}

constexpr ColumnSpec kPgAttrdefColumns[] = {{"oid", B}, {"adrelid", B}, {"adnum", I}, {"adbin", T}};

// As PostgreSQL prints it. Rails recognises no other form, and would store NULL instead.
std::optional<std::string> PgDefaultText(const Column& column) {
  std::optional<std::string> text = catalog::DefaultText(column);
  if (!text || text == "NULL") return text;
  if (column.default_value.counts()) {
    constexpr std::string_view kOfPublic = "nextval('public.";
    if (text->starts_with(kOfPublic)) text->replace(0, kOfPublic.size(), "nextval('");
    return text;
  }
  if (!text->starts_with('\'')) return AsciiLower(*text);
  const int32_t oid = WireTypeOf(column.type, column.max_length).oid;
  return fmt::format("{}::{}", *text, std::ranges::find(PgTypes(), oid, &PgType::oid)->sql_name);
}

Status FillPgAttrdefs(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.table == nullptr) return true;
    for (size_t i = 0; i < r.schema->size(); ++i) {
      const Column& c = r.schema->column(i);
      std::optional<std::string> text = PgDefaultText(c);
      if (c.is_system() || !text || !PgIdentityOf(r, c).empty()) continue;
      const auto number = static_cast<int64_t>(i) + 1;
      const bool more =
          rows.Number(r.oid + number).Number(r.oid).Number(number).Owned(std::move(*text)).Emit();
      if (!more) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kPgDescriptionColumns[] = {
    {"objoid", B}, {"classoid", B}, {"objsubid", I}, {"description", T}};

Status FillPgDescriptions(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.table != nullptr && !r.table->comment.empty() &&
        !rows.Number(r.oid).Number(kClassOid).Number(0).Text(r.table->comment).Emit()) {
      return false;
    }
    for (size_t i = 0; r.table != nullptr && i < r.schema->size(); ++i) {
      const Column& c = r.schema->column(i);
      if (c.comment.empty() || c.is_system()) continue;
      if (!rows.Number(r.oid)
               .Number(kClassOid)
               .Number(static_cast<int64_t>(i) + 1)
               .Text(c.comment)
               .Emit()) {
        return false;
      }
    }
    return true;
  });
}

constexpr ColumnSpec kPgPolicyColumns[] = {{"oid", B},
                                           {"polname", T},
                                           {"polrelid", B},
                                           {"polcmd", T},
                                           {"polpermissive", Flag},
                                           {"polroles", T},
                                           {"polqual", T, kNullable},
                                           {"polwithcheck", T, kNullable}};

std::string_view PgCommandOf(catalog::PolicyInfo::Command command) {
  switch (command) {
    case catalog::PolicyInfo::Command::kAll:
      return "*";
    case catalog::PolicyInfo::Command::kSelect:
      return "r";
    case catalog::PolicyInfo::Command::kInsert:
      return "a";
    case catalog::PolicyInfo::Command::kUpdate:
      return "w";
    case catalog::PolicyInfo::Command::kDelete:
      break;
  }
  return "d";
}

// The two roles that a policy can name. pg_roles lists them, unless an account has the same name.
constexpr std::string_view kUserRole = "user", kServiceRole = "service";

Status FillPgPolicies(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    // Their conditions name tables that not everybody may know of.
    if (r.table == nullptr || !IsAdmin(context.role)) return true;
    int64_t number = 0;
    for (const catalog::PolicyInfo& policy : r.table->policies) {
      rows.Number(r.oid + ++number).Text(policy.name).Number(r.oid);
      const int64_t role = policy.for_users == policy.for_services ? 0  // PUBLIC
                           : policy.for_users                      ? PgRoleOid(kUserRole)
                                                                   : PgRoleOid(kServiceRole);
      rows.Text(PgCommandOf(policy.command)).Bool(true).Owned(fmt::format("[{}]", role));
      if (!rows.TextOrNull(policy.using_text).TextOrNull(policy.check_text).Emit()) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kPgTablesColumns[] = {
    {"schemaname", T},     {"tablename", T},   {"tableowner", T},     {"hasindexes", Flag},
    {"rowsecurity", Flag}, {"hasrules", Flag}, {"hastriggers", Flag}, {"tablespace", T, kNullable}};

Status FillPgTables(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.table == nullptr) return true;
    return rows.Text(r.ns)
        .Text(r.name)
        .Text(r.owner)
        .Bool(!PgIndexes(*r.table).empty())
        .Bool(r.table->row_security)
        .Rest()
        .Emit();
  });
}

constexpr ColumnSpec kPgViewsColumns[] = {
    {"schemaname", T}, {"viewname", T}, {"viewowner", T}, {"definition", T, kNullable}};

Status FillPgViews(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.kind != 'v') return true;
    return rows.Text(r.ns).Text(r.name).Text(r.owner).TextOrNull(r.definition).Emit();
  });
}

constexpr ColumnSpec kPgRoleColumns[] = {{"oid", B},
                                         {"rolname", T},
                                         {"rolsuper", Flag},
                                         {"rolinherit", Flag},
                                         {"rolcanlogin", Flag},
                                         {"rolconnlimit", I},
                                         {"rolcreaterole", Flag},
                                         {"rolcreatedb", Flag},
                                         {"rolreplication", Flag},
                                         {"rolbypassrls", Flag},
                                         {"rolpassword", T, kNullable},
                                         {"rolvaliduntil", Ts, kNullable},
                                         {"rolconfig", T, kNullable}};

// A user sees only their own account; administrators see all.
Status ForEachRole(const ScanContext& context,
                   const std::function<bool(std::string_view name, bool admin)>& visit) {
  if (!IsAdmin(context.role)) {
    if (visit("root", true)) visit(context.user, false);
    return {};
  }
  if (context.sources.users == nullptr) return {};
  return context.sources.users->ForEach(
      [&](const auth::User& user) { return user.deleted() || visit(user.id, IsAdmin(user.role)); });
}

Status FillPgRoles(const ScanContext& context, RowWriter& rows) {
  bool more = true;
  const auto emit = [&](std::string_view name, bool admin, bool logs_in) {
    rows.Number(PgRoleOid(name)).Text(name).Bool(admin).Bool(true).Bool(logs_in).Number(-1);
    return more = rows.Bool(admin).Bool(admin).Rest().Emit();
  };
  std::vector<std::string_view> of_policies;  // which only administrators see
  if (IsAdmin(context.role)) of_policies = {kUserRole, kServiceRole};
  KDB_RETURN_IF_ERROR(ForEachRole(context, [&](std::string_view name, bool admin) {
    std::erase(of_policies, name);
    return emit(name, admin, true);
  }));
  for (const std::string_view name : of_policies) {
    if (more) emit(name, false, false);
  }
  return {};
}

constexpr ColumnSpec kPgUserColumns[] = {{"usename", T},
                                         {"usesysid", B},
                                         {"usesuper", Flag},
                                         {"usecreatedb", Flag},
                                         {"userepl", Flag},
                                         {"usebypassrls", Flag},
                                         {"passwd", T, kNullable},
                                         {"valuntil", Ts, kNullable},
                                         {"useconfig", T, kNullable}};

Status FillPgUsers(const ScanContext& context, RowWriter& rows) {
  return ForEachRole(context, [&](std::string_view name, bool admin) {
    return rows.Text(name).Number(PgRoleOid(name)).Bool(admin).Bool(admin).Rest().Emit();
  });
}

constexpr ColumnSpec kPgDatabaseColumns[] = {{"oid", B},
                                             {"datname", T},
                                             {"datdba", B},
                                             {"encoding", I},
                                             {"datcollate", T},
                                             {"datctype", T},
                                             {"datallowconn", Flag},
                                             {"datconnlimit", I},
                                             {"datlocprovider", T},
                                             {"dattablespace", B},
                                             {"datistemplate", Flag},
                                             {"datfrozenxid", B},
                                             {"datminmxid", B},
                                             {"daticulocale", T, kNullable},
                                             {"datcollversion", T, kNullable},
                                             {"datacl", T, kNullable}};

Status FillPgDatabases(const ScanContext& /*context*/, RowWriter& rows) {
  constexpr int kUtf8 = 6;
  rows.Number(kDatabaseOid).Text("kalam").Number(kRootOid).Number(kUtf8).Text("C").Text("C.UTF-8");
  rows.Bool(true).Number(-1).Text("c").Rest().Emit();
  return {};
}

constexpr ColumnSpec kPgAmColumns[] = {{"oid", B}, {"amname", T}, {"amtype", T}, {"amhandler", T}};

Status FillPgAms(const ScanContext& /*context*/, RowWriter& rows) {
  if (rows.Number(kHeapOid).Text("heap").Text("t").Rest().Emit() &&
      rows.Number(kBtreeOid).Text("btree").Text("i").Rest().Emit()) {
    rows.Number(kGinOid).Text("gin").Text("i").Rest().Emit();
  }
  return {};
}

constexpr TableSpec kPgCatalogTables[] = {
    {kPgNs, "pg_namespace", false, kPgNamespaceColumns, FillPgNamespaces},
    {kPgNs, "pg_class", false, kPgClassColumns, FillPgClass},
    {kPgNs, "pg_attribute", false, kPgAttributeColumns, FillPgAttributes},
    {kPgNs, "pg_attrdef", false, kPgAttrdefColumns, FillPgAttrdefs},
    {kPgNs, "pg_description", false, kPgDescriptionColumns, FillPgDescriptions},

    {kPgNs, "pg_tables", false, kPgTablesColumns, FillPgTables},
    {kPgNs, "pg_views", false, kPgViewsColumns, FillPgViews},
    {kPgNs, "pg_roles", false, kPgRoleColumns, FillPgRoles},
    {kPgNs, "pg_authid", false, kPgRoleColumns, FillPgRoles},
    {kPgNs, "pg_user", false, kPgUserColumns, FillPgUsers},
    {kPgNs, "pg_database", false, kPgDatabaseColumns, FillPgDatabases},
    {kPgNs, "pg_am", false, kPgAmColumns, FillPgAms},

    {kPgNs, "pg_policy", false, kPgPolicyColumns, FillPgPolicies}};

}  // namespace

std::span<const TableSpec> PgCatalogTables() { return kPgCatalogTables; }

}  // namespace kalamdb::system
