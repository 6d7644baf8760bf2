// What names mean while SQL for DuckDB is written: relations, columns, common tables, from the
// inside out.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "sql/ast.h"
#include "types/convert.h"
#include "types/schema.h"

namespace kalamdb::analytics {

// The default order of a result uses the key of a stored table, or `_seq` if the table has no key.
enum class OrderRole : uint8_t { kNone, kKey, kSeqWithoutKey };

// The size of the type of a nested value (rows and arrays). DuckDB expands such a type during
// planning, which nothing can interrupt.
struct ValueShape {
  size_t parts = 1;  // in total
  int levels = 0;    // of nesting
};

inline ValueShape Larger(const ValueShape& a, const ValueShape& b) {
  return {std::max(a.parts, b.parts), std::max(a.levels, b.levels)};
}

struct ScopeColumn {
  std::string name;  // as the client sees it
  std::string sql;   // as DuckDB does: "t"."c" in a scope, "c" among the outputs of a query
  std::optional<DataType> type;  // when known
  bool text_value = false;       // a text literal or parameter: takes the type of what it meets
  bool interval = false;         // see Fragment::interval
  bool primary_key = false;
  bool not_null = false;
  bool masked = false;  // comes from a column with credentials, whatever was done to it
  OrderRole order = OrderRole::kNone;
  int scan = -1;  // a plain column of that scan
  // _seq or _deleted of a stored table, which differ between rows that are otherwise the same.
  bool system = false;
  // An output: whether it names columns of its own query, and of a query around it.
  bool uses_own = false, uses_outer = false;
  ValueShape shape;

  // Its values may be NULL or repeat from now on.
  void ClearConstraints() { primary_key = not_null = false; }
};

// The order of a derived table or a WITH query. DuckDB loses it in joins and between threads, so a
// query that reads nothing else names these columns again (docs/decisions/059).
struct SortedColumn {
  std::string sql;  // as ScopeColumn::sql; it may be a column that the client does not see
  bool descending = false, nulls_first = false;
};
using RowOrder = std::vector<SortedColumn>;

// One item of FROM.
struct Relation {
  std::string ns, table;  // of a stored or virtual table
  std::string alias;      // what qualifies its columns: the alias, else the table's name
  bool aliased = false;
  bool renamed = false;   // its columns go by other names than the schema's
  bool nullable = false;  // on the optional side of an outer join
  int scan = -1;
  std::vector<ScopeColumn> columns;
  RowOrder order;
};

// How many tables a query reads. DuckDB may inline a WITH query wherever it is named, and orders
// all joins of one level at once.
struct TableCount {
  size_t all = 0;     // subqueries included
  size_t joined = 0;  // joined on one level

  void Add(const TableCount& more) {
    all += more.all;
    joined += more.joined;
  }
};

struct LevelState;

struct CommonTableInfo {
  std::string sql;                                // its quoted name
  std::vector<ScopeColumn> columns;               // sql: the quoted name alone
  TableCount tables;                              // each time it is named
  std::vector<LevelState*> correlated_with = {};  // the queries around it whose columns it uses
  std::string written_out = {};                   // as a derived table; only if it is correlated
  RowOrder order = {};
};

// What is true for one SELECT and everything of its level.
struct LevelState {
  bool in_where = false;               // WHERE or ON is being written
  std::vector<int> kept_scans;         // in ON: an outer join keeps their rows, whatever it says
  bool in_select_list = false;         // set-returning functions are allowed
  bool aggregates = false;             // one was seen outside a window
  bool own_aggregates = false;         // one of these does not belong to an outer query
  bool has_windows = false;            // a call with OVER was seen
  bool has_window_keys = false;        // one of these has PARTITION BY or ORDER BY
  bool lends_aggregates = false;       // a subquery has an aggregate that may belong to this query
  bool has_series = false;             // a set-returning function was seen in the select list
  bool groups = false;                 // it has GROUP BY
  bool used_from_inside = false;       // a subquery has named one of its columns or tables
  bool declared_columns = false;       // * leaves out what the server adds to each row
  bool reads_sorted_subquery = false;  // and nothing else
  RowOrder input_order;                // of its only table
  size_t column_uses = 0;              // of its columns, also by its subqueries
  std::span<const sql::Window> windows;          // the named ones
  std::map<size_t, const sql::Expr*> numbering;  // outputs that move a sequence, by their index
  // ORDER BY, HAVING and DISTINCT ON may name these; their `sql` is the expression.
  const std::vector<ScopeColumn>* outputs = nullptr;

  // Whether what is being written decides which rows of this scan stay.
  [[nodiscard]] bool Filters(int scan) const {
    return in_where && !std::ranges::contains(kept_scans, scan);
  }
};

struct Scope {
  const Scope* parent = nullptr;
  LevelState* level = nullptr;
  std::vector<Relation*> relations;
  std::vector<ScopeColumn> star;  // what * gives, in order; USING columns once
  // Shared: a scope is copied for each join.
  std::map<std::string, std::shared_ptr<const CommonTableInfo>, std::less<>> common_tables;

  [[nodiscard]] const CommonTableInfo* FindCommonTable(std::string_view name) const;
};

// How often columns of a query, and of those around it, have been used so far.
struct ColumnUses {
  size_t own = 0, outer = 0;
};
ColumnUses CountColumnUses(const Scope& scope);

// Tells whose columns a subquery uses. Make it before the subquery is written, and ask afterwards.
class CorrelationWatch {
 public:
  explicit CorrelationWatch(const Scope* around);
  // Empty: the subquery is not correlated.
  [[nodiscard]] std::vector<LevelState*> UsedLevels() const;

 private:
  std::map<LevelState*, size_t> uses_before_;
};

struct ResolvedColumn {
  ScopeColumn column;
  bool local = false;           // of this scope, not of an outer query
  LevelState* level = nullptr;  // of the scope that has it
};
// path: 1..4 names. Errors: kColumnNotFound `No field named x. Valid fields are t.a, t.b.`;
// kInvalidSql when ambiguous.
Result<ResolvedColumn> ResolveColumn(const Scope& scope, const std::vector<std::string>& path);
// A plain column of a table. The relation is null for anything else.
struct TableColumn {
  const Relation* relation = nullptr;
  size_t ordinal = 0;
};
TableColumn FindTableColumn(const std::vector<Relation*>& relations, const ScopeColumn& column);
// Searches this scope and those around it.
TableColumn FindTableColumn(const Scope& scope, const sql::Expr& e);
// The relation that `t.*`, `ns.t.*` mean; kInvalidSql when there is none.
Result<const Relation*> ResolveRelation(const Scope& scope, const std::vector<std::string>& path);

// What DuckDB calls a column that the client named: # is for relations.
std::string ColumnName(std::string name);

// Whether `e` is a bare name that outputs with different expressions share.
bool NamesDifferentOutputs(const sql::Expr& e, const std::vector<ScopeColumn>& columns);
// The one output of that name, as a position from 1; 0 when there is none, or there are several
// that differ.
size_t OutputPosition(const sql::Expr& e, const std::vector<ScopeColumn>& columns);
// The same in GROUP BY, where a column of the input goes before an output of that name.
size_t GroupedOutputPosition(const sql::Expr& e, const Scope& scope,
                             const std::vector<ScopeColumn>& columns);
// The output that a key of ORDER BY or DISTINCT ON means by its position or its name, from 1; 0: the
// key is an expression of its own. `scope` is null for a set operation.
Result<size_t> OrderedOutputPosition(const sql::Expr& key, std::string_view clause,
                                     const Scope* scope, const std::vector<ScopeColumn>& columns);

// Hands out unique names: a name that is already taken gets a number appended.
class DistinctNames {
 public:
  std::string Take(const std::string& wanted);

 private:
  // How often each name was requested. Like DuckDB, it ignores ASCII case.
  std::map<std::string, int> taken_;
};
// Gives the outputs of a query distinct names for DuckDB.
void NameOutputs(std::vector<ScopeColumn>* columns);
// Gives the first columns of a relation the names of its column aliases.
Status RenameColumns(const std::vector<std::string>& names, std::string_view relation,
                     std::vector<ScopeColumn>* columns);

}  // namespace kalamdb::analytics
