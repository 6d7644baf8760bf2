#include "system/pg_relations.h"

#include <bitset>

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "binder/relations.h"
#include "binder/sequences.h"
#include "catalog/index_key.h"
#include "catalog/table_rules.h"
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

// Where the numbers of each kind of thing begin. Clients store them as signed 32-bit integers.
constexpr int64_t kComputedOids = 1 << 16, kTypeOids = 1 << 27, kNamespaceOids = 1 << 28,
                  kRoleOids = 2 << 28, kViewOids = 3 << 28, kTableOids = 4 << 28;
// Indexes and constraints have the numbers behind that of their table.
constexpr int64_t kOidsOfTable = 256;

int64_t HashOf(std::string_view a, std::string_view b = {}) {
  const uint64_t hash = Fnv1a64(std::string(a).append(1, '\0').append(b));
  return static_cast<int64_t>((hash ^ hash >> 32) % (1 << 28));
}

}  // namespace

int64_t PgNamespaceOid(std::string_view name) {
  if (name == "pg_catalog") return 11;
  if (name == "public") return 2200;
  return kNamespaceOids + HashOf(name);
}

int64_t PgTableOid(TableId table) {
  return kTableOids + static_cast<int64_t>(table) * kOidsOfTable;
}

int64_t PgNamedOid(std::string_view ns, std::string_view name) {
  return kViewOids + HashOf(ns, name);
}

int64_t PgTypeOid(const catalog::TypeInfo& type) {
  return kTypeOids + HashOf(type.ns, type.name) % kTypeOids;
}

int64_t PgRoleOid(std::string_view user) {
  return user == "root" ? kRootOid : kRoleOids + HashOf(user);
}

int64_t PgIndexOid(const catalog::TableInfo& table, uint32_t number) {
  if (number == 0) return PgTableOid(table.id) + 1;
  // The numbers of indexes only rise, so they wrap here. Of two that meet, the later one moves on.
  constexpr size_t kSlots = kOidsOfTable - 2;
  std::bitset<kSlots> taken;
  const auto take = [&](uint32_t index) {
    size_t slot = (index - 1) % kSlots;
    while (taken[slot] && !taken.all()) slot = (slot + 1) % kSlots;
    taken.set(slot);
    return static_cast<int64_t>(slot);
  };
  for (const catalog::IndexInfo& index : table.indexes) {
    if (index.number == number) break;
    take(index.number);
  }
  return PgTableOid(table.id) + 2 + take(number);
}

std::string_view PgOwnerShown(const ScanContext& context, std::string_view owner) {
  const bool shown = !owner.empty() && (IsAdmin(context.role) || owner == context.user);
  return shown ? owner : PgRelation().owner;
}

Status ForEachPgRelation(const ScanContext& context,
                         const std::function<bool(const PgRelation&)>& visit) {
  bool more = true;
  if (catalog::Catalog* const catalog = context.catalog; catalog != nullptr) {
    const auto readable = [&](const catalog::TableOutline& t) {
      return query::MayRead(t, context.role);
    };
    KDB_RETURN_IF_ERROR(catalog->ForEachTable("", readable, [&](const catalog::TableInfo& table) {
      PgRelation r;
      r.oid = PgTableOid(table.id);
      r.ns = table.ns;
      r.name = table.name;
      r.schema = table.schema.get();
      r.table = &table;
      r.owner = PgOwnerShown(context, table.created_by);
      return more = visit(r);
    }));
    KDB_RETURN_IF_ERROR(catalog->ForEachSequence([&](const catalog::SequenceInfo& s) {
      if (!more || !query::MayUse(s, context.user, context.role, query::SequenceUse::kTake))
        return more;
      PgRelation r{PgNamedOid(s.ns, s.name), s.ns, s.name, 'S'};
      r.sequence = &s;
      r.owner = PgOwnerShown(context, s.created_by);
      return more = visit(r);
    }));
    if (more && query::MayKnowViews(context.role)) {
      const auto show = [&](const catalog::ViewInfo& view) -> Result<bool> {
        PgRelation r;
        r.oid = PgNamedOid(view.ns, view.name);
        r.ns = view.ns;
        r.name = view.name;
        r.kind = 'v';
        r.view = &view;
        r.owner = view.created_by;
        r.definition = view.text;
        return more = visit(r);
      };
      KDB_RETURN_IF_ERROR(catalog->ForEachView(show));
    }
  }
  if (!more) return {};
  int64_t number = 0;
  ForEachTableSpec([&](const TableSpec& spec) {
    ++number;
    if (!IsListed(spec, context.role)) return true;
    const SchemaPtr schema = SchemaOf(spec);
    PgRelation r;
    r.oid = kComputedOids + number;
    r.ns = spec.ns;
    r.name = spec.name;
    r.kind = 'v';
    r.schema = schema.get();
    return visit(r);
  });
  return {};
}

Status ForEachPgType(
    const ScanContext& context,
    const std::function<bool(const catalog::TypeInfo&, const sql::NamedType&)>& visit) {
  if (context.catalog == nullptr || !IsTrusted(context.role)) return {};
  return context.catalog->ForEachType([&](const catalog::TypeInfo& type) -> Result<bool> {
    KDB_ASSIGN_OR_RETURN(const sql::NamedType parsed, sql::ParseNamedType(type.definition));
    return visit(type, parsed);
  });
}

size_t PgColumnNumber(const Schema& schema, uint32_t column_id) {
  const std::optional<size_t> ordinal = schema.FindById(column_id);
  return ordinal ? *ordinal + 1 : 0;
}

std::vector<PgIndex> PgIndexes(const catalog::TableInfo& table) {
  std::vector<PgIndex> indexes;
  const Schema& schema = *table.schema;
  for (size_t i = 0; i < schema.size(); ++i) {
    const Column& column = schema.column(i);
    if (!column.primary_key || column.is_system()) continue;
    PgIndex key;
    key.oid = PgIndexOid(table, 0);
    key.name = catalog::PrimaryKeyName(table.name);
    key.unique = key.primary = key.constraint = true;
    key.columns = {i + 1};
    key.parts = {column.name};
    indexes.push_back(std::move(key));
  }
  for (const catalog::IndexInfo& info : table.indexes) {
    if (info.method == IndexMethod::kVector)
      continue;  // PostgreSQL's tools could not make it again
    // PostgreSQL makes no index for a foreign key, so tools for migrations would try to drop it.
    if (table.BelongsToReference(info)) continue;
    PgIndex index;
    index.oid = PgIndexOid(table, info.number);
    index.name = info.name;
    index.unique = info.unique;
    index.primary = info.primary;
    index.ready = !info.building;
    if (info.method == IndexMethod::kText) index.method = kGinOid;
    index.constraint = info.unique && info.plain() && !info.standalone;
    index.parts = catalog::IndexParts(table, info);
    index.condition = info.condition.text;
    for (const uint32_t id : info.columns) {
      index.columns.push_back(id == 0 ? 0 : PgColumnNumber(schema, id));
    }
    indexes.push_back(std::move(index));
  }
  return indexes;
}

std::string PgArray(const std::vector<size_t>& numbers) {
  return fmt::format("[{}]", fmt::join(numbers, ","));
}

std::string PgNumbers(const std::vector<size_t>& numbers) {
  return fmt::format("{}", fmt::join(numbers, " "));
}

}  // namespace kalamdb::system
