// Writes the SQL of an analytical statement from our syntax tree. Every relation, column, function
// and operator in the result was looked up in our own tables first; all names are quoted, all
// values are literals written here or bound. Internal to the analytical engine.
//
//   write_select.cc     SELECT, VALUES, set operations, GROUP BY, ORDER BY, LIMIT
//   write_with.cc       WITH
//   write_outputs.cc    the select list
//   write_keys.cc       what primary keys add to GROUP BY and ORDER BY
//   write_from.cc       FROM: tables, joins, derived tables
//   write_condition.cc  WHERE and ON, AND and OR: what guards what, what a scan decides
//   write_expr.cc       columns, literals, operators, CASE
//   write_arithmetic.cc arithmetic
//   write_array.cc      operators on arrays
//   write_subquery.cc   subqueries in expressions
//   write_cast.cc       types: casts, operands that take the type of what they meet
//   write_call.cc       functions
//   write_aggregate.cc  aggregates
//   write_window.cc     OVER
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "analytics/duckdb_spelling.h"
#include "analytics/repeated_operands.h"
#include "analytics/scope.h"
#include "analytics/statement.h"
#include "expr/expr.h"
#include "expr/functions.h"
#include "query/select.h"
#include "query/view.h"
#include "sql/ast.h"

namespace kalamdb::analytics {

// A larger LIMIT, OFFSET or offset of a frame has the same effect, but overflows in DuckDB.
inline constexpr int64_t kMostRows = int64_t{1} << 60;

// Of one expression.
inline constexpr size_t kMaxExpressionBytes = 8 << 20;

// Limits on what DuckDB is given to plan. Each was measured separately: within it, planning takes
// at most a second and less than 100 MB. PlanningGuard ends the cases that they miss.
inline constexpr size_t kMaxFromColumns = 10000;  // of all tables of one FROM
// Tables joined in one FROM: the time to order joins grows with the fourth power.
inline constexpr size_t kMaxJoinedTables = 48;
inline constexpr size_t kMaxTables = 200;  // all together; a WITH query counts wherever it is named
// Depth of one expression: DuckDB's time grows with the third power.
inline constexpr int kMaxExpressionDepth = 160;
// Depth of subqueries in expressions: next to an aggregate, DuckDB binds each of them twice.
inline constexpr int kMaxSubqueryDepth = 12;
inline constexpr size_t kMaxOperations = 5000;     // operators, calls and queries
inline constexpr size_t kMaxExpressions = 50'000;  // and columns and values
// DuckDB copies a statement once for each of its WITH queries, used or not. This limits the
// expressions in all copies; an operation counts as kExpressionsPerOperation expressions.
inline constexpr size_t kMaxCopiedExpressions = 400'000, kExpressionsPerOperation = 8;
// A copied text counts as one expression per this many bytes.
inline constexpr size_t kBytesPerExpression = 16;
// A column counts as one expression, and as one more per this many bytes of its name.
inline constexpr size_t kNameBytesPerExpression = 32;
// Limits for one nested value; the answer shows no more levels either.
inline constexpr size_t kMaxValueParts = 4096;
inline constexpr int kMaxValueLevels = 64;

// One side of an equality that rows have to meet.
struct EqualSide {
  std::optional<ScanColumn> column;  // nothing: it is no plain column of a table
  bool droppable = false;            // the rows of that table that do not meet it

  static EqualSide Of(const TableColumn& found, const std::vector<Relation*>& droppable);
};

// A written expression. Always usable as an operand: parenthesised where that could matter.
struct Fragment {
  std::string sql;
  std::optional<DataType> type;  // when known
  uint8_t places = 0;            // of a parameter: expr::PlacesOfValue
  bool text_value = false;       // a text literal or parameter: takes the type of what it meets
  bool parameter = false;        // as the request brought it
  bool interval = false;         // known to be an INTERVAL, which is no type of ours
  bool masked = false;
  std::optional<ScopeColumn> column;  // a plain column
  ValueShape shape;
  EqualSide listed;  // of `x IN (SELECT y ...)`: y

  [[nodiscard]] bool Is(TypeKind kind) const { return type && type->kind == kind; }

  static Fragment Of(std::string sql, std::optional<DataType> type = std::nullopt) {
    Fragment f;
    f.sql = std::move(sql);
    f.type = type;
    return f;
  }
  static Fragment Interval(std::string sql) {
    Fragment f = Of(std::move(sql));
    f.interval = true;
    return f;
  }
};

// A key of the ORDER BY of an aggregate or a window.
struct OrderKey {
  Fragment value;
  std::string sql;  // of `value`, in the form that Guarded gives
  bool descending = false, nulls_first = false;

  // Only the direction is set.
  static OrderKey Of(const sql::OrderItem& item);
  [[nodiscard]] std::string Direction() const;  // "ASC NULLS LAST"
};
// "ORDER BY ..."
std::string OrderBy(const std::vector<OrderKey>& keys);

// Whether it is the same for all rows, as far as its form shows it.
bool IsConstant(const sql::Expr& e);
// Whether it names a column or holds a subquery, and so may differ from row to row.
bool NamesColumns(const sql::Expr& e);
// DuckDB also computes an aggregate's operands for the rows that its filter excludes. This gives
// `value` in a form that is computed only where `filter` holds. An empty filter changes nothing.
std::string Guarded(std::string_view filter, const Fragment& value, const sql::Expr& written);
// Refuses a text where an array belongs: DuckDB would take its characters for the elements. A
// column that was declared as an array is such a text.
Status CheckIsNoText(const Fragment& array);

// Refuses a value whose type is not known here, where DuckDB's rules could give a wrong answer.
// This applies to rows, and to the elements of arrays of arrays, rows or intervals.
Status NeedsKnownType(std::string_view what);

// Hands out unique names: a name that is already taken gets a number appended.
class DistinctNames {
 public:
  std::string Take(const std::string& wanted);

 private:
  // How often each name was requested. Like DuckDB, it ignores ASCII case.
  std::map<std::string, int> taken_;
};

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

  // A query and its outputs; the sql of a column is its quoted name.
  struct Query {
    std::string sql;
    std::vector<ScopeColumn> columns;
    TableCount tables;
    EqualSide only_output;  // as the right side of IN
  };
  struct FromItem {
    std::string sql;
    std::vector<Relation*> relations;
    std::vector<ScopeColumn> star;
    TableCount tables;
  };
  using Args = std::vector<Fragment>;
  // What becomes of the rows of a query.
  enum class Rows : uint8_t {
    kResult,    // they are the answer, in the order of their keys where no other was asked for
    kRelation,  // a table of another query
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
  // If the row engine could run the whole SELECT with a ranking, makes the table's scan use it.
  void RankScan(const sql::Select& select, const Scope& scope);
  Status WriteItems(const sql::Select& select, Rows rows, Scope& scope,
                    std::vector<Fragment>* items, std::vector<ScopeColumn>* columns);
  Status ExpandStar(const sql::Expr& star, const Scope& scope, std::vector<Fragment>* items,
                    std::vector<ScopeColumn>* columns);
  Status WriteGroupBy(const sql::Select& select, Scope& scope, const std::vector<Fragment>& items,
                      const std::vector<ScopeColumn>& columns, std::string* sql);
  // A query grouped by a table's primary key may name its other columns. DuckDB wants them in GROUP
  // BY: this gives them, each behind a comma, once the whole SELECT is written.
  std::string DependentGroups(const sql::Select& select, const Scope& scope,
                              const std::vector<Fragment>& items,
                              const std::vector<ScopeColumn>& outputs) const;
  Status WriteOrderBy(const std::vector<sql::OrderItem>& order, Scope* scope,
                      const std::vector<ScopeColumn>& columns, std::string* sql);
  Status WriteLimit(const sql::Select& select, const Scope& scope, std::string* sql);
  static void AppendDefaultOrder(const std::vector<ScopeColumn>& columns, std::string* sql);
  static Status RenameColumns(const std::vector<std::string>& names, std::string_view relation,
                              std::vector<ScopeColumn>* columns);
  // Gives the outputs of a query distinct names for DuckDB.
  static void NameOutputs(std::vector<ScopeColumn>* columns);

  // --- FROM
  Status WriteFrom(const sql::Select& select, Scope* scope, std::string* sql, TableCount* tables);
  Result<FromItem> WriteTableRef(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteTable(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteDerived(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteView(query::View view, const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteTableFunction(const sql::TableRef& table, const Scope& visible);
  Result<FromItem> WriteJoin(const sql::TableRef& table, const Scope& visible);
  // Checks the counters against the limits of planning.
  Status CheckSize() const;
  static Status CheckFrom(const TableCount& tables, size_t columns);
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
                                     const std::vector<Relation*>& candidates);
  // Whether a condition compares columns of one table with those of another.
  static bool JoinsTwo(const sql::Expr& conjunct, const Scope& scope);
  // Whether `e` names columns of one relation only, whose name is kept in `relation`.
  static bool OfOneRelation(const sql::Expr& e, const Scope& scope, std::string* relation);
  bool PushDown(const sql::Expr& conjunct, const Scope& scope,
                const std::vector<Relation*>& candidates);
  // Notes the semi-joins that `a = b` and `a IN (SELECT b ...)` allow.
  void NoteSemiJoins(const sql::Expr& conjunct, const Fragment& written, const Scope& scope,
                     const std::vector<Relation*>& candidates);
  void NoteSemiJoins(const EqualSide& a, const EqualSide& b);
  // The scan whose columns are all that `expr` names; false when there are several, none, or
  // subqueries.
  bool SingleScan(const sql::Expr& expr, const Scope& scope, int* scan);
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
  void WidenDecimals(std::string_view op, Args* args);
  Result<Fragment> WriteArithmetic(std::string_view op, const sql::Expr& e, Args args);
  Result<Fragment> WriteIntervalCast(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteIntervals(std::string_view op, const Args& args);
  // + - * / of floating point numbers: a result out of range is an error.
  static Fragment WriteFloating(std::string_view op, const Args& args, const DataType& type);
  Fragment WriteJoinedArrays(const std::vector<const sql::Expr*>& asts, Args args,
                             RepeatedOperands operands);
  // Whether one array holds all or any elements of the other.
  Fragment WriteOverlap(bool all, const std::vector<const sql::Expr*>& asts, Args args,
                        RepeatedOperands operands);
  // x = ANY (array), x < ALL (array)
  Fragment WriteAny(std::string_view comparison, const sql::Expr& e, Args args, const Scope& scope);
  Result<Fragment> WriteCase(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteCast(const sql::Expr& e, const Scope& scope);
  Result<Fragment> WriteNullIf(const sql::Expr& e, Args args, const Scope& scope);
  Result<Fragment> WriteSubquery(const sql::Expr& e, const Scope& scope);
  // The one column of `query` as a value, or as an array of all its values.
  Result<Fragment> WriteSubqueryValue(const Query& query, bool as_array, bool correlated);
  Result<Fragment> WriteRowQuantified(const sql::Expr& e, std::string_view op,
                                      const std::vector<Args>& pairs, const std::string& from);
  Result<std::vector<Args>> AlignRow(const sql::Expr& row, std::string_view op, const Query& query,
                                     const std::string& alias, const Scope& scope);
  Fragment Cast(const Fragment& arg, const DataType& to, bool try_cast);
  // `arg` was written for `operand`. The array has `depth` dimensions, and elements of type `to`.
  Fragment CastToArray(const sql::Expr& operand, Fragment arg, const DataType& to, int depth,
                       bool try_cast);
  // If one is a bare text and the other a date or timestamp, casts the text to that type.
  void TypeTextBesideInstant(Fragment* a, Fragment* b);
  // Casts a bare text to the type of the elements of `array`. `position`: as for Probe.
  void TypeTextAsElement(const sql::Expr& ast, size_t position, const Fragment& array,
                         Fragment* operand);
  // The same for the arguments of a function that takes an array.
  void TypeTextBesideArray(const expr::FunctionInfo& function,
                           const std::vector<const sql::Expr*>& asts, Args* args);
  // Brings texts, whole numbers and written decimals to the type of what they meet.
  void Unify(const std::vector<const sql::Expr*>& asts, Args* args);
  // Writes fractional literals next to a DECIMAL with their exact digits.
  void SpellDecimals(const std::vector<const sql::Expr*>& asts, Args* args);
  // Brings the first operand and each of the others into the forms in which the row engine compares
  // them by `op`. kInvalidSql when it does not.
  Status Align(std::string_view op, const std::vector<const sql::Expr*>& asts, Args* args);
  Status AlignPair(std::string_view op, const std::vector<const sql::Expr*>& asts, Args* args);
  // The operand `i` as the row engine would see it; its type is known.
  static expr::ExprPtr Probe(const sql::Expr& ast, const Fragment& arg, size_t i);
  // Casts the results of CASE, COALESCE and the like to their common type. Returns nothing unless
  // all types are known. Fails if there is no common type.
  Result<std::optional<DataType>> CastToCommonType(const std::vector<const sql::Expr*>& asts,
                                                   Args* args);
  // $k of a value that is known when the statement runs.
  std::string Bind(BoundValue value);

  // --- calls
  Result<Fragment> WriteCall(const sql::Expr& e, const Scope& scope);
  static Status CheckArguments(const sql::Expr& call, const expr::FunctionInfo& function);
  Result<std::optional<Fragment>> WriteContextCall(const sql::Expr& e);
  Result<Fragment> WriteScalarCall(const sql::Expr& e, const expr::FunctionInfo& function,
                                   const Scope& scope);
  static Result<DataType> EvaluatedType(std::string_view name,
                                        const std::vector<const sql::Expr*>& asts,
                                        const Args& args);
  // What the row engine's own expression computes.
  Result<Fragment> WriteEvaluated(std::string_view name, const std::vector<const sql::Expr*>& asts,
                                  const Args& args);
  // The type of expr::MakeCall(name, args), or why there is none; nothing when a type of theirs is
  // not known.
  static std::optional<Result<DataType>> RowEngineType(std::string_view name,
                                                       const std::vector<const sql::Expr*>& asts,
                                                       const Args& args);
  static std::optional<Result<expr::ExprPtr>> ProbeCall(std::string_view name,
                                                        const std::vector<const sql::Expr*>& asts,
                                                        const Args& args);
  // What $1, $2, ... of the spelling of a function stand for.
  Result<std::vector<std::string>> WriteTexts(const expr::FunctionInfo& function,
                                              const std::vector<const sql::Expr*>& asts,
                                              const Args& args);
  static Result<Fragment> WriteExtremeInterval(const sql::Expr& call, const Args& args);
  static Fragment WithType(std::string sql, const DataType& type);
  // Brings the arguments of generate_series to their types, and returns that of its values.
  DataType TypeSeries(Args* args);
  // generate_series as an array, of bounded length. TypeSeries has seen the arguments.
  static std::string WriteSeriesArray(const Args& args);
  // The name of an evaluated call, with what DuckDB does not know of the types of its arguments.
  std::string WithMarks(std::string_view name, const std::vector<const sql::Expr*>& asts,
                        const Args& args);
  // EXTRACT and DATE_PART: our function for instants, DuckDB's for intervals.
  Result<Fragment> WriteDatePart(const std::vector<const sql::Expr*>& asts, const Args& args);
  // Key and value of the JSON aggregates as JSON texts, by our own TO_JSON.
  void WriteJsonArguments(const sql::Expr& call, Args* args);
  Result<Args> WriteAggregateArguments(const sql::Expr& e, const expr::FunctionInfo& function,
                                       const Scope& scope);
  Result<Fragment> WriteAggregate(const sql::Expr& e, const expr::FunctionInfo& function,
                                  const Scope& scope);
  Result<std::string> WriteOver(const sql::Expr& call, const Scope& scope);
  // See AggregateCall::grouped.
  bool MayBeGrouped(const Scope& scope);
  // `guard`: see Guarded.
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
  std::deque<Relation> relations_;  // scopes point at them
  size_t relations_named_ = 0;
  std::set<const sql::Expr*> filters_;  // parts of WHERE and ON for which NULL is as good as false
  // Written so far.
  size_t tables_ = 0, operations_ = 0, expressions_ = 0, with_queries_ = 0;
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

// Whether evaluating `e` can fail. False only if it certainly cannot.
bool MayFail(const sql::Expr& e);
// The number that `spelling` writes ("-1.50"), as a DECIMAL with just its digits.
Fragment SpelledFragment(const std::string& spelling);
// Of a call with OVER: whether its frame has EXCLUDE.
bool ExcludesRows(const sql::Expr& call, const Scope& scope);
// Whether the call is string_agg, or is made of it, over a whole partition.
bool JoinsWholePartition(const sql::Expr& call, const Scope& scope);
bool IsZeroLiteral(const sql::Expr& e);
// The type of an array that is made of these arrays and elements.
DataType ListType(const std::vector<Fragment>& args);
// Whether it is JSON, or an array of JSON.
bool HoldsJson(const Fragment& value);
// Nothing: it is no array, or the type of its elements is not known.
std::optional<DataType> ElementType(const Fragment& array);
// DuckDB's CASE and COALESCE cannot give an array of fixed length, which an EMBEDDING is there. So
// each of their results goes through AsBranch, and the whole choice through OfBranches.
std::string AsBranch(const Fragment& result);
std::string OfBranches(std::string choice, const std::optional<DataType>& type);
// For a value of unknown type that DuckDB is going to cast to `to`. If the cast would round it, the
// run fails with the message of NeedsKnownType(what).
std::string Unrounded(const std::string& value, const DataType& to, std::string_view what);
// A text becomes the interval that it spells; other values stay. DuckDB must not read such a text
// itself: it drops some fields and refuses others.
Fragment AsInterval(Fragment value);
// Whether there is an interval, and every other argument is an interval, a text value or NULL.
bool AllIntervals(const std::vector<Fragment>& args);
// Fills in the arguments of a spelling of FunctionInfo::duckdb. kInvalidSql when it names one that
// is not there.
Result<std::string> ExpandTemplate(std::string_view function, std::string_view spelling,
                                   const std::vector<std::string>& args);

}  // namespace kalamdb::analytics
