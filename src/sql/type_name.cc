#include "sql/type_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <cfloat>

#include "base/whole_number.h"
#include "types/type_marks.h"

namespace kalamdb::sql {

bool IsSinglePrecision(std::string_view bits) {
  const std::optional<int64_t> number = ParseWhole<int64_t>(bits);
  return number && *number <= FLT_MANT_DIG;
}

Result<DataType> ResolveTypeSpelling(std::string_view name, std::span<const std::string> args,
                                     Dialect dialect) {
  if (name == "timestamptz" || name == "timestamp with time zone") {
    return dialect == Dialect::kPostgres ? DataType::Of(TypeKind::kDateTime)
                                         : MarkedType(TypeMark::kZoned);
  }
  if (dialect == Dialect::kPostgres) {
    if (name == "float") {
      const bool single = args.size() == 1 && IsSinglePrecision(args[0]);
      return DataType::Of(single ? TypeKind::kFloat : TypeKind::kDouble);
    }
    if (name == "oid" || name == "xid") return DataType::Of(TypeKind::kBigInt);
    if (name == "name" || name == "bpchar") return DataType::Of(TypeKind::kText);
    if (name == "citext") {
      return InvalidSql("citext is not supported: use TEXT, and compare and index lower(column)",
                        Reason::kUnsupportedSyntax);
    }
    if (ResemblesText(name)) return UnknownType(name);
  }
  // Labels of ENUM('a', 'b') and SET(...) are not kept: such columns are text.
  if (name == "enum" || name == "set") return DataType::Of(TypeKind::kText);
  TypeArgs numbers;
  if (args.size() > 2) {
    return InvalidSql(
        fmt::format("Unsupported data type: {} with {} parameters", name, args.size()),
        Reason::kUnsupportedSyntax);
  }
  for (const std::string& arg : args) {
    const std::optional<int64_t> value = ParseWhole<int64_t>(arg);
    if (!value) {
      if (name == "embedding") {
        return InvalidSql(
            fmt::format("EMBEDDING dimension must be a positive integer, got '{}'", arg));
      }
      return InvalidSql(fmt::format("Unsupported data type: {}({})", name, arg),
                        Reason::kUnsupportedSyntax);
    }
    numbers.value[numbers.count++] = *value;
  }
  // Django casts to numeric(1000, 15) to round. A value with too many digits is still refused.
  if (dialect == Dialect::kPostgres && (name == "numeric" || name == "decimal") && !args.empty()) {
    numbers.value[0] = std::min<int64_t>(numbers.value[0], kMaxDecimalPrecision);
  }
  Result<DataType> type = ResolveSqlType(name, numbers);
  if (!type.ok()) return InvalidSql(type.status().message(), type.status().reason());
  return type;
}

}  // namespace kalamdb::sql
