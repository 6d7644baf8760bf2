// Probes of indexes that run beside a walk. If they have all keys before the walk ends, the rows of
// these keys replace the rest of it (docs/decisions/064-probes-beside-the-walk.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "scan/probed_keys.h"
#include "scan/walk_rest.h"

namespace kalamdb::query {

class ProbeRace {
 public:
  // `range` is that of the walk. The other arguments are as for ProbedKeys, and outlive the race.
  ProbeRace(const ScanSpec& spec, const RunContext& context, expr::EvalFrame& frame,
            const storage::RowRange& range)
      : spec_(spec), context_(context), frame_(frame), rest_(spec, context, range) {}

  // Probes search for `condition` once the walk has passed `from_row` rows. It is folded; null ends
  // the search. What earlier probes have found is dropped.
  void Search(expr::ExprPtr condition, size_t from_row = 0);
  [[nodiscard]] bool started() const { return state_ != State::kNew; }
  // Call it before each row, with the number of rows that the walk has passed. Gives the probes
  // their share of the work. True: they have won, and Finish follows.
  Result<bool> Advance(size_t walked, const storage::ViewWalk& walk);
  // The storage keys that the walk would still reach behind `last`, in its order. `last`: the row
  // that it stands on, or null before the first. None: they need too much memory, and the walk goes
  // on. Their memory stays claimed while the race lives.
  Result<std::optional<std::vector<std::string>>> Finish(const storage::ViewWalk& walk,
                                                         const StoredRow* last);
  // Whether the walk reads files, and may have far to go. A walk of an index seldom has.
  [[nodiscard]] bool IsUrgent(const storage::ViewWalk& walk) const;

 private:
  enum class State : uint8_t { kNew, kProbing, kComplete, kOver };

  Status Probe(size_t walked, bool urgent);

  const ScanSpec& spec_;
  const RunContext& context_;
  expr::EvalFrame& frame_;
  WalkRest rest_;
  State state_ = State::kNew;
  expr::ExprPtr condition_;
  bool has_hurried_ = false;  // the probes have taken their one large step
  size_t from_row_ = 0;
  std::optional<ProbedKeys> probes_;  // none until they begin
  // From kComplete on: all keys, and how many rows of the walk cost as much as the switch to them.
  std::vector<std::string> keys_;
  size_t switch_cost_ = 0;
};

}  // namespace kalamdb::query
