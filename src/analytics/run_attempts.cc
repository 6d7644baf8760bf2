#include "analytics/run_attempts.h"

#include <utility>

namespace kalamdb::analytics {
namespace {

// DuckDB's allocator refuses whoever asks next, which need not be the query that took the memory.
// So a query that lacks memory beside others waits for them, and runs again.
constexpr int kMostWaits = 2;
// Only a run that fails so soon may have lacked the room that DuckDB sets aside for a LIMIT.
constexpr std::chrono::seconds kLongestRunBeforeSort(1);

// In other joins, a wrong guess at the sizes costs more than a good one gains
// (docs/decisions/085-sizes-for-joins-by-a-range.md).
bool JoinsByRangeAlone(const AnalyticalStatement& statement) {
  return statement.joins_by_range && !statement.joins_by_equality && statement.scans.size() == 2 &&
         !statement.has_limit;
}

}  // namespace

RunAttempts::RunAttempts(const AnalyticalStatement& statement)
    : statement_(statement),
      attempt_{.pages = statement.pages, .tells_rows = JoinsByRangeAlone(statement)} {}

bool RunAttempts::TryNext(const RunProgress& progress, std::chrono::nanoseconds took,
                          const std::function<bool()>& await_others, Status* outcome) {
  if (progress.began) return false;
  if (outcome->ok()) {
    if (progress.too_short)
      std::erase_if(attempt_.pages, [](const Page& page) { return page.may_shrink; });
    return progress.too_short;
  }
  if (outcome->code() == ErrorCode::kExecution && progress.filtered_files &&
      statement_.has_levels) {
    attempt_.scans_filter = true;
    of_value_ = *outcome;
    return true;
  }
  if (outcome->code() == ErrorCode::kTimeout && !of_value_.ok()) *outcome = of_value_;
  if (outcome->reason() != Reason::kQueryMemory) return false;
  if (waits_ < kMostWaits && await_others()) {
    ++waits_;
    return true;
  }
  if (std::exchange(attempt_.tells_rows, false)) return true;
  return took <= kLongestRunBeforeSort && statement_.sql.contains(kEndOfOrderedLimit) &&
         std::exchange(attempt_.ordered, OrderedLimit::kSortsAll) != OrderedLimit::kSortsAll;
}

}  // namespace kalamdb::analytics
