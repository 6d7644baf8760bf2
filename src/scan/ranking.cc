#include "scan/ranking.h"

#include "scan/index_range.h"
#include "scan/matching_rows.h"
#include "scan/nearest_rows.h"

namespace kalamdb::query {
namespace {

// For more rows than this the whole table is sorted.
constexpr uint64_t kMostRanked = 2000;
// A path to fewer rows than this is followed, and its rows are sorted.
constexpr size_t kFewToRank = 2000;

}  // namespace

bool CanRank(const catalog::TableInfo& table) {
  return std::ranges::any_of(table.indexes, [](const catalog::IndexInfo& index) {
    return index.method != IndexMethod::kOrdered;
  });
}

std::shared_ptr<const Ranking> ChooseRanking(const ScanSpec& scan, const expr::ExprPtr& order,
                                             const SortKey& key, const expr::ExprPtr& limit,
                                             const expr::ExprPtr& offset, bool ties_by_key) {
  const AccessPath::Kind path = scan.path.kind;
  if (limit == nullptr || scan.include_deleted || scan.path.NamesKeys()) {
    return nullptr;
  }
  for (const expr::ExprPtr& count : {limit, offset}) {
    if (count != nullptr && count->changes_per_row()) return nullptr;
  }
  if (path == AccessPath::Kind::kWords) {
    if (order->node() == expr::Node::kColumn &&
        order->index() == scan.table->schema->primary_key()) {
      return std::make_shared<Ranking>(
          Ranking{scan.path.index, order, limit, offset, true, key.descending});
    }
    if (!IsRankOf(scan, *order, key)) return nullptr;
    return std::make_shared<Ranking>(Ranking{scan.path.index, order, limit, offset, ties_by_key});
  }
  for (size_t i = 0; i < scan.table->indexes.size(); ++i) {
    const catalog::IndexInfo& index = scan.table->indexes[i];
    if (index.building || index.method != IndexMethod::kVector) continue;
    if (IsDistanceOf(*scan.table, index, *order, key)) {
      return std::make_shared<Ranking>(Ranking{i, order, limit, offset});
    }
  }
  return nullptr;
}

Result<std::unique_ptr<RankedKeys>> StartRanking(const Sources& sources, const ScanSpec& scan,
                                                 const storage::RowRange& range,
                                                 const RunContext& context) {
  const Ranking& ranking = *scan.ranking;
  // Index files are read from the disk as they are touched.
  if (context.must_be_short()) return Status(ErrorCode::kNeedsWorker, "a search of an index");
  if (!IsComplete(scan.table->indexes[ranking.index], context.view)) {
    return std::unique_ptr<RankedKeys>();
  }
  if (scan.path.kind != AccessPath::Kind::kOwner) {
    KDB_ASSIGN_OR_RETURN(const bool few, HasFewerKeys(sources, range, context.view, kFewToRank));
    if (few) return std::unique_ptr<RankedKeys>();
  }
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources, context, &arena);
  const Datum limit = ranking.limit->Eval(frame);
  const Datum offset = ranking.offset != nullptr ? ranking.offset->Eval(frame) : Datum::BigInt(0);
  if (!frame.error.ok()) return frame.error;
  const auto is_small = [](const Datum& d) {
    return !d.null && static_cast<uint64_t>(d.i) <= kMostRanked;
  };
  if (!is_small(limit) || !is_small(offset) || limit.i == 0) return std::unique_ptr<RankedKeys>();
  return StartNearestRows(sources, scan, context, static_cast<size_t>(limit.i + offset.i));
}

}  // namespace kalamdb::query
