#include "duckdb_sql/limit_parameters.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/whole_number.h"
#include "duckdb_sql/planning_size.h"
#include "types/convert.h"

namespace kalamdb::analytics {

std::string LimitParameter(size_t index, int64_t for_null) {
  return fmt::format("{0}{1}:{2}{0}", '\0', index, for_null);
}

Result<std::string> FillLimitParameters(std::string_view sql, std::span<const Value> params,
                                        OrderedLimit ordered) {
  std::string filled;
  Arena arena;
  for (size_t begin = sql.find('\0'); begin != std::string_view::npos; begin = sql.find('\0')) {
    const size_t end = sql.find('\0', begin + 1);
    if (end == begin + 1) {
      filled.append(sql.substr(0, begin))
          .append(ordered == OrderedLimit::kSortsAll ? " + (SELECT 0)" : "");
      sql.remove_prefix(end + 1);
      continue;
    }
    const size_t colon = sql.find(':', begin);
    const std::optional<size_t> index =
        ParseWhole<size_t>(sql.substr(begin + 1, colon - begin - 1));
    if (end == std::string_view::npos || colon > end || !index || *index >= params.size())
      return InternalError("the plan names no parameter for its LIMIT");
    KDB_ASSIGN_OR_RETURN(const Datum count, CastDatum(params[*index].datum(),
                                                      DataType::Of(TypeKind::kBigInt), &arena));
    if (!count.null && count.i < 0) return ExecutionError("LIMIT and OFFSET must not be negative");
    filled += sql.substr(0, begin);
    filled += count.null ? std::string(sql.substr(colon + 1, end - colon - 1))
                         : fmt::to_string(std::min(count.i, kMostRows));
    sql.remove_prefix(end + 1);
  }
  return filled.append(sql);
}

}  // namespace kalamdb::analytics
