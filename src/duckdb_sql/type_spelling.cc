#include "duckdb_sql/type_spelling.h"

#include <fmt/format.h>

#include <algorithm>

#include "types/convert.h"

namespace kalamdb::analytics {

std::string DuckDbTypeName(const DataType& type) {
  switch (type.kind) {
    case TypeKind::kBoolean:
      return "BOOLEAN";
    case TypeKind::kSmallInt:
      return "SMALLINT";
    case TypeKind::kInt:
      return "INTEGER";
    case TypeKind::kBigInt:
      return "BIGINT";
    case TypeKind::kDouble:
      return "DOUBLE";
    case TypeKind::kFloat:
      return "FLOAT";
    case TypeKind::kTimestamp:
    case TypeKind::kDateTime:
      return "TIMESTAMP";
    case TypeKind::kDate:
      return "DATE";
    case TypeKind::kTime:
      return "TIME";
    case TypeKind::kBytes:
      return "BLOB";
    case TypeKind::kUuid:
      return "UUID";
    case TypeKind::kDecimal:
      return fmt::format("DECIMAL({},{})", type.precision, type.scale);
    case TypeKind::kEmbedding:
      return "FLOAT[]";
    default:
      return "VARCHAR";
  }
}

std::string DuckDbConstant(const Datum& value, const DataType& type) {
  // DuckDB reads no text for the extreme instants. It stores its infinities as these two numbers.
  constexpr int64_t kLastText = 9'000'000'000'000'000'000;
  if (IsDateTimeKind(type.kind) && (value.i > kLastText || value.i < -kLastText)) {
    const std::string instant = value.i == INT64_MAX ? "'infinity'"
                                : value.i == -INT64_MAX
                                    ? "'-infinity'"
                                    : fmt::format("make_timestamp(CAST('{}' AS BIGINT))", value.i);
    return fmt::format("CAST({} AS {})", instant, DuckDbTypeName(type));
  }
  std::string text;
  AppendText(&text, value);
  constexpr std::string_view kEra = " BC";
  if (!IsTextual(type.kind) && text.ends_with(kEra)) {
    // DuckDB wants it behind the day: 0044-03-15 (BC) 10:00:00. Elsewhere it ignores it.
    text.resize(text.size() - kEra.size());
    text.insert(std::min(text.find(' '), text.size()), " (BC)");
  }
  return fmt::format("CAST({} AS {})", QuoteText(text), DuckDbTypeName(type));
}

}  // namespace kalamdb::analytics
