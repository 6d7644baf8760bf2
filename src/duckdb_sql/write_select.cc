// Queries: SELECT, VALUES, set operations and GROUP BY.
#include <ranges>
#include <utility>

#include "base/ascii.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/evaluated_calls.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/repeated_operands.h"
#include "duckdb_sql/sql_writer.h"
#include "sql/expr_children.h"
#include "sql/ordinal.h"

namespace kalamdb::analytics {
namespace {

// As in PostgreSQL.
constexpr size_t kMostGroupingSets = 4096;

// Stops counting above kMostGroupingSets.
size_t CountGroupingSets(const std::vector<sql::GroupItem>& items) {
  size_t sets = 1;
  for (const sql::GroupItem& item : items) {
    const size_t n = item.sets.size();
    if (item.kind == sql::GroupItem::Kind::kRollup) sets *= n + 1;
    if (item.kind == sql::GroupItem::Kind::kCube) sets *= size_t{1} << std::min<size_t>(n, 13);
    if (item.kind == sql::GroupItem::Kind::kSets) sets *= n;
    if (sets > kMostGroupingSets) break;
  }
  return sets;
}

// Deepest nesting of queries and expressions together.
constexpr int kMaxQueryDepth = 512;

// Whether a CAST gives what an assignment to such a column would. A fraction for an integer is an
// exception: the CAST rounds it. A common type could round the large integers beside it instead.
bool CastsAsAssigned(const Fragment& value, TypeKind column) {
  if (!value.type || value.Is(TypeKind::kList)) return false;
  const TypeKind kind = value.type->kind;
  return kind == column || kind == TypeKind::kNull || kind == TypeKind::kText ||
         column == TypeKind::kText || (IsNumeric(kind) && IsNumeric(column)) ||
         (IsInstant(column) && (IsInstant(kind) || IsInteger(kind)));
}

// Whether the values that meet in one column make it an interval. Beside a text, DuckDB may not.
template <typename Values>
bool AreIntervals(const Values& values) {
  const auto is_interval = [](const auto& value) { return value.interval; };
  const auto fits = [](const auto& value) {
    return value.interval || (value.type && value.type->kind == TypeKind::kNull);
  };
  return std::ranges::any_of(values, is_interval) && std::ranges::all_of(values, fits);
}

// Of a column of a set operation, once MatchSides has cast what it could.
std::optional<DataType> TypeOfBoth(const std::optional<DataType>& a,
                                   const std::optional<DataType>& b) {
  if (!a || !b) return std::nullopt;
  if (a == b || b->kind == TypeKind::kNull) return a;
  if (a->kind == TypeKind::kNull) return b;
  return a->kind == b->kind && a->kind == TypeKind::kList
             ? std::optional(DataType::Of(TypeKind::kList))
             : std::nullopt;
}

// An item of the select list as a key. DuckDB would read a bare integer there as a position.
std::string NoPosition(const std::string& item) {
  return item.find_first_not_of("()-0123456789") == std::string::npos ? "(0 + " + item + ")" : item;
}

// The output that a key of GROUP BY names, from 1; 0: the key is an expression of its own.
Result<size_t> OutputOfGroupKey(const sql::Expr& key, const Scope& scope,
                                const std::vector<ScopeColumn>& columns) {
  if (key.whole_number()) return sql::Ordinal(key, columns.size(), "GROUP BY");
  return GroupedOutputPosition(key, scope, columns);
}

// DuckDB takes every expression that is spelled like a key of a grouping set for that key, and makes
// it NULL in subtotals. So outputs that such keys name get a spelling of their own if they are
// constants, or equal each other.
Status SetGroupingKeysApart(const sql::Select& select, const Scope& scope,
                            const std::vector<ScopeColumn>& columns, std::vector<Fragment>* items) {
  std::set<size_t> positions;
  for (const sql::GroupItem& group : select.group_by) {
    for (const sql::ExprPtr& key : group.sets | std::views::join) {
      KDB_ASSIGN_OR_RETURN(const size_t position, OutputOfGroupKey(*key, scope, columns));
      if (position != 0) positions.insert(position);
    }
  }
  std::set<std::string> spellings;
  for (const size_t position : positions) {
    Fragment& item = (*items)[position - 1];
    const bool is_constant = !columns[position - 1].uses_own && !item.column;
    if (is_constant || !spellings.insert(item.sql).second)
      item.sql = fmt::format("(CASE WHEN {} > 0 THEN {} END)", position, item.sql);
  }
  return {};
}

// Whether the rows come from one sort, and meet no join or group before the windows.
bool ReadsSortedSubquery(const sql::Select& select) {
  if (select.from.size() != 1 || select.from[0]->kind != sql::TableRef::Kind::kSubquery)
    return false;
  return !select.from[0]->subquery->order_by.empty() && select.group_by.empty() &&
         !JoinsSubquery(select);
}

// A result that nobody ordered comes by the key of the first stored table that shows it, else by
// `_seq` of one without key.
void AppendDefaultOrder(const std::vector<ScopeColumn>& columns, std::string* sql) {
  size_t position = 0;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].order == OrderRole::kKey) {
      position = i + 1;
      break;
    }
    if (columns[i].order == OrderRole::kSeqWithoutKey && position == 0) position = i + 1;
  }
  if (position != 0) *sql += fmt::format(" ORDER BY {} ASC NULLS LAST", position);
}

}  // namespace

// A recursive query shows only in its second term that the first one needs wider types. The
// statement is then written again, and that may widen the columns that depend on those.
Result<AnalyticalStatement> SqlWriter::Write(const sql::Select& select,
                                             const query::Sources& sources,
                                             const query::PlanOptions& options) {
  constexpr int kMostPasses = 6;
  WidenedColumns widened;
  for (int pass = 1;; ++pass) {
    const WidenedColumns known = widened;
    SqlWriter writer(sources, options, &widened, /*may_correlate=*/true);
    Result<AnalyticalStatement> written = writer.WriteOnce(select);
    if (widened == known) {
      if (!written.ok() || !writer.assumed_correlation_ || writer.correlated_) return written;
      return SqlWriter(sources, options, &widened, /*may_correlate=*/false).WriteOnce(select);
    }
    if (pass == kMostPasses) {
      return InvalidSql(
          "a recursive query would round its values: cast the columns of its first term");
    }
  }
}

Result<AnalyticalStatement> SqlWriter::WriteOnce(const sql::Select& select) {
  KDB_ASSIGN_OR_RETURN(Query query, WriteQuery(select, nullptr, Rows::kResult));
  statement_.sql = std::move(query.sql);
  for (ScopeColumn& column : query.columns) {
    statement_.columns.push_back(
        {std::move(column.name), column.type, column.primary_key, column.not_null, column.masked});
  }
  planner_.ChooseAccessPaths();
  return std::move(statement_);
}

Result<SqlWriter::Query> SqlWriter::WriteQuery(const sql::Select& select, const Scope* outer,
                                               Rows rows) {
  if (++depth_ > kMaxQueryDepth) return InvalidSql("Query is nested too deeply");
  ++size_.operations;
  statement_.has_levels |= depth_ > 1 || select.having != nullptr;
  KDB_RETURN_IF_ERROR(size_.Check());
  const size_t tables_before = size_.tables;
  const int depth_before = std::exchange(expression_depth_, 0);
  Scope scope;
  scope.parent = outer;
  scope.level = outer != nullptr ? outer->level : nullptr;
  std::string with;
  KDB_RETURN_IF_ERROR(WriteCommonTables(select, &scope, &with));
  KDB_ASSIGN_OR_RETURN(Query query, WriteBody(select, scope, rows));
  query.sql = with + query.sql;
  expression_depth_ = depth_before;
  query.tables.all = std::max<size_t>(size_.tables - tables_before, 1);
  query.tables.joined = std::max<size_t>(query.tables.joined, 1);
  --depth_;
  return query;
}

Result<SqlWriter::Query> SqlWriter::WriteBody(const sql::Select& select, const Scope& outer,
                                              Rows rows) {
  if (select.with_ties) return NotImplemented("FETCH FIRST ... WITH TIES is not supported");
  if (select.limit != nullptr || select.offset != nullptr) statement_.has_limit = true;
  if (select.set_op == sql::SetOp::kNone && select.values.empty()) {
    return WriteSelect(select, outer, rows);
  }
  Query query;
  if (select.set_op != sql::SetOp::kNone) {
    KDB_ASSIGN_OR_RETURN(query, WriteSetOperation(select, outer));
  } else {
    KDB_ASSIGN_OR_RETURN(query, WriteValues(select, outer, rows));
  }
  KDB_RETURN_IF_ERROR(WriteOrderBy(select, nullptr, rows, &query));
  KDB_RETURN_IF_ERROR(WriteLimit(select, outer, &query.sql).status());
  return query;
}

Result<SqlWriter::Query> SqlWriter::WriteSetOperation(const sql::Select& select,
                                                      const Scope& outer) {
  std::string_view word = "UNION";
  if (select.set_op == sql::SetOp::kIntersect) word = "INTERSECT";
  if (select.set_op == sql::SetOp::kExcept) word = "EXCEPT";
  KDB_ASSIGN_OR_RETURN(Query left, WriteRelation(*select.left, &outer, Rows::kValues));
  KDB_ASSIGN_OR_RETURN(Query right, WriteRelation(*select.right, &outer, Rows::kValues));
  if (left.columns.size() != right.columns.size()) {
    return InvalidSql(fmt::format("each {} query must have the same number of columns", word));
  }
  KDB_RETURN_IF_ERROR(MatchSides(word, &left, &right));
  for (size_t i = 0; i < left.columns.size(); ++i) {
    ScopeColumn& column = left.columns[i];
    column.ClearConstraints();
    column.order = OrderRole::kNone;
    column.interval = AreIntervals(std::array{column, right.columns[i]});
    const auto is_bare = [](const ScopeColumn& c) { return c.text_value || c.type == DataType(); };
    column.text_value = (column.text_value || right.columns[i].text_value) && is_bare(column) &&
                        is_bare(right.columns[i]);
    column.masked = column.masked || right.columns[i].masked;
    column.shape = Larger(column.shape, right.columns[i].shape);
    column.type = TypeOfBoth(column.type, right.columns[i].type);
  }
  // DuckDB 1.4.4 fails internally at a side that has a WITH, if ORDER BY or LIMIT follows.
  for (Query* const side : {&left, &right}) {
    if (!side->sql.starts_with("WITH ")) continue;
    side->sql = fmt::format("SELECT * FROM ({}) AS {}", side->sql, QuoteName(UniqueName("side")));
  }
  left.only_output = {};
  left.tables.joined = 1;  // DuckDB orders the joins of each side for itself
  left.sql = fmt::format("({}) {}{} ({})", left.sql, word, select.set_all ? " ALL" : "", right.sql);
  return left;
}

// Casts the columns of both sides to one type, where DuckDB would choose another type or miss an
// error.
Status SqlWriter::MatchSides(std::string_view word, Query* left, Query* right) {
  sql::Expr column;
  column.kind = sql::ExprKind::kColumn;
  std::string lists[2];
  bool casts[2] = {false, false};
  for (size_t i = 0; i < left->columns.size(); ++i) {
    ScopeColumn* const sides[] = {&left->columns[i], &right->columns[i]};
    std::optional<DataType> type;
    const auto known = [](const ScopeColumn* c) {
      return c->type && c->type->kind != TypeKind::kList && c->type->kind != TypeKind::kNull;
    };
    // A column of NULLs takes the type of the other side.
    for (size_t side = 0; side < 2; ++side) {
      const ScopeColumn* const other = sides[1 - side];
      const bool nulls = sides[side]->type && sides[side]->type->kind == TypeKind::kNull;
      if (nulls && known(other) && !other->interval && !other->text_value) type = other->type;
      const bool array = sides[side]->type && sides[side]->type->kind == TypeKind::kList;
      if (array && known(other) && other->type->kind == TypeKind::kEmbedding) type = other->type;
    }
    if (known(sides[0]) && known(sides[1]) && sides[0]->type != sides[1]->type) {
      const bool texts[] = {sides[0]->text_value, sides[1]->text_value};
      if (texts[0] != texts[1]) {
        type = sides[texts[0] ? 1 : 0]->type;
      } else {
        const Args both{Fragment::Of("", sides[0]->type), Fragment::Of("", sides[1]->type)};
        const std::optional<Result<DataType>> common =
            RowEngineType("coalesce", {&column, &column}, both);
        if (common && !common->ok()) {
          return InvalidSql(fmt::format("{} types {} and {} cannot be matched", word,
                                        SqlTypeName(*sides[0]->type),
                                        SqlTypeName(*sides[1]->type)));
        }
        if (common) type = **common;
      }
    }
    for (size_t side = 0; side < 2; ++side) {
      Fragment value = Fragment::Of(sides[side]->sql, sides[side]->type);
      if (sides[side]->text_value && sides[1 - side]->interval) {
        value = AsInterval(std::move(value));
        sides[side]->type.reset();
        sides[side]->text_value = false;
        sides[side]->interval = casts[side] = true;
      } else if (type && value.type != type) {
        value = Cast(value, *type, false);
        sides[side]->type = type;
        casts[side] = true;
      }
      lists[side] += fmt::format("{}{} AS {}", i > 0 ? ", " : "", value.sql, sides[side]->sql);
    }
  }
  for (size_t side = 0; side < 2; ++side) {
    if (!casts[side]) continue;
    std::string& sql = side == 0 ? left->sql : right->sql;
    sql = fmt::format("SELECT {} FROM ({}) AS {}", lists[side], sql, QuoteName(UniqueName("side")));
  }
  return Status::Ok();
}

Result<SqlWriter::Query> SqlWriter::WriteValues(const sql::Select& select, const Scope& outer,
                                                Rows rows) {
  Query query;
  const size_t width = select.values[0].size();
  KDB_RETURN_IF_ERROR(CheckRowWidth("VALUES", width));
  for (size_t i = 0; i < width; ++i) {
    ScopeColumn column;
    column.name = fmt::format("column{}", i + 1);
    column.sql = QuoteName(column.name);
    query.columns.push_back(std::move(column));
  }
  std::vector<Args> columns(width);
  std::vector<std::vector<const sql::Expr*>> asts(width);
  for (const auto& row : select.values) {
    if (row.size() != width) return InvalidSql("VALUES lists must all be the same length");
    for (size_t i = 0; i < width; ++i) {
      if (row[i] == nullptr) return InvalidSql("DEFAULT is not allowed in this context");
      KDB_ASSIGN_OR_RETURN(Fragment value, WriteExpr(*row[i], outer));
      query.columns[i].masked = query.columns[i].masked || value.masked;
      query.columns[i].shape = Larger(query.columns[i].shape, value.shape);
      columns[i].push_back(std::move(value));
      asts[i].push_back(row[i].get());
    }
  }
  for (size_t i = 0; i < width; ++i) {
    Args& values = columns[i];
    if (AllIntervals(values)) Unify(asts[i], &values);
    query.columns[i].interval = AreIntervals(values);
    const std::optional<DataType> first = values[0].type;
    if (std::all_of(values.begin(), values.end(),
                    [&](const Fragment& value) { return value.type == first; })) {
      query.columns[i].type = first;
      query.columns[i].text_value = values[0].text_value && values.size() == 1;
      continue;
    }
    const auto converts = [&](const Fragment& value) {
      return CastsAsAssigned(value, options_.written_into[i].kind);
    };
    if (rows == Rows::kResult && i < options_.written_into.size() &&
        std::ranges::all_of(values, converts)) {
      query.columns[i].type = options_.written_into[i];
      for (Fragment& value : values) value = Cast(value, options_.written_into[i], false);
      continue;
    }
    Unify(asts[i], &values);
    KDB_ASSIGN_OR_RETURN(query.columns[i].type, CastToCommonType(asts[i], &values));
  }
  query.sql = "SELECT * FROM (VALUES ";
  for (size_t r = 0; r < select.values.size(); ++r) {
    query.sql += r > 0 ? ", (" : "(";
    for (size_t i = 0; i < width; ++i) query.sql += (i > 0 ? ", " : "") + columns[i][r].sql;
    query.sql += ")";
  }
  query.sql += ") AS " + QuoteName(UniqueName("values")) + "(";
  for (size_t i = 0; i < width; ++i) query.sql += (i > 0 ? ", " : "") + query.columns[i].sql;
  query.sql += ")";
  return query;
}

Result<SqlWriter::Query> SqlWriter::WriteSelect(const sql::Select& select, const Scope& outer,
                                                Rows rows) {
  const CorrelationWatch watch(&outer);
  LevelState level;
  level.windows = select.windows;
  level.reads_sorted_subquery = ReadsSortedSubquery(select);
  std::set<std::string_view> window_names;
  for (const sql::Window& window : select.windows) {
    if (window_names.insert(window.name).second) continue;
    return InvalidSql(fmt::format("window \"{}\" is already defined", window.name));
  }
  level.declared_columns = rows == Rows::kValues || rows == Rows::kElements || select.distinct ||
                           !RulesOf(options_.dialect).star_has_system_columns ||
                           (rows == Rows::kResult && options_.declared_columns);
  level.groups = !select.group_by.empty();
  Scope scope;
  scope.parent = &outer;
  scope.level = &level;
  std::string from;
  Query query;
  KDB_RETURN_IF_ERROR(WriteFrom(select, &scope, &from, &query.tables));
  if (scope.relations.size() == 1) level.input_order = scope.relations[0]->order;
  std::vector<Relation*> candidates = scope.relations;
  std::erase_if(candidates, [](const Relation* relation) { return relation->nullable; });
  std::string where;
  WhereParts parts;
  if (select.where != nullptr) {
    level.in_where = true;
    KDB_ASSIGN_OR_RETURN(where, WriteCondition(*select.where, scope, candidates, &parts));
    level.in_where = false;
  }

  std::vector<Fragment> items;
  level.in_select_list = true;
  KDB_RETURN_IF_ERROR(WriteItems(select, rows, scope, &items, &query.columns));
  level.in_select_list = false;
  NameOutputs(&query.columns);
  KDB_RETURN_IF_ERROR(SetGroupingKeysApart(select, scope, query.columns, &items));
  // ORDER BY and HAVING may use outputs by name; what they then mean is the expression.
  std::vector<ScopeColumn> outputs = query.columns;
  for (size_t i = 0; i < outputs.size(); ++i) outputs[i].sql = items[i].sql;
  KDB_ASSIGN_OR_RETURN(const std::set<size_t> late, FindLateOutputs(select, scope, outputs));

  query.sql = "SELECT ";
  if (!select.distinct_on.empty()) {
    level.outputs = &outputs;
    query.sql += "DISTINCT ON (";
    for (size_t i = 0; i < select.distinct_on.size(); ++i) {
      const sql::Expr& on = *select.distinct_on[i];
      std::string text;
      KDB_ASSIGN_OR_RETURN(const size_t output,
                           OrderedOutputPosition(on, "SELECT DISTINCT ON", &scope, outputs));
      if (output != 0) {
        text = NoPosition(items[output - 1].sql);
      } else {
        KDB_ASSIGN_OR_RETURN(text, WriteKey(on, scope));
      }
      KDB_RETURN_IF_ERROR(size_.AddCopy(text.size()));
      query.sql += (i > 0 ? ", " : "") + text;
    }
    query.sql += ") ";
    level.outputs = nullptr;
  } else if (select.distinct) {
    query.sql += "DISTINCT ";
  }
  for (size_t i = 0; i < items.size(); ++i) {
    query.sql += (i > 0 ? ", " : "") + (late.contains(i) ? "NULL" : items[i].sql) + " AS " +
                 query.columns[i].sql;
  }
  const size_t behind_items = query.sql.size();
  query.sql += from;
  if (!where.empty()) query.sql += " WHERE " + where;
  std::string sets;
  KDB_RETURN_IF_ERROR(WriteGroupBy(select, scope, items, query.columns, &query.sql, &sets));
  if (!sets.empty()) std::ranges::for_each(query.columns, &ScopeColumn::ClearConstraints);
  const size_t behind_groups = query.sql.size();
  level.outputs = &outputs;
  std::string having;
  if (select.having != nullptr) {
    KDB_ASSIGN_OR_RETURN(const Fragment written, WriteFilter(*select.having, scope));
    having = written.sql;
  }
  KDB_RETURN_IF_ERROR(WriteOrderBy(select, &scope, rows, &query));
  KDB_RETURN_IF_ERROR(size_.Check());
  // Without count(*), DuckDB may lose the one group of a correlated subquery that has no rows.
  if (!level.groups && (level.own_aggregates || !having.empty()) && !watch.UsedLevels().empty()) {
    having = having.empty() ? "count(*) >= 0" : fmt::format("({}) AND count(*) >= 0", having);
  }
  if (!having.empty()) having.insert(0, " HAVING ");
  const bool grouped = level.aggregates || !select.group_by.empty() || select.having != nullptr;
  const bool numbers_sorted_rows =
      !level.numbering.empty() && !level.input_order.empty() && !grouped && select.order_by.empty();
  query.sql.insert(behind_groups,
                   fmt::format("{}{}{}", DependentGroups(select, scope, items, outputs, sets),
                               having, numbers_sorted_rows ? kOnOneThread : ""));
  if (!grouped) KeepInputOrder(select, scope, !watch.UsedLevels().empty(), rows, &query);
  if (grouped && scope.relations.size() == 1 && scope.relations[0]->scan >= 0)
    statement_.scans[static_cast<size_t>(scope.relations[0]->scan)].is_aggregated = true;
  std::string hidden;
  for (const auto& [name, sql] : query.hidden) hidden += fmt::format(", {} AS {}", sql, name);
  query.sql.insert(behind_items, hidden);
  if (grouped || select.distinct || select.limit != nullptr) query.tables.joined = 1;
  if (select.items.size() == 1) {
    // With these clauses one row can keep another out of the result.
    if (grouped || select.limit != nullptr || select.offset != nullptr ||
        !select.distinct_on.empty())
      candidates.clear();
    query.only_output = EqualSide::Of(FindTableColumn(scope, *select.items[0].expr), candidates);
  }
  if (rows == Rows::kResult && !ordered_ && !grouped && select.distinct_on.empty()) {
    AppendDefaultOrder(query.columns, &query.sql);
  }
  KDB_ASSIGN_OR_RETURN(RowCounts counts, WriteLimit(select, outer, &query.sql));
  AddLateOutputs(late, items, &query);
  // DuckDB moves no outer condition past an OFFSET, so all rows get their numbers.
  const bool is_fenced = late.empty() && (select.limit != nullptr || select.offset != nullptr);
  if (!level.numbering.empty() && (rows == Rows::kTable || rows == Rows::kValues) && !is_fenced)
    query.sql += " OFFSET 0";
  planner_.NotePage(select, scope, rows == Rows::kResult, parts, std::move(counts));
  planner_.RankScan(select, scope, default_ns_);
  correlated_ = correlated_ || level.used_from_inside;
  return query;
}

Result<std::string> SqlWriter::WriteKey(const sql::Expr& e, const Scope& scope) {
  KDB_ASSIGN_OR_RETURN(const Fragment key, WriteExpr(e, scope));
  return ForAnything(key.sql);
}

Status SqlWriter::WriteGroupBy(const sql::Select& select, Scope& scope,
                               const std::vector<Fragment>& items,
                               const std::vector<ScopeColumn>& columns, std::string* sql,
                               std::string* sets) {
  if (select.group_by.empty()) return Status::Ok();
  if (CountGroupingSets(select.group_by) > kMostGroupingSets) {
    return InvalidSql(fmt::format("too many grouping sets (maximum {})", kMostGroupingSets));
  }
  for (size_t i = 0; i < select.group_by.size(); ++i) {
    const sql::GroupItem& group = select.group_by[i];
    *sql += i > 0 ? ", " : " GROUP BY ";
    if (group.kind == sql::GroupItem::Kind::kExpr) {
      KDB_ASSIGN_OR_RETURN(size_t position, OutputOfGroupKey(*group.expr, scope, columns));
      if (position != 0) {
        *sql += std::to_string(position);
        continue;
      }
      KDB_ASSIGN_OR_RETURN(const std::string key, WriteKey(*group.expr, scope));
      *sql += key;
      continue;
    }
    const size_t begin = sql->size();
    *sql += group.kind == sql::GroupItem::Kind::kRollup ? "ROLLUP ("
            : group.kind == sql::GroupItem::Kind::kCube ? "CUBE ("
                                                        : "GROUPING SETS (";
    for (size_t s = 0; s < group.sets.size(); ++s) {
      *sql += s > 0 ? ", (" : "(";
      for (size_t k = 0; k < group.sets[s].size(); ++k) {
        KDB_ASSIGN_OR_RETURN(size_t position, OutputOfGroupKey(*group.sets[s][k], scope, columns));
        std::string text;
        if (position != 0) {
          text = items[position - 1].sql;
          size_.expressions += 1 + text.size() / kBytesPerExpression;
          KDB_RETURN_IF_ERROR(size_.Check());
        } else if (sql::AnyNode(*group.sets[s][k],
                                [](const sql::Expr& e) { return e.subquery != nullptr; })) {
          // DuckDB would not recognise it among the outputs, which would then not be NULL in subtotals.
          return InvalidSql(
              "name a subquery in ROLLUP, CUBE or GROUPING SETS by the position or the alias of "
              "its output",
              Reason::kUnsupportedSyntax);
        } else {
          KDB_ASSIGN_OR_RETURN(text, WriteKey(*group.sets[s][k], scope));
        }
        *sql += (k > 0 ? ", " : "") + text;
      }
      *sql += ")";
    }
    *sql += ")";
    sets->append(*sql, begin);
  }
  return Status::Ok();
}

}  // namespace kalamdb::analytics
