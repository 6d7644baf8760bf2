#include "duckdb_sql/marks.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/whole_number.h"
#include "duckdb_sql/planning_size.h"
#include "types/convert.h"

namespace kalamdb::analytics {

std::string LimitParameter(size_t index, int64_t for_null) {
  return fmt::format("{0}{1}:{2}{0}", '\0', index, for_null);
}

std::string ScanMark(size_t index) { return fmt::format("{0}{1}{0}", '\0', index); }

Result<std::string> FillMarks(std::string_view sql, std::span<const Value> params,
                              OrderedLimit ordered, std::span<const std::string> scans) {
  std::string filled;
  Arena arena;
  for (size_t begin = sql.find('\0'); begin != std::string_view::npos; begin = sql.find('\0')) {
    const size_t end = sql.find('\0', begin + 1);
    if (end == std::string_view::npos) return InternalError("a mark of the plan has no end");
    filled += sql.substr(0, begin);
    const std::string_view mark = sql.substr(begin + 1, end - begin - 1);
    sql.remove_prefix(end + 1);
    if (mark.empty()) {
      if (ordered == OrderedLimit::kSortsAll) filled += " + (SELECT 0)";
      continue;
    }
    const size_t colon = mark.find(':');
    const bool is_scan = colon == std::string_view::npos;
    const std::optional<size_t> index = ParseWhole<size_t>(mark.substr(0, colon));
    if (!index || *index >= (is_scan ? scans.size() : params.size()))
      return InternalError("a mark of the plan names nothing");
    if (is_scan) {
      filled += scans[*index];
      continue;
    }
    KDB_ASSIGN_OR_RETURN(const Datum count, CastDatum(params[*index].datum(),
                                                      DataType::Of(TypeKind::kBigInt), &arena));
    if (!count.null && count.i < 0) return ExecutionError("LIMIT and OFFSET must not be negative");
    filled += count.null ? std::string(mark.substr(colon + 1))
                         : fmt::to_string(std::min(count.i, kMostRows));
  }
  return filled.append(sql);
}

}  // namespace kalamdb::analytics
