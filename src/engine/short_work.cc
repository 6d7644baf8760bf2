#include "engine/short_work.h"

#include <algorithm>
#include <utility>

namespace kalamdb::engine {

namespace {

bool ExceedsInlineRows(const std::vector<shard::RowCommand>& rows) {
  size_t count = 0, bytes = 0;
  for (const shard::RowCommand& part : rows) {
    count += part.writes.size();
    for (const shard::RowWrite& w : part.writes) bytes += w.row.size();
  }
  return count > kInlineRows || bytes > kInlineRowBytes;
}

// A row of an older version shows defaults that it does not hold. Its table's definition has them.
bool MayShowLongDefaults(const std::vector<shard::RowCommand>& rows) {
  return std::ranges::any_of(rows, [](const shard::RowCommand& part) {
    return part.table->versions.size() > 1 &&
           part.writes.size() * part.table->memory_bytes() > kInlineRowBytes;
  });
}

}  // namespace

bool HasShortAnswer(const query::PreparedDml& prepared, bool in_transaction) {
  if (!prepared.returning()) return true;
  // A staged deletion does not carry its row, so its length is not known here.
  if (in_transaction && prepared.kind == query::DmlKind::kDelete) return false;
  return !prepared.returning_computes() && !ExceedsInlineRows(prepared.rows) &&
         !MayShowLongDefaults(prepared.rows);
}

shard::CommandOutcome StageIfShort(const StatementSteps& steps, const query::DmlPlan& plan,
                                   std::vector<shard::RowCommand> rows) {
  if (ExceedsInlineRows(rows) ||
      !std::ranges::all_of(plan.table()->indexes, &catalog::IndexInfo::plain))
    return {NeedsWorker()};
  return steps.Stage(std::move(rows));
}

}  // namespace kalamdb::engine
