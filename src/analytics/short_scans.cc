#include "analytics/short_scans.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "analytics/nested_walks.h"
#include "analytics/pages.h"
#include "analytics/semi_joins.h"

namespace kalamdb::analytics {
namespace {

// Returns ShortScans::least_rows.
Result<uint64_t> ApplyPages(const std::vector<Page>& pages, const query::Sources& sources,
                            const query::RunContext& context, std::vector<ScanSource>* scans) {
  uint64_t least_rows = 0;
  for (const Page& page : pages) {
    if (page.for_each) continue;
    query::ScanSpec& scan = (*scans)[page.column.scan].spec;
    FoundKeys keys;
    KDB_ASSIGN_OR_RETURN(const std::optional<FirstRows> first,
                         FindFirstRows(page, scan, sources, context, &keys));
    if (!first) continue;
    scan.path = keys.TakePath();
    if (page.may_shrink && !first->all) least_rows = first->limit;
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
    const auto is_target = [&](const Page& page) {
      return !page.for_each && page.column.scan == join.to.scan;
    };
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
  KDB_RETURN_IF_ERROR(ApplyNestedWalks(statement, pages, sources, context, &out.scans));
  return out;
}

}  // namespace kalamdb::analytics
