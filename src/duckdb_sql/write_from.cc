// FROM: tables become calls of kdb_scan, joins and derived tables stay what they are.
#include <utility>

#include "base/ascii.h"
#include "base/characters.h"
#include "duckdb_sql/call_spelling.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/marks.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/sql_writer.h"
#include "duckdb_sql/vector_search.h"
#include "sql/expr_children.h"
#include "storage/hot_store.h"
#include "storage/keys.h"
#include "types/masking.h"

namespace kalamdb::analytics {
namespace {

// One of the columns, by its unqualified name.
Result<const ScopeColumn*> JoinColumn(const std::vector<ScopeColumn>& columns,
                                      std::string_view name, std::string_view side) {
  const ScopeColumn* found = nullptr;
  for (const ScopeColumn& column : columns) {
    if (!EqualsIgnoreCase(column.name, name)) continue;
    if (found != nullptr) {
      return InvalidSql(
          fmt::format("common column name \"{}\" appears more than once in {} table", name, side));
    }
    found = &column;
  }
  if (found == nullptr) {
    return Status(ErrorCode::kColumnNotFound,
                  fmt::format("column \"{}\" specified in USING clause does not exist in {} table",
                              name, side));
  }
  return found;
}

}  // namespace

std::string SqlWriter::UniqueName(std::string_view wanted) {
  // The name stands before each column, and only its number has to be unique.
  constexpr size_t kMostBytes = 24;
  const std::string name = wanted.empty() ? "t" : AsciiLower(CutAtCharacter(wanted, kMostBytes));
  return fmt::format("{}#{}", name, ++relations_named_);
}

Status SqlWriter::WriteFrom(const sql::Select& select, Scope* scope, std::string* sql,
                            TableCount* tables) {
  for (size_t i = 0; i < select.from.size(); ++i) {
    KDB_ASSIGN_OR_RETURN(FromItem item, WriteTableRef(*select.from[i], *scope));
    KDB_RETURN_IF_ERROR(AddRelations(item, scope));
    tables->Add(item.tables);
    KDB_RETURN_IF_ERROR(CheckFrom(*tables, scope->star.size()));
    *sql += (i > 0 ? ", " : " FROM ") + item.sql;
  }
  return Status::Ok();
}

Status SqlWriter::AddRelations(const FromItem& item, Scope* scope) {
  for (Relation* added : item.relations) {
    for (const Relation* there : scope->relations) {
      const bool two_tables = !added->aliased && !there->aliased && !added->table.empty() &&
                              !there->table.empty() && added->ns != there->ns;
      if (added->alias == there->alias && !added->alias.empty() && !two_tables) {
        return InvalidSql(fmt::format("table name \"{}\" specified more than once", added->alias));
      }
    }
    scope->relations.push_back(added);
  }
  scope->star.insert(scope->star.end(), item.star.begin(), item.star.end());
  return Status::Ok();
}

Result<SqlWriter::FromItem> SqlWriter::WriteTableRef(const sql::TableRef& table,
                                                     const Scope& visible) {
  switch (table.kind) {
    case sql::TableRef::Kind::kTable:
      return WriteTable(table, visible);
    case sql::TableRef::Kind::kSubquery:
    case sql::TableRef::Kind::kValues:
      return WriteDerived(table, visible);
    case sql::TableRef::Kind::kFunction:
      return WriteTableFunction(table, visible);
    case sql::TableRef::Kind::kJoin:
      return WriteJoin(table, visible);
  }
  return InternalError("unknown kind of FROM item");
}

// `relation.columns[i].sql` are bare quoted names on entry.
Result<SqlWriter::FromItem> SqlWriter::AddRelation(Relation relation, const sql::TableRef& table,
                                                   std::string sql, const TableCount& tables) {
  size_.tables += tables.all;
  for (const ScopeColumn& column : relation.columns) {
    size_.expressions += column.name.size() / kNameBytesPerExpression;
  }
  KDB_RETURN_IF_ERROR(size_.Check());
  const std::string alias = QuoteName(UniqueName(relation.alias));
  for (ScopeColumn& column : relation.columns) column.sql = alias + "." + column.sql;
  for (SortedColumn& column : relation.order) column.sql = alias + "." + column.sql;
  relation.renamed = !table.column_aliases.empty();
  KDB_RETURN_IF_ERROR(RenameColumns(table.column_aliases, relation.alias, &relation.columns));
  FromItem item;
  item.tables = tables;
  item.sql = std::move(sql) + " AS " + alias;
  item.star = relation.columns;
  relations_.push_back(std::move(relation));
  item.relations.push_back(&relations_.back());
  return item;
}

Result<SqlWriter::FromItem> SqlWriter::WriteTable(const sql::TableRef& table,
                                                  const Scope& visible) {
  Relation relation;
  relation.aliased = !table.alias.empty();
  relation.alias = relation.aliased ? table.alias : table.table;
  if (table.schema.empty()) {
    if (const CommonTableInfo* common = visible.FindCommonTable(table.table); common != nullptr) {
      relation.columns = common->columns;
      relation.order = common->order;
      relation.table = table.table;
      for (LevelState* level : common->correlated_with) ++level->column_uses;
      // If a further subquery names a correlated WITH query, DuckDB gives it the rows for any outer
      // row (duckdb#24921).
      const bool is_own =
          visible.parent != nullptr && visible.parent->common_tables.contains(table.table);
      const std::string& sql =
          is_own || common->written_out.empty() ? common->sql : common->written_out;
      size_.expressions += sql.size() / kBytesPerExpression;
      return AddRelation(std::move(relation), table, sql, common->tables);
    }
  }
  KDB_ASSIGN_OR_RETURN(
      query::Relation found,
      query::FindReadable(sources_, table.schema, table.table, default_ns_, options_.reader)
          .At(table.location));
  if (found.view) {
    KDB_ASSIGN_OR_RETURN(sql::SelectPtr select, query::ParseView(*found.view));
    return WriteView({std::move(*found.view), std::move(select)}, table, visible)
        .At(table.location);
  }
  ScanSource source;
  source.lookup = std::move(found);
  const Schema& schema = source.schema();
  const bool stored = source.lookup.table != nullptr;
  if (stored) {
    const std::string all_owners = storage::TablePrefix(source.lookup.table->id);
    KDB_ASSIGN_OR_RETURN(source.cold, sources_.store->HasColdRows(nullptr, all_owners));
  }
  relation.ns = stored ? source.lookup.table->ns : std::string(source.lookup.virtual_table->ns());
  relation.table = table.table;
  relation.scan = static_cast<int>(statement_.scans.size());
  for (const Column& c : schema.columns()) {
    ScopeColumn column;
    column.name = c.name;
    column.sql = QuoteName(c.name);
    column.type = c.type;
    column.primary_key = c.primary_key;
    column.not_null = !c.nullable;
    column.masked = IsSecretColumn(c.name);
    column.scan = relation.scan;
    column.system = stored && c.is_system();
    if (stored && c.primary_key) column.order = OrderRole::kKey;
    if (stored && !schema.primary_key() && c.name == kSeqColumn) {
      column.order = OrderRole::kSeqWithoutKey;
    }
    relation.columns.push_back(std::move(column));
  }
  statement_.scans.push_back(std::move(source));
  std::string sql = ScanMark(static_cast<size_t>(relation.scan));
  return AddRelation(std::move(relation), table, std::move(sql), {1, 1});
}

Result<SqlWriter::FromItem> SqlWriter::WriteDerived(const sql::TableRef& table,
                                                    const Scope& visible) {
  // Without LATERAL a derived table sees what surrounds the query, not its neighbours.
  const Scope* outer = &visible;
  Scope surroundings;
  if (!table.lateral) {
    surroundings.parent = visible.parent;
    surroundings.level = visible.level;
    outer = &surroundings;
  }
  KDB_ASSIGN_OR_RETURN(Query query, WriteRelation(*table.subquery, outer, Rows::kTable));
  Relation relation;
  relation.alias = table.alias;
  relation.aliased = true;
  relation.columns = std::move(query.columns);
  relation.order = std::move(query.order);
  // Its tables were counted when they were written.
  size_.tables -= query.tables.all;
  return AddRelation(std::move(relation), table,
                     (table.lateral ? "LATERAL (" : "(") + query.sql + ")", query.tables);
}

// As a derived table that sees nothing around it.
Result<SqlWriter::FromItem> SqlWriter::WriteView(query::View view, const sql::TableRef& table,
                                                 const Scope& visible) {
  if (++view_depth_ > query::kMaxViewDepth) return InvalidSql("Views are nested too deeply");
  sql::TableRef derived;
  derived.kind = sql::TableRef::Kind::kSubquery;
  derived.subquery = std::move(view.select);
  derived.alias = table.alias.empty() ? table.table : table.alias;
  derived.column_aliases = std::move(view.info.columns);
  const std::vector<std::string>& renamed = table.column_aliases;
  derived.column_aliases.resize(std::max(derived.column_aliases.size(), renamed.size()));
  std::copy(renamed.begin(), renamed.end(), derived.column_aliases.begin());
  Scope alone;
  alone.level = visible.level;
  const std::string default_ns = std::exchange(default_ns_, view.info.default_ns);
  Result<FromItem> item = WriteDerived(derived, alone);
  default_ns_ = default_ns;
  --view_depth_;
  if (item.ok() && table.alias.empty()) {
    Relation& relation = *item->relations.front();
    relation.aliased = false;
    relation.ns = view.info.ns;
    relation.table = table.table;
  }
  if (item.ok()) return item;
  // Positions in its text say nothing about the statement.
  return Status(item.code(), item.status().message(), item.status().reason());
}

Result<SqlWriter::FromItem> SqlWriter::WriteTableFunction(const sql::TableRef& table,
                                                          const Scope& visible) {
  statement_.has_levels = true;
  const sql::Expr& call = *table.function;
  if (call.distinct || !call.order_by.empty()) {
    return InvalidSql("a function in FROM takes no DISTINCT or ORDER BY in its arguments");
  }
  if (call.kind == sql::ExprKind::kCall && call.name == "vector_search") {
    if (table.with_ordinality) return NotImplemented("vector_search takes no WITH ORDINALITY");
    sql::TableRef derived;
    KDB_ASSIGN_OR_RETURN(derived.subquery, ExpandVectorSearch(call, sources_, options_));
    derived.alias = table.alias.empty() ? call.name : table.alias;
    derived.column_aliases = table.column_aliases;
    return WriteDerived(derived, visible);
  }
  const expr::FunctionInfo* function =
      call.kind == sql::ExprKind::kCall ? expr::FindFunction(call.name) : nullptr;
  if (function == nullptr)
    return InvalidSql(fmt::format("Invalid function '{}'.", call.name), Reason::kUndefinedFunction);
  if (function->kind != expr::FunctionKind::kTable || function->duckdb.empty()) {
    if (call.name.ends_with("_tsquery")) {
      return NotImplemented(fmt::format(
          "In FROM, write this function after a comma: FROM table, {}(...) AS name", call.name));
    }
    return NotImplemented(fmt::format("Function '{}' cannot be used in FROM", call.name));
  }
  KDB_RETURN_IF_ERROR(CheckArguments(call, *function));
  KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(call.args, visible));
  std::optional<DataType> series;
  if (call.name == "generate_series") series = TypeSeries(&args);
  std::vector<const sql::Expr*> asts;
  for (const sql::ExprPtr& arg : call.args) asts.push_back(arg.get());
  KDB_ASSIGN_OR_RETURN(const std::vector<std::string> texts, WriteTexts(*function, asts, args));
  KDB_ASSIGN_OR_RETURN(std::string sql, ExpandTemplate(call.name, function->duckdb, texts));
  Relation relation;
  relation.aliased = !table.alias.empty();
  relation.alias = relation.aliased ? table.alias : call.name;
  // One column, called like the function or its alias.
  std::vector<std::string> names{relation.alias};
  if (table.with_ordinality) names.emplace_back("ordinality");
  for (const std::string& name : names) {
    ScopeColumn column;
    column.name = name;
    column.sql = QuoteName(ColumnName(name));
    for (const Fragment& arg : args) {
      column.shape = Larger(column.shape, arg.shape);
      column.masked |= arg.masked;
    }
    relation.columns.push_back(std::move(column));
  }
  std::optional<DataType>& type = relation.columns[0].type;
  type = series ? series : call.name == "unnest" ? ElementType(args[0]) : function->result.type();
  if (call.name == "regexp_matches") type = DataType::ListOf(DataType::Of(TypeKind::kText));
  if (table.with_ordinality) relation.columns[1].type = DataType::Of(TypeKind::kBigInt);
  if (NamesColumns(call)) {
    if (table.with_ordinality) {
      return NotImplemented("WITH ORDINALITY of a function of columns is not supported");
    }
    if (call.name == "generate_series") sql = WriteSeriesArray(args);
    const bool list = function->duckdb.starts_with("unnest");
    sql = fmt::format("LATERAL (SELECT {} AS {})", list ? sql : "unnest(" + sql + ")",
                      relation.columns[0].sql);
    return AddRelation(std::move(relation), table, std::move(sql), {1, 1});
  }
  if (table.with_ordinality) sql += " WITH ORDINALITY";
  KDB_ASSIGN_OR_RETURN(FromItem item, AddRelation(relation, table, std::move(sql), {1, 1}));
  item.sql += "(";
  for (size_t i = 0; i < relation.columns.size(); ++i) {
    item.sql += (i > 0 ? ", " : "") + relation.columns[i].sql;
  }
  item.sql += ")";
  return item;
}

Result<SqlWriter::FromItem> SqlWriter::WriteJoin(const sql::TableRef& table, const Scope& visible) {
  if (++depth_ > expr::kMaxDepth) return InvalidSql("Query is nested too deeply");
  KDB_ASSIGN_OR_RETURN(FromItem left, WriteTableRef(*table.left, visible));
  // The right side may look at the left one when it is lateral.
  Scope beside = visible;
  KDB_RETURN_IF_ERROR(AddRelations(left, &beside));
  KDB_ASSIGN_OR_RETURN(FromItem right, WriteTableRef(*table.right, beside));
  --depth_;
  TableCount tables = left.tables;
  tables.Add(right.tables);
  KDB_RETURN_IF_ERROR(CheckFrom(tables, left.star.size() + right.star.size()));
  const sql::JoinKind kind = table.join;
  const bool left_optional = kind == sql::JoinKind::kRight || kind == sql::JoinKind::kFull;
  const bool right_optional = kind == sql::JoinKind::kLeft || kind == sql::JoinKind::kFull;
  const auto clear_constraints = [](auto* side) {
    std::ranges::for_each(side->star, &ScopeColumn::ClearConstraints);
    for (Relation* relation : side->relations)
      std::ranges::for_each(relation->columns, &ScopeColumn::ClearConstraints);
  };
  if (left_optional) clear_constraints(&left);
  if (right_optional) clear_constraints(&right);

  std::vector<std::string> names = table.using_columns;
  if (table.natural) {
    for (const ScopeColumn& column : left.star) {
      const bool common =
          std::any_of(right.star.begin(), right.star.end(),
                      [&](const ScopeColumn& r) { return EqualsIgnoreCase(r.name, column.name); });
      if (common && !column.system) names.push_back(column.name);
    }
  }
  // Rows that an outer join keeps anyway must not be dropped early.
  std::vector<Relation*> candidates;
  auto add = [&](const FromItem& side) {
    for (Relation* relation : side.relations) {
      if (!relation->nullable) candidates.push_back(relation);
    }
  };
  if (kind == sql::JoinKind::kInner || kind == sql::JoinKind::kRight) add(left);
  if (kind == sql::JoinKind::kInner || kind == sql::JoinKind::kLeft) add(right);
  FromItem joined;
  joined.tables = tables;
  std::string on;
  if (!names.empty()) {
    statement_.joins_by_equality = true;
    KDB_ASSIGN_OR_RETURN(on, WriteUsing(names, kind, left, right, candidates, &joined.star));
  } else {
    joined.star = left.star;
    joined.star.insert(joined.star.end(), right.star.begin(), right.star.end());
  }
  if (table.on != nullptr) {
    Scope scope;
    scope.parent = visible.parent;
    scope.level = visible.level;
    KDB_RETURN_IF_ERROR(AddRelations(left, &scope));
    KDB_RETURN_IF_ERROR(AddRelations(right, &scope));
    if (LevelState* const level = scope.level) {
      level->in_where = true;
      const auto keep = [&](const FromItem& side) {
        for (const Relation* relation : side.relations) level->kept_scans.push_back(relation->scan);
      };
      if (right_optional) keep(left);
      if (left_optional) keep(right);
    }
    KDB_ASSIGN_OR_RETURN(on, WriteCondition(*table.on, scope, candidates));
    if (LevelState* const level = scope.level) {
      level->in_where = false;
      level->kept_scans.clear();
    }
  }
  std::string_view word = "JOIN";
  switch (kind) {
    case sql::JoinKind::kInner:
      break;
    case sql::JoinKind::kLeft:
      word = "LEFT JOIN";
      break;
    case sql::JoinKind::kRight:
      word = "RIGHT JOIN";
      break;
    case sql::JoinKind::kFull:
      word = "FULL JOIN";
      break;
    case sql::JoinKind::kCross:
      word = "CROSS JOIN";
      break;
  }
  joined.sql = fmt::format("({} {} {}", left.sql, word, right.sql);
  if (kind != sql::JoinKind::kCross) joined.sql += " ON " + (on.empty() ? "TRUE" : on);
  joined.sql += ")";
  for (Relation* relation : left.relations) relation->nullable |= left_optional;
  for (Relation* relation : right.relations) relation->nullable |= right_optional;
  joined.relations = std::move(left.relations);
  joined.relations.insert(joined.relations.end(), right.relations.begin(), right.relations.end());
  return joined;
}

// USING (a, b): each name once in front, from the side that has a value, in the type of both.
Result<std::string> SqlWriter::WriteUsing(const std::vector<std::string>& names, sql::JoinKind kind,
                                          const FromItem& left, const FromItem& right,
                                          const std::vector<Relation*>& candidates,
                                          std::vector<ScopeColumn>* star) {
  std::string on;
  for (const std::string& name : names) {
    KDB_ASSIGN_OR_RETURN(const ScopeColumn* l, JoinColumn(left.star, name, "left"));
    KDB_ASSIGN_OR_RETURN(const ScopeColumn* r, JoinColumn(right.star, name, "right"));
    if (!on.empty()) on += " AND ";
    sql::Expr column;
    column.kind = sql::ExprKind::kColumn;
    Args pair{Fragment::Of(l->sql, l->type), Fragment::Of(r->sql, r->type)};
    KDB_RETURN_IF_ERROR(AlignPair("=", {&column, &column}, &pair));
    on += fmt::format("({} = {})", pair[0].sql, pair[1].sql);
    // After FULL joins a merged column names those of all tables before.
    KDB_RETURN_IF_ERROR(size_.AddCopy(l->sql.size() + r->sql.size()));
    planner_.NoteSemiJoins(EqualSide::Of(FindTableColumn(left.relations, *l), candidates),
                           EqualSide::Of(FindTableColumn(right.relations, *r), candidates));
    ScopeColumn merged = kind == sql::JoinKind::kRight ? *r : *l;
    merged.masked = l->masked || r->masked;
    merged.shape = Larger(l->shape, r->shape);
    if (kind == sql::JoinKind::kFull) {
      Args both{Fragment::Of(l->sql, l->type), Fragment::Of(r->sql, r->type)};
      KDB_ASSIGN_OR_RETURN(merged.type, CastToCommonType({&column, &column}, &both));
      merged.sql = fmt::format("coalesce({}, {})", both[0].sql, both[1].sql);
      if (merged.type && l->type != r->type) merged.sql = WithType(merged.sql, *merged.type).sql;
      merged.scan = -1;
    } else if (l->type && r->type && l->type->kind != r->type->kind &&
               (IsNumeric(l->type->kind) ? IsNumeric(r->type->kind)
                                         : IsInstant(l->type->kind) && IsInstant(r->type->kind))) {
      Args both{Fragment::Of(l->sql, l->type), Fragment::Of(r->sql, r->type)};
      KDB_ASSIGN_OR_RETURN(const std::optional<DataType> common,
                           CastToCommonType({&column, &column}, &both));
      if (common && common != merged.type) {
        merged.sql = Cast(Fragment::Of(merged.sql, merged.type), *common, false).sql;
        merged.type = common;
        merged.scan = -1;
      }
    }
    star->push_back(std::move(merged));
  }
  auto add_rest = [&](const std::vector<ScopeColumn>& side) {
    for (const ScopeColumn& column : side) {
      const bool merged = std::any_of(names.begin(), names.end(), [&](const std::string& name) {
        return EqualsIgnoreCase(column.name, name);
      });
      if (!merged) star->push_back(column);
    }
  };
  add_rest(left.star);
  add_rest(right.star);
  return on;
}

}  // namespace kalamdb::analytics
