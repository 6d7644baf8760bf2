// The primary keys that indexes name for a predicate with lists or alternatives, such as
// `room IN (1, 2)` or `sender = $1 OR recipient = $1`. They are collected in steps, so that a scan
// can walk its table meanwhile (docs/decisions/064-probes-beside-the-walk.md).
#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "base/memory_budget.h"
#include "scan/scan.h"
#include "storage/read_view.h"

namespace kalamdb::query {

// Not shared between threads. The keys may include rows that the predicate does not accept.
class ProbedKeys {
 public:
  // `predicate` is folded. The view of `context` has a snapshot and `frame` has a meter; both
  // outlive this object, as `table` does. `walked`: see ChooseProbes.
  ProbedKeys(const catalog::TableInfo& table, const expr::ExprPtr& predicate,
             const AccessPath& walked, const RunContext& context, expr::EvalFrame& frame);

  // kGaveUp: no index can serve this run, a value fails, or the keys need too much memory.
  enum class Progress : uint8_t { kUnfinished, kComplete, kGaveUp };
  // In a step each set of probes begins a probe or reads one entry; the set that ends first wins.
  // Call it again only after kUnfinished.
  Result<Progress> Advance(size_t steps);
  // After kComplete: the storage keys, ascending and distinct. Their memory stays claimed while
  // this object lives.
  std::vector<std::string> Take();

 private:
  struct Search {
    ProbeSet probes;
    size_t probe = 0, value = 0;  // the next to begin
    std::optional<storage::ViewWalk> entries;
    std::vector<std::string> keys;
  };

  Status Step(Search* search);
  Status BeginProbe(Search* search);
  void Add(std::string_view key, Search* search);

  const catalog::TableInfo& table_;
  const RunContext& context_;
  expr::EvalFrame& frame_;
  std::string prefix_;  // table and owner
  std::list<Search> searches_;
  std::vector<std::string> complete_;
  size_t bytes_ = 0;
  MemoryClaim memory_;
};

inline constexpr size_t kFewRowsToFetch = 4000;
// Whether the path leads to so few rows that it is best to look up each one, hot or cold.
Result<bool> LeadsToFew(const Sources& sources, const ScanSpec& scan, const RunContext& context);

}  // namespace kalamdb::query
