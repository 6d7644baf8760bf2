#include "scan/probed_keys.h"

#include <algorithm>
#include <utility>

#include "scan/index_range.h"
#include "scan/visibility.h"

namespace kalamdb::query {
namespace {

constexpr size_t kMaxProbedBytes = 8 << 20;
// In the units of a WorkMeter.
constexpr uint64_t kUnitsPerProbe = 4 * kUnitsPerRow, kUnitsPerProbedKey = kUnitsPerRow / 4;

}  // namespace

ProbedKeys::ProbedKeys(const catalog::TableInfo& table, const expr::ExprPtr& predicate,
                       const AccessPath& walked, const RunContext& context, expr::EvalFrame& frame)
    : table_(table), context_(context), frame_(frame), memory_(frame.arena->budget()) {
  AppendVisiblePrefix(table, context, &prefix_);
  const auto can_run = [&](const Probe& probe) {
    return !probe.awaits_array &&
           (!probe.of_index() || IsComplete(table.indexes[probe.path.index], context.view));
  };
  for (ProbeSet& probes : ChooseProbes(table, predicate, walked)) {
    if (std::ranges::all_of(probes, can_run)) searches_.emplace_back().probes = std::move(probes);
  }
}

Result<ProbedKeys::Progress> ProbedKeys::Advance(size_t steps) {
  if (searches_.empty()) return Progress::kGaveUp;
  for (; steps > 0; --steps) {
    for (Search& search : searches_) {
      const Status stepped = Step(&search);
      if (DropErrorOfValue(frame_)) return Progress::kGaveUp;
      KDB_RETURN_IF_ERROR(stepped);
      if (bytes_ > kMaxProbedBytes || !memory_.Hold(bytes_)) return Progress::kGaveUp;
      if (search.entries || search.probe < search.probes.size()) continue;
      complete_ = std::move(search.keys);
      searches_.clear();
      return Progress::kComplete;
    }
  }
  return Progress::kUnfinished;
}

Status ProbedKeys::Step(Search* search) {
  if (!frame_.Spend(search->entries ? kUnitsPerProbedKey : kUnitsPerProbe)) return frame_.error;
  if (!search->entries) return BeginProbe(search);
  KDB_ASSIGN_OR_RETURN(const bool found, search->entries->Next());
  found ? Add(search->entries->key(), search) : search->entries.reset();
  return {};
}

Status ProbedKeys::BeginProbe(Search* search) {
  const Probe& probe = search->probes[search->probe];
  const size_t value = search->value;
  if (++search->value == probe.searches()) {
    ++search->probe;
    search->value = 0;
  }
  std::string key;
  if (!probe.of_index()) {
    const Datum d = probe.values[value]->Eval(frame_);
    // What cannot be a key (NaN, too long) equals no key.
    if (frame_.error.ok() && !d.null && AppendKey(d, &key).ok()) Add(key, search);
    return frame_.error;
  }
  const AccessPath path = probe.PathOf(value);
  KDB_ASSIGN_OR_RETURN(std::optional<storage::RowRange> range,
                       IndexRange(table_, path, context_, frame_));
  if (!range) return {};
  if (NamesOneEntry(table_, path)) {
    KDB_ASSIGN_OR_RETURN(const bool found, context_.view.FindByEntry(range->lower, prefix_, &key));
    if (found) Add(key, search);
    return {};
  }
  range->keys_only = true;
  search->entries.emplace(context_.view, std::move(*range), frame_.work);
  return {};
}

void ProbedKeys::Add(std::string_view key, Search* search) {
  // The vector may have twice the room that it uses.
  bytes_ += 2 * sizeof(std::string) + search->keys.emplace_back(prefix_).append(key).capacity();
}

std::vector<std::string> ProbedKeys::Take() {
  std::sort(complete_.begin(), complete_.end());
  complete_.erase(std::unique(complete_.begin(), complete_.end()), complete_.end());
  return std::move(complete_);
}

Result<bool> LeadsToFew(const Sources& sources, const ScanSpec& scan, const RunContext& context) {
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources, context, &arena);
  WorkMeter own_work(StopOf(sources, context));
  if (frame.work == nullptr) frame.work = &own_work;
  expr::ExprPtr predicate;
  if (scan.path.has_probes || scan.path.has_list) {
    KDB_ASSIGN_OR_RETURN(predicate, expr::Fold(scan.predicate, frame, false));
  }
  if (scan.path.kind == AccessPath::Kind::kIndex) {
    KDB_ASSIGN_OR_RETURN(const std::optional<storage::RowRange> range,
                         ListedIndexRange(*scan.table, scan.path, predicate, context, frame));
    if (!range) return true;
    return HasFewerKeys(sources, *range, context.view, kFewRowsToFetch);
  }
  if (!scan.path.has_probes) return false;
  RunContext fixed = context;
  fixed.view = context.view.Fixed();
  KDB_ASSIGN_OR_RETURN(
      const ProbedKeys::Progress progress,
      ProbedKeys(*scan.table, predicate, scan.path, fixed, frame).Advance(kFewRowsToFetch));
  return progress == ProbedKeys::Progress::kComplete;
}

}  // namespace kalamdb::query
