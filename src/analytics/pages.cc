#include "analytics/pages.h"

#include <optional>

#include "analytics/cold_scan.h"
#include "base/whole_number.h"
#include "duckdb_sql/marks.h"
#include "scan/ordered_walk.h"
#include "scan/row_rules.h"

namespace kalamdb::analytics {
namespace {

using Path = query::AccessPath::Kind;

// LIMIT and OFFSET together. DuckDB's first chunk holds a result of this size.
constexpr uint64_t kMostRowsOfPage = 1000;
constexpr size_t kMostFoundKeys = 4000, kMostFoundKeyBytes = 256 << 10;

// None: it is no number, or too large.
std::optional<uint64_t> RowCountOf(std::string_view sql, const query::RunContext& context) {
  const Result<std::string> digits = FillMarks(sql, context.params);
  const std::optional<uint64_t> count = digits.ok() ? ParseWhole<uint64_t>(*digits) : std::nullopt;
  return count <= kMostRowsOfPage ? count : std::nullopt;
}

// Whether the walk reads no row that the scan would skip.
bool ReadsNoMore(const query::ScanSpec& walk, const query::ScanSpec& scan) {
  const query::AccessPath& path = scan.path;
  if (walk.by_seq || walk.path.kind != path.kind) return false;
  if (path.kind != Path::kIndex || walk.path.index == path.index) return true;
  return path.lower == nullptr && path.upper == nullptr && !path.has_list &&
         query::FixesSameColumns(*scan.table, path, walk.path);
}

}  // namespace

bool FoundKeys::Add(std::string_view stored_key, const query::StoredRow& row,
                    const Schema& schema) {
  bytes_ += stored_key.size();
  if (keys_.size() == kMostFoundKeys || bytes_ > kMostFoundKeyBytes) return false;
  const size_t key = *schema.primary_key();
  keys_.push_back(expr::MakeConstant(Value(row.Column(key)), schema.column(key).type));
  return true;
}

Result<std::optional<FirstRows>> FindFirstRows(const Page& page, const query::ScanSpec& scan,
                                               const query::Sources& sources,
                                               const query::RunContext& context, FoundKeys* keys) {
  const std::optional<FirstRows> none;
  const std::optional<uint64_t> limit = RowCountOf(page.limit, context);
  const std::optional<uint64_t> offset = RowCountOf(page.offset, context);
  if (!limit || !offset || *limit == 0 || *limit + *offset > kMostRowsOfPage) return none;
  const size_t wanted = (*limit + *offset) * (page.may_shrink ? 2 : 1);
  const size_t ordinal = page.column.ordinal;
  std::optional<query::ScanSpec> walk = query::OrderedWalk(scan, ordinal, page.key);
  if (!walk) return none;
  const bool reads_no_more = ReadsNoMore(*walk, scan);
  // Whether a walk gives up can show in an error of a later row. So under policies it must not
  // depend on the number of hidden rows.
  const bool hides_rows = query::PoliciesApply(*scan.table, context);
  if (hides_rows && !reads_no_more) return none;
  KDB_ASSIGN_OR_RETURN(const bool files_are_faster, MayReadSegments(scan, sources, context));
  const bool may_give_up = !reads_no_more || files_are_faster;
  walk->hot_only = may_give_up;

  FirstRows first{*limit, true};
  size_t found = 0;
  bool fit = true;
  Value last;
  const auto add = [&](std::string_view stored_key, const query::StoredRow& row) -> Result<bool> {
    const Datum value = row.Column(ordinal);
    first.all = found < wanted || query::AreTies(value, last.datum());
    if (!first.all) return false;
    if (++found == wanted) last = Value(value);
    return fit = keys->Add(stored_key, row, *scan.table->schema);
  };
  KDB_ASSIGN_OR_RETURN(const bool done,
                       query::TryWalk(sources, *walk, context,
                                      may_give_up ? std::optional(wanted) : std::nullopt, add));
  return done && fit ? std::optional(first) : none;
}

}  // namespace kalamdb::analytics
