// The tables of pg_catalog about indexes and constraints.
#include <fmt/format.h>

#include <map>

#include "binder/definition_text.h"
#include "binder/relations.h"
#include "catalog/index_key.h"
#include "scan/row_rules.h"
#include "system/pg_relations.h"
#include "system/table_families.h"

namespace kalamdb::system {
namespace {

constexpr ColumnSpec kPgIndexColumns[] = {{"indexrelid", B},
                                          {"indrelid", B},
                                          {"indnatts", I},
                                          {"indnkeyatts", I},
                                          {"indisunique", Flag},
                                          {"indisprimary", Flag},
                                          {"indisvalid", Flag},
                                          {"indisready", Flag},
                                          {"indislive", Flag},
                                          {"indimmediate", Flag},
                                          {"indkey", T},
                                          {"indoption", T},
                                          {"indpred", T, kNullable},
                                          {"indexprs", T, kNullable},
                                          {"indexdef", T},
                                          {"indisclustered", Flag},
                                          {"indisexclusion", Flag},
                                          {"indisreplident", Flag},
                                          {"indcheckxmin", Flag},
                                          {"indnullsnotdistinct", Flag},
                                          {"indcollation", T},
                                          {"indclass", T}};

std::string NameText(const catalog::TableInfo& table) {
  return expr::QuoteIfNeeded(table.ns) + "." + expr::QuoteIfNeeded(table.name);
}

std::string PartsText(const PgIndex& index) {
  std::vector<std::string> parts = index.parts;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (index.columns[i] != 0) parts[i] = expr::QuoteIfNeeded(parts[i]);
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string IndexDefinition(const catalog::TableInfo& table, const PgIndex& index) {
  return fmt::format("CREATE {}INDEX {} ON {} USING {} ({}){}", index.unique ? "UNIQUE " : "",
                     expr::QuoteIfNeeded(index.name), NameText(table),
                     index.method == kGinOid ? "gin" : "btree", PartsText(index),
                     index.condition.empty() ? "" : " WHERE (" + index.condition + ")");
}

// What stands in the place of columns that are expressions.
std::string ExpressionsOf(const PgIndex& index) {
  std::string text;
  for (size_t i = 0; i < index.columns.size(); ++i) {
    if (index.columns[i] != 0) continue;
    if (!text.empty()) text += ", ";
    text += index.parts[i];
  }
  return text;
}

Status FillPgIndexes(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.table == nullptr) return true;
    for (const PgIndex& index : PgIndexes(*r.table)) {
      const auto width = static_cast<int64_t>(index.columns.size());
      rows.Number(index.oid).Number(r.oid).Number(width).Number(width);
      rows.Bool(index.unique).Bool(index.primary).Bool(index.ready).Bool(index.ready);
      rows.Bool(true).Bool(true).Owned(PgNumbers(index.columns));
      rows.Owned(PgNumbers(std::vector<size_t>(index.columns.size(), 0)));
      index.condition.empty() ? rows.Null() : rows.Owned(index.condition);
      const std::string expressions = ExpressionsOf(index);
      expressions.empty() ? rows.Null() : rows.Owned(expressions);
      if (!rows.Owned(IndexDefinition(*r.table, index)).Rest().Emit()) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kPgIndexesColumns[] = {{"schemaname", T},
                                            {"tablename", T},
                                            {"indexname", T},
                                            {"indexdef", T},
                                            {"tablespace", T, kNullable}};

Status FillPgIndexViews(const ScanContext& context, RowWriter& rows) {
  return ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.table == nullptr) return true;
    for (const PgIndex& index : PgIndexes(*r.table)) {
      if (!rows.Text(r.ns)
               .Text(r.name)
               .Text(index.name)
               .Owned(IndexDefinition(*r.table, index))
               .Rest()
               .Emit()) {
        return false;
      }
    }
    return true;
  });
}

constexpr ColumnSpec kPgConstraintColumns[] = {{"oid", B},
                                               {"conname", T},
                                               {"connamespace", B},
                                               {"contype", T},
                                               {"conrelid", B},
                                               {"conindid", B},
                                               {"confrelid", B},
                                               {"confdeltype", T},
                                               {"confupdtype", T},
                                               {"confmatchtype", T},
                                               {"conkey", T, kNullable},
                                               {"confkey", T, kNullable},
                                               {"condef", T},
                                               {"convalidated", Flag},
                                               {"conislocal", Flag},
                                               {"condeferrable", Flag},
                                               {"condeferred", Flag},
                                               {"connoinherit", Flag},
                                               {"coninhcount", I},
                                               {"contypid", B},
                                               {"conparentid", B},
                                               {"conbin", T, kNullable}};

struct PgConstraint {
  int64_t number = 0;  // of its table
  std::string_view name;
  std::string_view type;
  int64_t index = 0, referred = 0;
  std::string_view on_delete = " ";
  std::vector<size_t> columns, referred_columns;
  std::string definition;
};

std::vector<size_t> PgColumnNumbers(const Schema& schema, const std::vector<uint32_t>& ids) {
  std::vector<size_t> numbers;
  for (const uint32_t id : ids) numbers.push_back(PgColumnNumber(schema, id));
  return numbers;
}

PgConstraint Referring(const catalog::TableInfo& table, const catalog::ReferenceInfo& reference,
                       const catalog::TableInfo& referred, int64_t referred_oid) {
  PgConstraint c;
  c.name = reference.name;
  c.type = "f";
  c.referred = referred_oid;
  c.index = PgIndexOid(referred, reference.key);
  c.columns = PgColumnNumbers(*table.schema, reference.columns);
  const std::vector<uint32_t> key = referred.KeyColumns(reference.key);
  c.referred_columns = PgColumnNumbers(*referred.schema, key);
  std::string_view action;
  c.on_delete = "a";
  if (reference.on_delete == OnDelete::kCascade) {
    c.on_delete = "c";
    action = " ON DELETE CASCADE";
  } else if (reference.on_delete == OnDelete::kSetNull) {
    c.on_delete = "n";
    action = " ON DELETE SET NULL";
  }
  c.definition = fmt::format(
      "FOREIGN KEY ({}) REFERENCES {}({}){}", query::ColumnsText(table, reference.columns),
      referred.ns == "public" ? expr::QuoteIfNeeded(referred.name) : NameText(referred),
      query::ColumnsText(referred, key), action);
  return c;
}

// The columns that each check reads, by its name: tools find the check of a column in this way.
std::map<std::string, std::vector<size_t>> ColumnsOfChecks(catalog::TableInfo table) {
  table.policies.clear();  // checks need no other table
  const auto rules = query::RowRules::Compile({}, table, nullptr);
  std::map<std::string, std::vector<size_t>> columns;
  for (size_t i = 0; rules.ok() && i < table.schema->size(); ++i) {
    for (const std::string& name : (*rules)->ChecksThatRead(i)) columns[name].push_back(i + 1);
  }
  return columns;
}

Status FillPgConstraints(const ScanContext& context, RowWriter& rows) {
  const auto emit = [&](const PgRelation& r, const PgConstraint& c) {
    rows.Number(r.oid + c.number).Text(c.name).Number(PgNamespaceOid(r.ns)).Text(c.type);
    rows.Number(r.oid).Number(c.index).Number(c.referred).Text(c.on_delete);
    rows.Text(c.type == "f" ? "a" : " ").Text(c.type == "f" ? "s" : " ");
    c.columns.empty() ? rows.Null() : rows.Owned(PgArray(c.columns));
    c.referred_columns.empty() ? rows.Null() : rows.Owned(PgArray(c.referred_columns));
    return rows.Text(c.definition).Bool(true).Bool(true).Rest().Emit();
  };
  Status failed;  // a dump must not lose a constraint
  const Status walked = ForEachPgRelation(context, [&](const PgRelation& r) {
    if (r.table == nullptr) return true;
    int64_t number = 0;
    for (const PgIndex& index : PgIndexes(*r.table)) {
      if (!index.constraint) continue;
      PgConstraint c;
      c.number = ++number;
      c.name = index.name;
      c.type = index.primary ? "p" : "u";
      c.index = index.oid;
      c.columns = index.columns;
      c.definition =
          fmt::format("{} ({})", index.primary ? "PRIMARY KEY" : "UNIQUE", PartsText(index));
      if (!emit(r, c)) return false;
    }
    auto checked = ColumnsOfChecks(*r.table);
    for (const catalog::CheckInfo& check : r.table->checks) {
      PgConstraint c;
      c.number = ++number;
      c.name = check.name;
      c.type = "c";
      c.columns = std::move(checked[check.name]);
      const Result<std::string> condition = query::CheckText(check);
      failed = condition.status();
      if (!failed.ok()) return false;
      c.definition = fmt::format("CHECK (({}))", *condition);
      if (!emit(r, c)) return false;
    }
    for (const catalog::ReferenceInfo& reference : r.table->references) {
      catalog::TablePtr other;
      if (reference.table != 0) {
        const auto found = context.catalog->FindTableOrNull(reference.table);
        failed = found.status();
        if (!failed.ok()) return false;
        other = *found;
        if (other == nullptr || !query::MayRead(*other, context.role)) continue;
      }
      const catalog::TableInfo& referred = other == nullptr ? *r.table : *other;
      PgConstraint c = Referring(*r.table, reference, referred, PgTableOid(referred.id));
      c.number = ++number;
      if (!emit(r, c)) return false;
    }
    return true;
  });
  return failed.ok() ? walked : failed;
}

constexpr TableSpec kPgIndexTables[] = {
    {kPgNs, "pg_index", false, kPgIndexColumns, FillPgIndexes},
    {kPgNs, "pg_indexes", false, kPgIndexesColumns, FillPgIndexViews},
    {kPgNs, "pg_constraint", false, kPgConstraintColumns, FillPgConstraints}};

}  // namespace

std::span<const TableSpec> PgIndexTables() { return kPgIndexTables; }

}  // namespace kalamdb::system
