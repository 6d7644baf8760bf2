#include "duckdb_sql/fragment.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "binder/expr_binder.h"
#include "binder/written_number.h"
#include "duckdb_sql/own_functions.h"
#include "scan/sort.h"
#include "sql/expr_children.h"
#include "types/type_marks.h"

namespace kalamdb::analytics {

EqualSide EqualSide::Of(const TableColumn& found, const std::vector<Relation*>& droppable) {
  if (found.relation == nullptr) return {};
  return {ScanColumn{static_cast<size_t>(found.relation->scan), found.ordinal},
          std::ranges::contains(droppable, found.relation)};
}

OrderKey OrderKey::Of(const sql::OrderItem& item) {
  const query::SortKey key = query::SortKey::Of(item);
  return {.descending = key.descending, .nulls_first = key.nulls_first};
}

std::vector<OrderKey> OrderKey::Of(const RowOrder& order) {
  std::vector<OrderKey> keys;
  for (const auto& [sql, descending, nulls_first] : order)
    keys.push_back({Fragment::Of(sql), sql, descending, nulls_first});
  return keys;
}

std::string OrderKey::Direction() const {
  return fmt::format("{} NULLS {}", descending ? "DESC" : "ASC", nulls_first ? "FIRST" : "LAST");
}

std::string OrderBy(const std::vector<OrderKey>& keys) {
  std::string sql;
  for (const OrderKey& key : keys) {
    sql += fmt::format("{}{} {}", sql.empty() ? "ORDER BY " : ", ", key.sql, key.Direction());
  }
  return sql;
}

Fragment SpelledFragment(const std::string& spelling) {
  return Fragment::Of("(" + spelling + ")", query::SpelledDecimal(spelling));
}

Fragment WithType(std::string sql, const DataType& type) {
  const bool is_exact_decimal = type.kind == TypeKind::kDecimal && type.precision > 0;
  if (is_exact_decimal || IsInteger(type.kind) || IsFloating(type.kind)) {
    sql = fmt::format("CAST({} AS {})", sql, DuckDbTypeName(type));
  }
  return Fragment::Of(std::move(sql), type);
}

Fragment AsInterval(Fragment value) {
  if (!value.type || !IsTextual(value.type->kind)) return value;
  Fragment interval =
      Fragment::Interval(fmt::format("{}({})", kIntervalFunction, ForAnything(value.sql)));
  interval.masked = value.masked;
  return interval;
}

std::string AsArgument(const Fragment& value) {
  if (!value.Is(TypeKind::kEmbedding)) return value.sql;
  return fmt::format("struct_pack({}{} := {})", kEmbeddingField, value.type->dimension, value.sql);
}

bool AllIntervals(const std::vector<Fragment>& args) {
  bool any = false;
  for (const Fragment& arg : args) {
    if (!arg.interval && !arg.text_value && !arg.Is(TypeKind::kNull)) return false;
    any = any || arg.interval;
  }
  return any;
}

DataType ListType(const std::vector<Fragment>& args) {
  std::optional<DataType> element;
  bool texts = false;
  for (const Fragment& arg : args) {
    texts = texts || arg.text_value;
    if (arg.text_value || arg.Is(TypeKind::kNull)) continue;
    const DataType one =
        arg.Is(TypeKind::kList) ? arg.type->element() : arg.type.value_or(DataType());
    if (one.kind == TypeKind::kNull || (element && *element != one))
      return DataType::Of(TypeKind::kList);
    element = one;
  }
  if (!element && texts) element = DataType::Of(TypeKind::kText);
  return DataType::ListOf(element.value_or(DataType()));
}

std::optional<DataType> ElementType(const Fragment& array) {
  if (!array.Is(TypeKind::kList) || array.type->element().kind == TypeKind::kNull)
    return std::nullopt;
  return array.type->element();
}

bool HoldsJson(const Fragment& value) {
  return value.Is(TypeKind::kJson) || ElementType(value) == DataType::Of(TypeKind::kJson);
}

bool IsZoned(const Fragment& value) {
  return value.type && MarkOf(*value.type) == TypeMark::kZoned;
}

Status CheckIsNoText(const Fragment& array) {
  if (array.type && query::HasJsonSubscripts(*array.type)) {
    return InvalidSql("an array is needed, and this is JSON: use json_array_length or a subscript");
  }
  if (!array.Is(TypeKind::kText)) return {};
  return InvalidSql(
      "an array is needed, and this is a text (as are columns of array types): cast it, as in "
      "tags::text[]");
}

Status NeedsKnownType(std::string_view what) {
  return InvalidSql(fmt::format("{} needs a known type: cast it", what));
}

bool IsConstant(const sql::Expr& e) {
  if (e.kind == sql::ExprKind::kLiteral || e.kind == sql::ExprKind::kParam) return true;
  return (e.kind == sql::ExprKind::kCast || e.kind == sql::ExprKind::kOperator ||
          e.kind == sql::ExprKind::kArray) &&
         std::all_of(e.args.begin(), e.args.end(),
                     [](const sql::ExprPtr& arg) { return arg != nullptr && IsConstant(*arg); });
}

bool NamesColumns(const sql::Expr& e) {
  return sql::AnyNode(e, [](const sql::Expr& n) {
    return n.kind == sql::ExprKind::kColumn || n.kind == sql::ExprKind::kSubquery;
  });
}

bool IsZeroLiteral(const sql::Expr& e) {
  if (e.kind != sql::ExprKind::kLiteral || e.value.null()) return false;
  const Datum& d = e.value.datum();
  return IsInteger(d.kind) ? d.i == 0 : IsFloating(d.kind) && d.d == 0;
}

}  // namespace kalamdb::analytics
