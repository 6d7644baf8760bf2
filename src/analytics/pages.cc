#include "analytics/pages.h"

#include <optional>
#include <utility>

#include "analytics/cold_scan.h"
#include "analytics/limit_parameters.h"
#include "analytics/semi_joins.h"
#include "base/whole_number.h"
#include "scan/ordered_walk.h"
#include "scan/row_rules.h"

namespace kalamdb::analytics {
namespace {

using Path = query::AccessPath::Kind;

// LIMIT and OFFSET together. DuckDB's first chunk holds a result of this size.
constexpr uint64_t kMostRowsOfPage = 1000;
// With the rows that have the same value as the last one.
constexpr size_t kMostKeysOfPage = 4000, kMostKeyBytesOfPage = 256 << 10;

// None: it is no number, or too large.
std::optional<uint64_t> RowCountOf(std::string_view sql, const query::RunContext& context) {
  const Result<std::string> digits =
      FillLimitParameters(sql, context.params, OrderedLimit::kKeepsFirstRows);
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

struct FirstRows {
  std::vector<expr::ExprPtr> keys;
  bool all = true;  // the scan has no other rows
};

// None: the scan stays as it is.
Result<std::optional<FirstRows>> FindFirstRows(const Page& page, const query::ScanSpec& scan,
                                               size_t wanted, const query::Sources& sources,
                                               const query::RunContext& context) {
  const std::optional<FirstRows> none;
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

  const Schema& schema = *scan.table->schema;
  const size_t key = *schema.primary_key();
  FirstRows first;
  size_t bytes = 0;
  bool too_many = false;
  Value last;
  const auto add = [&](std::string_view stored_key, const query::StoredRow& row) -> Result<bool> {
    const Datum value = row.Column(ordinal);
    first.all = first.keys.size() < wanted || query::AreTies(value, last.datum());
    bytes += stored_key.size();
    too_many = first.keys.size() == kMostKeysOfPage || bytes > kMostKeyBytesOfPage;
    if (!first.all || too_many) return false;
    first.keys.push_back(expr::MakeConstant(Value(row.Column(key)), schema.column(key).type));
    if (first.keys.size() == wanted) last = Value(value);
    return true;
  };
  KDB_ASSIGN_OR_RETURN(const bool done,
                       query::TryWalk(sources, *walk, context,
                                      may_give_up ? std::optional(wanted) : std::nullopt, add));
  return done && !too_many ? std::optional(std::move(first)) : none;
}

// Returns ShortScans::least_rows.
Result<uint64_t> ApplyPages(const std::vector<Page>& pages, const query::Sources& sources,
                            const query::RunContext& context, std::vector<ScanSource>* scans) {
  uint64_t least_rows = 0;
  for (const Page& page : pages) {
    const std::optional<uint64_t> limit = RowCountOf(page.limit, context);
    const std::optional<uint64_t> offset = RowCountOf(page.offset, context);
    if (!limit || !offset || *limit == 0 || *limit + *offset > kMostRowsOfPage) continue;
    query::ScanSpec& scan = (*scans)[page.column.scan].spec;
    const size_t wanted = (*limit + *offset) * (page.may_shrink ? 2 : 1);
    KDB_ASSIGN_OR_RETURN(std::optional<FirstRows> first,
                         FindFirstRows(page, scan, wanted, sources, context));
    if (!first) continue;
    scan.path = {.kind = Path::kKeys, .keys = std::move(first->keys)};
    if (page.may_shrink && !first->all) least_rows = *limit;
  }
  return least_rows;
}

}  // namespace

Result<ShortScans> ShortenScans(const AnalyticalStatement& statement,
                                const std::vector<Page>& pages, const query::Sources& sources,
                                const query::RunContext& context) {
  // A join with a few rows may spare a page its long walk.
  std::vector<SemiJoin> before, after;
  for (const SemiJoin& join : statement.semi_joins) {
    const auto is_target = [&](const Page& page) { return page.column.scan == join.to.scan; };
    (std::ranges::any_of(pages, is_target) ? before : after).push_back(join);
  }
  ShortScans out;
  KDB_ASSIGN_OR_RETURN(out.scans, ApplySemiJoins(statement.scans, before, sources, context));
  KDB_ASSIGN_OR_RETURN(out.least_rows, ApplyPages(pages, sources, context, &out.scans));
  // A chain of joins may reach a scan that no walk has shortened.
  for (const SemiJoin& join : before) {
    const size_t to = join.to.scan;
    if (out.scans[to].spec.predicate == statement.scans[to].spec.predicate) after.push_back(join);
  }
  KDB_ASSIGN_OR_RETURN(out.scans, ApplySemiJoins(std::move(out.scans), after, sources, context));
  return out;
}

}  // namespace kalamdb::analytics
