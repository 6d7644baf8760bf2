// A piece of SQL for DuckDB that computes one value, and what is known of that value.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "duckdb_sql/scope.h"
#include "duckdb_sql/statement.h"
#include "duckdb_sql/type_spelling.h"

namespace kalamdb::analytics {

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
  // A value of `column`, which is written as `sql` in this place.
  static Fragment ValueOf(const ScopeColumn& column, std::string sql) {
    Fragment f = Of(std::move(sql), column.type);
    f.interval = column.interval;
    f.shape = column.shape;
    return f;
  }
  static Fragment Interval(std::string sql) {
    Fragment f = Of(std::move(sql));
    f.interval = true;
    return f;
  }
};

// The operands of an operator or a call.
using Args = std::vector<Fragment>;

// A key of the ORDER BY of an aggregate or a window.
struct OrderKey {
  Fragment value;
  std::string sql;  // of `value`, computed only for the rows that FILTER lets in
  bool descending = false, nulls_first = false;

  // Only the direction is set.
  static OrderKey Of(const sql::OrderItem& item);
  static std::vector<OrderKey> Of(const RowOrder& order);
  [[nodiscard]] std::string Direction() const;  // "ASC NULLS LAST"
};
// "ORDER BY ..."
std::string OrderBy(const std::vector<OrderKey>& keys);

// --- making fragments

// The number that `spelling` writes ("-1.50"), as a DECIMAL with just its digits.
Fragment SpelledFragment(const std::string& spelling);
// `sql` as a value of `type`. A number is cast, so that both engines agree on its digits.
Fragment WithType(std::string sql, const DataType& type);
// A text becomes the interval that it spells; other values stay. DuckDB must not read such a text
// itself: it drops some fields and refuses others.
Fragment AsInterval(Fragment value);
// `value` as an argument of one of our functions, which learn its type from DuckDB.
std::string AsArgument(const Fragment& value);

// --- their types

// Whether there is an interval, and every other argument is an interval, a text value or NULL.
bool AllIntervals(const std::vector<Fragment>& args);
// The type of an array that is made of these arrays and elements.
DataType ListType(const std::vector<Fragment>& args);
// Nothing: it is no array, or the type of its elements is not known.
std::optional<DataType> ElementType(const Fragment& array);
// Whether it is JSON, or an array of JSON.
bool HoldsJson(const Fragment& value);
// Whether it is a TIMESTAMPTZ.
bool IsZoned(const Fragment& value);
// Refuses a text where an array belongs: DuckDB would take its characters for the elements. A
// column that was declared as an array is such a text.
Status CheckIsNoText(const Fragment& array);
// Refuses a value whose type is not known here, where DuckDB's rules could give a wrong answer.
// This applies to rows, and to the elements of arrays of arrays, rows or intervals.
Status NeedsKnownType(std::string_view what);

// --- the expressions that they are written for

// Whether it is the same for all rows, as far as its form shows it.
bool IsConstant(const sql::Expr& e);
// Whether it names a column or holds a subquery, and so may differ from row to row.
bool NamesColumns(const sql::Expr& e);
bool IsZeroLiteral(const sql::Expr& e);

}  // namespace kalamdb::analytics
