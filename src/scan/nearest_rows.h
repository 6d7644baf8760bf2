// The rows whose vectors are nearest to a given one, by a vector index.
//
// The index names candidates with a lower bound of their distance. They are read in that order
// until the next bound lies behind the last row that is wanted. So every distance of an answer is
// exact, and WHERE and policies see the rows as in any scan. When candidates run out, the index is
// asked for more.
#pragma once

#include <memory>

#include "scan/ranking.h"

namespace kalamdb::query {

// Whether `order` is the index's distance between its column and one vector, nearest first.
bool IsDistanceOf(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                  const expr::Expr& order, const SortKey& key);

// As StartRanking; `wanted` rows, at least 1.
Result<std::unique_ptr<RankedKeys>> StartNearestRows(const Sources& sources, const ScanSpec& scan,
                                                     const RunContext& context, size_t wanted);

}  // namespace kalamdb::query
