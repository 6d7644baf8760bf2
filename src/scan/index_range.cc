#include "scan/index_range.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "scan/visibility.h"
#include "storage/keys.h"

namespace kalamdb::query {

bool IsComplete(const catalog::IndexInfo& index, const storage::ReadView& view) {
  return view.snapshot() == nullptr || view.snapshot()->moment().sequence >= index.ready_moment;
}

Status CheckComplete(const catalog::TableInfo& table, const catalog::IndexInfo& index,
                     const storage::ReadView& view) {
  if (IsComplete(index, view)) return {};
  if (!view.of_transaction()) return {ErrorCode::kRetry, "the table got an index"};
  return catalog::HappenedSinceBegin(fmt::format("table {} got an index", table.qualified()));
}

Result<std::optional<storage::RowRange>> IndexRange(const catalog::TableInfo& table,
                                                    const AccessPath& path,
                                                    const RunContext& context,
                                                    expr::EvalFrame& frame) {
  constexpr uint64_t kUnitsPerKeyByte = 4;
  const std::optional<storage::RowRange> nothing;
  const auto evaluate = [&frame](const expr::Expr& e) -> Result<Datum> {
    const Datum d = e.Eval(frame);
    if (!frame.error.ok()) return frame.error;
    if (!d.null && d.has_bytes() && !frame.Spend(kUnitsPerKeyByte * d.text().size()))
      return frame.error;
    return d;
  };
  const catalog::IndexInfo& index = table.indexes[path.index];
  KDB_RETURN_IF_ERROR(CheckComplete(table, index, context.view));
  storage::RowRange range;
  range.by_index = true;
  AppendVisiblePrefix(table, context, &range.prefix);
  AppendVisibleEntries(table, index, context, &range.lower);
  for (size_t i = 0; i < path.keys.size(); ++i) {
    KDB_ASSIGN_OR_RETURN(const Datum d, evaluate(*path.keys[i]));
    // Nothing equals NULL, and no row has a value that is too long for the index.
    if (d.null && !path.IsNullKey(i)) return nothing;
    if (!catalog::AppendIndexValue(d, &range.lower).ok()) return nothing;
  }
  const std::string first = range.lower;
  range.upper = storage::PrefixEnd(first);
  if (path.lower == nullptr && path.upper == nullptr && !path.skips_null)
    return std::optional(std::move(range));
  // Behind its last column the index has the primary key.
  const bool of_key = path.keys.size() == index.columns.size();
  if (!of_key) {
    range.lower.push_back(catalog::kIndexedValue);
    range.upper = storage::PrefixEnd(range.lower);  // NULL is in no range
  }
  // The key of an entry goes on behind the value. A bound without a key form leaves its side open,
  // and the predicate decides.
  std::string key;
  const auto bound = [&](const Datum& d) {
    key = first;
    return (of_key ? AppendKey(d, &key) : catalog::AppendIndexValue(d, &key)).ok();
  };
  if (path.lower != nullptr) {
    KDB_ASSIGN_OR_RETURN(const Datum d, evaluate(*path.lower));
    if (d.null) return nothing;
    if (bound(d)) range.lower = path.lower_inclusive ? key : storage::PrefixEnd(key);
  }
  if (path.upper != nullptr) {
    KDB_ASSIGN_OR_RETURN(const Datum d, evaluate(*path.upper));
    if (d.null) return nothing;
    if (bound(d)) range.upper = path.upper_inclusive ? storage::PrefixEnd(key) : key;
  }
  if (range.lower >= range.upper) return nothing;
  return std::optional(std::move(range));
}

bool DropErrorOfValue(expr::EvalFrame& frame) {
  return frame.work->status().ok() && !std::exchange(frame.error, Status()).ok();
}

Result<std::optional<storage::RowRange>> ListedIndexRange(const catalog::TableInfo& table,
                                                          const AccessPath& path,
                                                          const expr::ExprPtr& predicate,
                                                          const RunContext& context,
                                                          expr::EvalFrame& frame) {
  using Part = storage::RowRange::Part;
  constexpr size_t kMaxValues = 4096, kMaxPartBytes = 1 << 20;
  KDB_ASSIGN_OR_RETURN(std::optional<storage::RowRange> range,
                       IndexRange(table, path, context, frame));
  if (!range || !path.has_list) return range;
  const std::optional<Probe> list = ChooseList(table, path, predicate);
  if (!list || list->awaits_array || list->values.size() > kMaxValues) return range;
  std::vector<Part> parts;
  size_t bytes = 0;
  for (size_t i = 0; i < list->searches(); ++i) {
    if (!frame.Spend(kUnitsPerRow)) return frame.error;
    Result<std::optional<storage::RowRange>> one =
        IndexRange(table, list->PathOf(i), context, frame);
    if (DropErrorOfValue(frame)) return range;
    KDB_ASSIGN_OR_RETURN(std::optional<storage::RowRange> entries, std::move(one));
    if (!entries || entries->upper <= range->lower || entries->lower >= range->upper) continue;
    bytes += sizeof(Part) + entries->lower.size() + entries->upper.size();
    if (bytes > kMaxPartBytes) return range;
    parts.push_back({std::move(entries->lower), std::move(entries->upper)});
  }
  if (parts.empty()) return std::optional<storage::RowRange>();
  std::ranges::sort(parts, {}, &Part::lower);
  const auto same = [](const Part& a, const Part& b) { return a.lower == b.lower; };
  parts.erase(std::unique(parts.begin(), parts.end(), same), parts.end());
  range->lower = std::max(range->lower, parts.front().lower);
  range->upper = std::min(range->upper, parts.back().upper);
  range->parts = std::move(parts);
  return range;
}

bool NamesOneEntry(const catalog::TableInfo& table, const AccessPath& path) {
  const catalog::IndexInfo& index = table.indexes[path.index];
  return index.unique && path.equalities() == index.columns.size() && path.lower == nullptr &&
         path.upper == nullptr;
}

Result<bool> HasEntry(const Sources& sources, const storage::RowRange& range,
                      const storage::ReadView& view) {
  if (view.HasOwnEntry(range.lower, range.upper)) return true;
  storage::Iterator it =
      sources.store->NewIterator(storage::Family::kSeqs, range.lower, range.upper, view.snapshot());
  std::string key;
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    key.assign(range.prefix).append(it.value());
    if (!view.Replaces(key)) return true;
  }
  KDB_RETURN_IF_ERROR(it.status());
  return false;
}

Result<bool> HasFewerKeys(const Sources& sources, const storage::RowRange& range,
                          const storage::ReadView& view, size_t than) {
  storage::Iterator it =
      sources.store->NewIterator(range.family(), range.lower, range.upper, view.snapshot());
  size_t keys = 0;
  it.SeekToFirst();
  for (; range.parts.empty() && it.Valid() && keys < than; it.Next()) ++keys;
  for (const storage::RowRange::Part& part : range.parts) {
    if (!it.Valid() || keys == than) break;
    if (it.key() < part.lower) it.Seek(part.lower);
    for (; it.Valid() && it.key() < part.upper && keys < than; it.Next()) ++keys;
  }
  KDB_RETURN_IF_ERROR(it.status());
  return keys < than;
}

}  // namespace kalamdb::query
