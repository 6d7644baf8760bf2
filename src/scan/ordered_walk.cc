#include "scan/ordered_walk.h"

#include <utility>

#include "catalog/table_rules.h"
#include "scan/index_range.h"
#include "scan/scan_cursor.h"

namespace kalamdb::query {
namespace {

using PathKind = AccessPath::Kind;

bool IsOrderedBy(const catalog::TableInfo& table, const AccessPath& path, size_t ordinal) {
  const Schema& schema = *table.schema;
  if (path.kind == PathKind::kIndex) {
    const std::vector<size_t> order = IndexOrder(table, path);
    return !order.empty() && order[0] == ordinal;
  }
  if (table.kind == TableKind::kStream || path.kind == PathKind::kSeqRange)
    return ordinal == schema.seq_ordinal();
  return ordinal == schema.primary_key();
}

// Of the indexes in that order, the one with the most fixed columns, and at least `equalities`.
std::optional<AccessPath> IndexOrderedBy(const ScanSpec& scan, size_t ordinal, size_t equalities) {
  std::optional<AccessPath> best;
  for (AccessPath& path : ChooseIndexPaths(*scan.table, scan.predicate)) {
    if (path.equalities() < equalities || !IsOrderedBy(*scan.table, path, ordinal)) continue;
    if (!best || std::pair(path.equalities(), path.keys.size()) >
                     std::pair(best->equalities(), best->keys.size())) {
      best = std::move(path);
    }
  }
  return best;
}

}  // namespace

std::optional<ScanSpec> OrderedWalk(const ScanSpec& scan, size_t ordinal, SortKey key) {
  const catalog::TableInfo& table = *scan.table;
  const AccessPath& path = scan.path;
  const bool by_index = path.kind == PathKind::kIndex;
  if (scan.FetchesByKey() || scan.include_deleted || (by_index && NamesOneEntry(table, path)))
    return std::nullopt;
  // In a stored order NULL is the highest value.
  const Column& column = table.schema->column(ordinal);
  const bool needs_not_null = key.nulls_first != key.descending;
  if (needs_not_null && column.nullable) return std::nullopt;
  ScanSpec walk = scan;
  walk.needs_new_snapshot = needs_not_null && !catalog::WasNeverNullable(table, column);
  walk.reverse = key.descending;
  walk.hot_only = true;
  if (IsOrderedBy(table, path, ordinal)) return walk;
  const bool reads_all = path.ReadsAll();
  if (reads_all && ordinal == table.schema->seq_ordinal()) {
    walk.by_seq = true;
    return walk;
  }
  const bool probes = path.kind == PathKind::kOwner && path.has_probes;
  if (!reads_all && !probes && (!by_index || path.equalities() == 0)) return std::nullopt;
  std::optional<AccessPath> ordered = IndexOrderedBy(scan, ordinal, path.equalities());
  // Probes are probably faster than a walk without bounds.
  if (!ordered || (probes && ordered->lower == nullptr && ordered->upper == nullptr))
    return std::nullopt;
  walk.path = std::move(*ordered);
  return walk;
}

Result<bool> TryWalk(const Sources& sources, const ScanSpec& walk, const RunContext& context,
                     std::optional<size_t> wanted, const RowVisitor& visit) {
  constexpr size_t kSpareRows = 256, kRowsForEach = 4;
  const AccessPath& path = walk.path;
  // A transaction's own rows have no _seq yet.
  const bool of_seq =
      walk.by_seq || path.kind == PathKind::kSeqRange || walk.table->kind == TableKind::kStream;
  if ((of_seq || walk.needs_new_snapshot) && context.view.of_transaction()) return false;
  if (path.kind == PathKind::kIndex && !IsComplete(walk.table->indexes[path.index], context.view))
    return false;
  ScanCursor cursor(sources, walk, context);
  if (wanted) cursor.LimitRows(kSpareRows + kRowsForEach * *wanted);
  while (true) {
    Result<bool> more = cursor.Next();
    if (more.ok() && *more) more = visit(cursor.key(), cursor.row());
    // The scan may not need the value that has failed here.
    if (more.code() == ErrorCode::kLimit || more.code() == ErrorCode::kExecution) return false;
    if (!more.ok()) return more.status();
    if (!*more) return true;
  }
}

bool AreTies(const Datum& a, const Datum& b) {
  return a.null || b.null ? a.null == b.null : CompareDatums(a, b) == 0;
}

}  // namespace kalamdb::query
