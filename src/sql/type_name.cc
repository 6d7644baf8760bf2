#include "sql/type_name.h"
#include "base/whole_number.h"
#include "types/type_marks.h"

#include <fmt/format.h>

namespace kalamdb::sql {

Result<DataType> ResolveTypeSpelling(std::string_view name, std::span<const std::string> args,
                                     Dialect dialect) {
  if (name == "timestamptz" || name == "timestamp with time zone") {
    return dialect == Dialect::kPostgres ? DataType::Of(TypeKind::kDateTime)
                                         : MarkedType(TypeMark::kZoned);
  }
  if (dialect == Dialect::kPostgres) {
    if (name == "float") return DataType::Of(TypeKind::kDouble);
    if (name == "oid" || name == "xid") return DataType::Of(TypeKind::kBigInt);
    if (name == "name" || name == "bpchar") return DataType::Of(TypeKind::kText);
  }
  const bool embedding = name == "embedding";
  if (embedding && args.size() != 1) {
    return InvalidSql(
        "EMBEDDING type requires exactly one dimension parameter, e.g., EMBEDDING(384)");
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
      if (embedding) {
        return InvalidSql(
            fmt::format("EMBEDDING dimension must be a positive integer, got '{}'", arg));
      }
      return InvalidSql(fmt::format("Unsupported data type: {}({})", name, arg),
                        Reason::kUnsupportedSyntax);
    }
    numbers.value[numbers.count++] = *value;
  }
  if (embedding && numbers.value[0] < 0) {
    return InvalidSql(
        fmt::format("EMBEDDING dimension must be a positive integer, got '{}'", args[0]));
  }
  Result<DataType> type = ResolveSqlType(name, numbers);
  if (!type.ok()) return InvalidSql(type.status().message(), type.status().reason());
  return type;
}

}  // namespace kalamdb::sql
