// Subqueries: those that may be joined, and in expressions EXISTS, a value, an array, IN, ANY and ALL.
#include <utility>

#include "base/ascii.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/sql_writer.h"
#include "sql/expr_children.h"

namespace kalamdb::analytics {
namespace {

// Whether `e` changes its meaning in a subquery: a window, or an aggregate without columns.
bool BelongsToItsQuery(const sql::Expr& e) {
  if (e.over != nullptr) return true;
  if (sql::IsAggregateCall(e)) return !NamesColumns(e);
  return sql::AnyChild(e, BelongsToItsQuery);
}

// (a, b) < ANY (SELECT c, d ...): how rows compare, NULLs included, is written out.
Result<Fragment> WriteRowQuantified(const sql::Expr& e, std::string_view op,
                                    const std::vector<Args>& pairs, const std::string& from) {
  if (BelongsToItsQuery(*e.args[0])) {
    return NotImplemented(
        "This row is compared with a subquery, so it takes no window function and no count(*): "
        "compute them in a subquery in FROM");
  }
  const auto compare = [&](std::string_view how, size_t i) {
    return fmt::format("({} {} {})", pairs[i][0].sql, how, pairs[i][1].sql);
  };
  std::string same = compare(op, pairs.size() - 1);
  for (size_t i = pairs.size() - 1; i-- > 0;) {
    if (op == "=" || op == "<>") {
      same = fmt::format("({} {} {})", compare(op, i), op == "=" ? "AND" : "OR", same);
    } else {
      same = fmt::format("({} OR ({} AND {}))", compare(op.substr(0, 1), i), compare("=", i), same);
    }
  }
  const bool any = e.sublink == sql::SubLink::kAny;
  return Fragment::Of(
      fmt::format("(SELECT CASE WHEN bool_or({0}same) THEN {1} WHEN bool_or(same IS NULL) THEN "
                  "CAST(NULL AS BOOLEAN) ELSE {2} END FROM (SELECT {3} AS same FROM {4}))",
                  any ? "" : "NOT ", any ? "TRUE" : "FALSE", any ? "FALSE" : "TRUE", same, from),
      DataType::Of(TypeKind::kBoolean));
}

}  // namespace

// DuckDB passes the range of a join's keys on to the scans below, also through LIMIT and DISTINCT
// ON, which then choose among the wrong rows (duckdb#22924). It stops at a computed column, and
// passes no range of intervals or nested values.
Result<SqlWriter::Query> SqlWriter::WriteRelation(const sql::Select& select, const Scope* outer,
                                                  Rows rows) {
  KDB_ASSIGN_OR_RETURN(Query query, WriteQuery(select, outer, rows));
  if (select.limit == nullptr && select.offset == nullptr && select.distinct_on.empty())
    return query;
  std::vector<std::string> outputs;
  for (const ScopeColumn& column : query.columns) {
    const bool plain = column.interval || column.shape.levels != 0 ||
                       (column.type && column.type->kind == TypeKind::kEmbedding) ||
                       column.type == DataType();
    outputs.push_back(plain ? column.sql : fmt::format("[{0}][1] AS {0}", column.sql));
  }
  for (const Query::Hidden& column : query.hidden) outputs.push_back(column.name);
  size_.expressions += outputs.size();
  query.sql = fmt::format("SELECT {} FROM ({}) AS {}", fmt::join(outputs, ", "), query.sql,
                          QuoteName(UniqueName("chosen")));
  return query;
}

// For each member of a row: it and its column of `query`, in the types in which they are compared.
// `alias` names the query.
Result<std::vector<Args>> SqlWriter::AlignRow(const sql::Expr& row, std::string_view op,
                                              const Query& query, const std::string& alias,
                                              const Scope& scope) {
  if (row.args.size() != query.columns.size()) {
    return InvalidSql("subquery has another number of columns than the row before it");
  }
  KDB_ASSIGN_OR_RETURN(const Args members, WriteArgs(row.args, scope));
  std::vector<Args> pairs;
  for (size_t i = 0; i < members.size(); ++i) {
    sql::Expr column;
    column.kind = sql::ExprKind::kColumn;
    const ScopeColumn& other = query.columns[i];
    Args& pair = pairs.emplace_back(
        Args{members[i], Fragment::ValueOf(other, fmt::format("{}.{}", alias, other.sql))});
    KDB_RETURN_IF_ERROR(AlignPair(op, {row.args[i].get(), &column}, &pair));
  }
  return pairs;
}

Fragment SqlWriter::WriteSubqueryValue(const Query& query, bool as_array) {
  const ScopeColumn& column = query.columns[0];
  if (as_array)
    return Fragment::Of("ARRAY(" + query.sql + ")",
                        DataType::ListOf(column.type.value_or(DataType())));
  if (column.interval) return Fragment::Interval("(" + query.sql + ")");
  return Fragment::Of("(" + query.sql + ")", column.type);
}

Result<Fragment> SqlWriter::WriteSubquery(const sql::Expr& e, const Scope& scope) {
  std::optional<Fragment> needle;
  if (!e.args.empty() && e.args[0] != nullptr) {
    KDB_ASSIGN_OR_RETURN(Fragment written, WriteExpr(*e.args[0], scope));
    needle = std::move(written);
  }
  // Order and limits inside decide nothing about the order of the whole.
  const bool ordered = ordered_;
  const bool tainted = tainted_;
  if (++subquery_depth_ > kMaxSubqueryDepth) return InvalidSql("Subqueries are nested too deeply");
  const Rows rows = e.sublink == sql::SubLink::kExists  ? Rows::kRelation
                    : e.sublink == sql::SubLink::kArray ? Rows::kElements
                                                        : Rows::kValues;
  const ColumnUses before = CountColumnUses(scope);
  const size_t tables_before = size_.tables;
  const bool joins = e.sublink == sql::SubLink::kAny || e.sublink == sql::SubLink::kAll;
  KDB_ASSIGN_OR_RETURN(Query query, joins ? WriteRelation(*e.subquery, &scope, rows)
                                          : WriteQuery(*e.subquery, &scope, rows));
  // DuckDB makes a join of each subquery, also of one without tables.
  if (size_.tables == tables_before) ++size_.tables;
  const ColumnUses after = CountColumnUses(scope);
  const bool correlated = after.own != before.own || after.outer != before.outer;
  --subquery_depth_;
  ordered_ = ordered;
  tainted_ = tainted;
  switch (e.sublink) {
    case sql::SubLink::kExists:
      return Fragment::Of("EXISTS (" + query.sql + ")", DataType::Of(TypeKind::kBoolean));
    case sql::SubLink::kScalar:
    case sql::SubLink::kArray: {
      if (query.columns.size() != 1) return InvalidSql("subquery must return only one column");
      tainted_ = tainted_ || query.columns[0].masked;
      return WriteSubqueryValue(query, e.sublink == sql::SubLink::kArray);
    }
    case sql::SubLink::kAny:
    case sql::SubLink::kAll: {
      if (!needle) return InvalidSql("a quantified subquery needs a left side");
      const std::string_view op = e.name.empty() ? "=" : std::string_view(e.name);
      bool known = false;
      for (std::string_view c : {"=", "<>", "<", "<=", ">", ">="}) known = known || op == c;
      if (!known) return InvalidSql(fmt::format("Invalid operator '{}' before a subquery", op));
      if (e.args[0]->kind == sql::ExprKind::kRow) {
        const std::string values = QuoteName(UniqueName("values"));
        KDB_ASSIGN_OR_RETURN(const auto pairs, AlignRow(*e.args[0], op, query, values, scope));
        const std::string from = fmt::format("({}) AS {}", query.sql, values);
        // Where it filters rows, NULL is as good as false, and DuckDB can join with a subquery that
        // is not correlated.
        if (op != "=" || e.sublink != sql::SubLink::kAny || !filters_.contains(&e) || correlated) {
          return WriteRowQuantified(e, op, pairs, from);
        }
        std::vector<std::string_view> members, columns;
        for (const Args& pair : pairs) {
          members.push_back(pair[0].sql);
          columns.push_back(pair[1].sql);
        }
        needle->sql = fmt::format("row({})", fmt::join(members, ", "));
        query.sql = fmt::format("SELECT {} FROM {}", fmt::join(columns, ", "), from);
      } else if (query.columns.size() == 1) {
        sql::Expr column;
        column.kind = sql::ExprKind::kColumn;
        Args pair{*needle, Fragment::ValueOf(query.columns[0], query.columns[0].sql)};
        KDB_RETURN_IF_ERROR(AlignPair(op, {e.args[0].get(), &column}, &pair));
        if (pair[0].Is(TypeKind::kDecimal) && pair[1].Is(TypeKind::kDecimal)) {
          KDB_RETURN_IF_ERROR(CastToCommonType({e.args[0].get(), &column}, &pair).status());
        }
        needle = std::move(pair[0]);
        if (pair[1].sql != query.columns[0].sql) {
          query.sql = fmt::format("SELECT {} FROM ({}) AS {}", pair[1].sql, query.sql,
                                  QuoteName(UniqueName("values")));
        }
      }
      Fragment written =
          Fragment::Of(fmt::format("({} {} {} ({}))", needle->sql, op,
                                   e.sublink == sql::SubLink::kAny ? "ANY" : "ALL", query.sql),
                       DataType::Of(TypeKind::kBoolean));
      if (op == "=" && e.sublink == sql::SubLink::kAny) written.listed = query.only_output;
      return written;
    }
  }
  return InternalError("unknown kind of subquery");
}

}  // namespace kalamdb::analytics
