// The rows whose documents match a query, by a full-text index: in the order of their keys or
// numbers, or the best first. WHERE and policies see these rows as in any scan.
#pragma once

#include <memory>

#include "scan/ranking.h"

namespace kalamdb::query {

// If `condition` is the index's expression @@ one query: that query. Otherwise null.
expr::ExprPtr QueryToMatch(const catalog::IndexInfo& index, const expr::Expr& condition);
// Whether `order` is a rank of the documents and the query of a kWords path, highest first.
bool IsRankOf(const ScanSpec& scan, const expr::Expr& order, const SortKey& key);

// As StartRanking, for a kWords path. The keys are ranked if the scan is. Never gives kGaveUp.
Result<std::unique_ptr<RankedKeys>> StartMatchingRows(const Sources& sources, const ScanSpec& scan,
                                                      const RunContext& context);

}  // namespace kalamdb::query
