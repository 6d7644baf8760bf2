#include "scan/key_range.h"

#include <algorithm>
#include <string>
#include <utility>

#include "scan/bounds.h"
#include "scan/visibility.h"
#include "storage/keys.h"

namespace kalamdb::query {

Result<std::optional<storage::RowRange>> KeyRange(const ScanSpec& scan, const AccessPath& path,
                                                  const RunContext& context,
                                                  expr::EvalFrame& frame) {
  const catalog::TableInfo& table = *scan.table;
  const bool seq_bounds = path.kind == AccessPath::Kind::kSeqRange;
  const bool stream = table.kind == TableKind::kStream;
  storage::RowRange range;
  AppendVisiblePrefix(table, context, &range.prefix);
  range.lower = range.prefix;
  range.upper = storage::PrefixEnd(range.prefix);
  range.by_seq = !stream && (seq_bounds || scan.by_seq);
  range.reverse = scan.reverse;
  range.with_tombstones = scan.include_deleted;

  // False: the bound is NULL, or has failed.
  const auto narrow = [&](const expr::ExprPtr& bound, bool behind, std::string* end) {
    if (bound == nullptr) return true;
    const Datum value = bound->Eval(frame);
    if (value.null || !frame.error.ok()) return false;
    if (std::optional<std::string> key = KeyOfBound(range.prefix, value, seq_bounds)) {
      *end = std::move(*key);
      // No key is a prefix of another, so this passes the bound's own row and nothing else.
      if (behind) end->push_back('\0');
    }
    return true;
  };
  const bool has_rows = narrow(path.lower, !path.lower_inclusive, &range.lower) &&
                        narrow(path.upper, path.upper_inclusive, &range.upper);
  if (!frame.error.ok()) return frame.error;
  // Expired rows lie below the first that is visible.
  if (const int64_t oldest = Visibility(table, context, false).oldest_seq(); oldest > 0) {
    std::string key = range.prefix;
    storage::AppendSeqKey(&key, oldest);
    range.lower = std::max(range.lower, key);
  }
  if (!has_rows || (!range.upper.empty() && range.lower >= range.upper))
    return std::optional<storage::RowRange>();
  return std::optional(std::move(range));
}

}  // namespace kalamdb::query
