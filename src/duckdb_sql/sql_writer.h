// Writes the SQL of an analytical statement from our syntax tree. Every relation, column, function
// and operator in the result was looked up in our own tables first; all names are quoted, all
// values are literals written here or bound.
//
//   write_select.cc     SELECT, VALUES, set operations, GROUP BY
//   write_order.cc      ORDER BY, and the order of sorted tables
//   write_limit.cc      LIMIT and OFFSET
//   write_with.cc       WITH
//   write_outputs.cc    the select list
//   write_keys.cc       what primary keys add to GROUP BY
//   write_from.cc       FROM: tables, joins, derived tables
//   write_condition.cc  WHERE and ON, AND and OR: what guards what
//   write_expr.cc       columns, literals, operators, CASE
//   write_subquery.cc   subqueries in expressions
//   write_cast.cc       CAST, and the operands of comparisons
//   write_call.cc       functions
//   write_aggregate.cc  aggregates
//   write_window.cc     OVER
//
// The writer walks the tree, and has what depends on the whole statement. Functions without state
// make a Fragment of others: see casts.h, evaluated_calls.h and the files named *_spelling.h.
// scan_planner.h decides how the tables are read.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "duckdb_sql/fragment.h"
#include "duckdb_sql/planning_size.h"
#include "duckdb_sql/scan_planner.h"
#include "duckdb_sql/scope.h"
#include "duckdb_sql/statement.h"
#include "expr/expr.h"
#include "expr/functions.h"
#include "query/select.h"
#include "query/view.h"
#include "sql/ast.h"

namespace kalamdb::analytics {

// Columns of recursive queries that need a wider type than their first term gives them, by the
// number of the query in the statement and that of the column.
using WidenedColumns = std::map<std::pair<size_t, size_t>, DataType>;

class SqlWriter {
 public:
  SqlWriter(const SqlWriter&) = delete;
  SqlWriter& operator=(const SqlWriter&) = delete;

  // Errors: kTableNotFound, kColumnNotFound, kInvalidSql, kParameterBinding, kNotImplemented.
  static Result<AnalyticalStatement> Write(const sql::Select& select, const query::Sources& sources,
                                           const query::PlanOptions& options);

 private:
  SqlWriter(const query::Sources& sources, const query::PlanOptions& options,
            WidenedColumns* widened, bool may_correlate)
      : sources_(sources),
        options_(options),
        widened_(widened),
        may_correlate_(may_correlate),
        default_ns_(options.default_ns) {}
  Result<AnalyticalStatement> WriteOnce(const sql::Select& select);

  // A clause that keeps all rows. DuckDB then computes the outputs on one thread, in the order of
  // the input.
  static constexpr std::string_view kOnOneThread = " QUALIFY row_number() OVER () > 0";

  // A query and its outputs; the sql of a column is its quoted name.
  struct Query {
    std::string sql;
    std::vector<ScopeColumn> columns;
    TableCount tables;
    EqualSide only_output;  // as the right side of IN
    // Only for Rows::kTable.
    RowOrder order;
    struct Hidden {
      std::string name, sql;
    };
    std::vector<Hidden> hidden;  // keys of that order that are no outputs; they follow these
  };
  struct FromItem {
    std::string sql;
    std::vector<Relation*> relations;
    std::vector<ScopeColumn> star;
    TableCount tables;
  };
  // What becomes of the rows of a query.
  enum class Rows : uint8_t {
    kResult,    // they are the answer, in the order of their keys where no other was asked for
    kRelation,  // they are only counted, as by EXISTS
    kElements,  // of an array, in their order; * as for kValues
    kTable,     // a table of another query, which learns their order
    kValues,    // they are compared with others, or stored: * stands for the declared columns
  };

  // --- queries
  Result<Query> WriteQuery(const sql::Select& select, const Scope* outer,
                           Rows rows = Rows::kRelation);
  // The same for a query whose rows may reach a join.
  Result<Query> WriteRelation(const sql::Select& select, const Scope* outer,
                              Rows rows = Rows::kRelation);
  Status WriteCommonTables(const sql::Select& select, Scope* scope, std::string* sql);
  Result<Query> WriteRecursive(const sql::CommonTable& table, const std::string& name,
                               Scope* scope);
  Result<Query> WriteBody(const sql::Select& select, const Scope& outer, Rows rows);
  Result<Query> WriteSetOperation(const sql::Select& select, const Scope& outer);
  Status MatchSides(std::string_view word, Query* left, Query* right);
  Result<Query> WriteValues(const sql::Select& select, const Scope& outer, Rows rows);
  Result<Query> WriteSelect(const sql::Select& select, const Scope& outer, Rows rows);
  Status WriteItems(const sql::Select& select, Rows rows, Scope& scope,
                    std::vector<Fragment>* items, std::vector<ScopeColumn>* columns);
  // The outputs that move a sequence after the sort, as in PostgreSQL. The SELECT has NULL for them.
  static Result<std::set<size_t>> FindLateOutputs(const sql::Select& select, const Scope& scope,
                                                  const std::vector<ScopeColumn>& outputs);
  // Puts a query that computes them around the whole SELECT.
  void AddLateOutputs(const std::set<size_t>& late, const std::vector<Fragment>& items,
                      Query* query);
  Status ExpandStar(const sql::Expr& star, const Scope& scope, std::vector<Fragment>* items,
                    std::vector<ScopeColumn>* columns);
  // `sets` gets a copy of its ROLLUP, CUBE and GROUPING SETS.
  Status WriteGroupBy(const sql::Select& select, Scope& scope, const std::vector<Fragment>& items,
                      const std::vector<ScopeColumn>& columns, std::string* sql, std::string* sets);
  // A query grouped by a table's primary key may name its other columns. DuckDB wants them in GROUP
  // BY: this gives them, each behind a comma, once the whole SELECT is written.
  std::string DependentGroups(const sql::Select& select, const Scope& scope,
                              const std::vector<Fragment>& items,
                              const std::vector<ScopeColumn>& outputs, std::string_view sets) const;
  Status WriteOrderBy(const sql::Select& select, Scope* scope, Rows rows, Query* query);
  // For a query whose rows are rows of its only table.
  void KeepInputOrder(const sql::Select& select, const Scope& scope, bool is_correlated, Rows rows,
                      Query* query);
  // Returns the name of the new column.
  std::string AddHidden(std::string sql, Query* query);
  Result<RowCounts> WriteLimit(const sql::Select& select, const Scope& scope, std::string* sql);
  Result<std::string> WriteRowCount(const sql::Expr& e, int64_t for_null, const Scope& scope);

  // --- FROM
  Status WriteFrom(const sql::Select& select, Scope* scope, std::string* sql, TableCount* tables);
  Result<FromItem> WriteTableRef(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteTable(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteDerived(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteView(query::View view, const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteTableFunction(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteJoin(const sql::TableRef& table, const Scope& visible);
  Result<std::string> WriteUsing(const std::vector<std::string>& names, sql::JoinKind kind,
                                 const FromItem& left, const FromItem& right,
                                 const std::vector<Relation*>& candidates,
                                 std::vector<ScopeColumn>* star);
  Result<FromItem> AddRelation(Relation relation, const sql::TableRef& table, std::string sql,
                               const TableCount& tables);
  Status AddRelations(const FromItem& item, Scope* scope);
  // Moves what one scan can decide by itself out of `condition`, writes the rest; empty when
  // nothing is left. `candidates`: relations whose rows may be dropped early.
  Result<std::string> WriteCondition(const sql::Expr& condition, const Scope& scope,
                                     const std::vector<Relation*>& candidates,
                                     WhereParts* parts = nullptr);
  // A condition for which NULL is as good as false.
  Result<Fragment> WriteFilter(const sql::Expr& condition, const Scope& scope);
  // A name for a relation in DuckDB's statement. It contains a #, which no column name does:
  // otherwise DuckDB would read "a"."b" as a field of column a before it looked for an outer
  // relation.
  std::string UniqueName(std::string_view wanted);

  // --- expressions
  Result<Fragment> WriteExpr(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteNode(const sql::Expr& e, const Scope& scope);
  // The shape of `written`, the SQL for `e`, computed from its own shape and those of its operands.
  [[nodiscard]] ValueShape ShapeOf(const sql::Expr& e, const Fragment& written) const;
  // Writes a key for grouping, ordering or DISTINCT, where no other operand gives it a type.
  Result<std::string> WriteKey(const sql::Expr& e, const Scope& scope);
  Result<Args> WriteArgs(const std::vector<sql::ExprPtr>& args, const Scope& scope);
  Result<Fragment> WriteArray(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteLiteral(const sql::Expr& e);
  Result<Fragment> WriteParam(const sql::Expr& e);
  Result<Fragment> WriteColumn(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteOperator(const sql::Expr& e, const Scope& scope);
  Fragment WriteJunction(bool conjunction, const sql::Expr& e, const Args& args,
                         const Scope& scope);
  Result<Fragment> WriteCase(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteCast(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteSubquery(const sql::Expr& e, const Scope& scope);
  // The one column of `query` as a value, or as an array of all its values.
  static Fragment WriteSubqueryValue(const Query& query, bool as_array);
  Result<std::vector<Args>> AlignRow(const sql::Expr& row, std::string_view op, const Query& query,
                                     const std::string& alias, const Scope& scope);
  // Brings the first operand and each of the others into the forms in which the row engine compares
  // them by `op`. kInvalidSql when it does not.
  Status Align(std::string_view op, const std::vector<const sql::Expr*>& asts, Args* args);
  Status AlignPair(std::string_view op, const std::vector<const sql::Expr*>& asts, Args* args);
  // $k of a value that is known when the statement runs.
  std::string Bind(BoundValue value);

  // --- calls
  Result<Fragment> WriteCall(const sql::Expr& e, const Scope& scope);
  Result<std::optional<Fragment>> WriteContextCall(const sql::Expr& e);
  Result<Args> WriteAggregateArguments(const sql::Expr& e, const expr::FunctionInfo& function,
                                       const Scope& scope);
  Result<Fragment> WriteAggregate(const sql::Expr& e, const expr::FunctionInfo& function,
                                  const Scope& scope);
  Result<std::string> WriteOver(const sql::Expr& call, const Scope& scope);
  // See AggregateCall::grouped.
  bool MayBeGrouped(const Scope& scope);
  // `guard`: the condition under which the keys are computed; empty: always.
  Result<std::vector<OrderKey>> WriteOrderKeys(const std::vector<sql::OrderItem>& order,
                                               const Scope& scope, std::string_view guard);
  // The same for a call of percentile_cont or percentile_disc. It may change `fraction`.
  Result<std::vector<OrderKey>> WritePercentileOrder(const sql::Expr& call, const Scope& scope,
                                                     std::string_view guard, Fragment* fraction);
  // `unit`: what the offsets are added to. That is the key for RANGE, and else a BIGINT.
  Result<std::string> WriteFrame(const sql::Window& window, const Fragment& unit,
                                 const Scope& scope);
  // `avoids_zero`: an offset of 0 becomes CURRENT ROW, or an error if it is computed.
  Result<std::string> WriteBound(const sql::FrameBound& bound, bool counts_rows, bool avoids_zero,
                                 const Fragment& unit, const Scope& scope);

  const query::Sources& sources_;
  const query::PlanOptions& options_;
  WidenedColumns* const widened_;  // found by this pass and the earlier ones
  // Whether a subquery uses columns of a query around it shows only at the end. A pass that has
  // assumed so in vain is repeated without that assumption.
  const bool may_correlate_;
  bool assumed_correlation_ = false, correlated_ = false;
  size_t recursions_ = 0;   // recursive queries that were begun
  std::string default_ns_;  // of the query, or of the view, that is being written
  int view_depth_ = 0;
  AnalyticalStatement statement_;
  ScanPlanner planner_{sources_, options_, &statement_};
  std::deque<Relation> relations_;  // scopes point at them
  size_t relations_named_ = 0;
  std::set<const sql::Expr*> filters_;  // the parts of WriteFilter's condition that filter, too
  PlanningSize size_;
  bool ordered_ = false;         // an ORDER BY of a query was seen
  bool tainted_ = false;         // the expression being written uses a masked column
  std::string text_as_element_;  // a text column that || has put into an array in this output
  std::set<std::string> named_columns_;  // ScopeColumn::sql of those that expressions name
  int depth_ = 0;                        // of queries and expressions together
  int subquery_depth_ = 0;
  // Of the operands of the expression being written.
  struct Operands {
    size_t parts = 0;  // together
    ValueShape largest = {0, 0};
  } operands_;
  int expression_depth_ = 0;  // since the innermost query began
};

// Of a call with OVER: whether its frame has EXCLUDE.
bool ExcludesRows(const sql::Expr& call, const Scope& scope);
// Whether the call is string_agg, or is made of it, over a whole partition.
bool JoinsWholePartition(const sql::Expr& call, const Scope& scope);

}  // namespace kalamdb::analytics
