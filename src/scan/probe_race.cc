#include "scan/probe_race.h"

#include <utility>

namespace kalamdb::query {

void ProbeRace::Search(expr::ExprPtr condition, size_t from_row) {
  state_ = condition == nullptr ? State::kOver : State::kProbing;
  condition_ = std::move(condition);
  from_row_ = from_row;
  has_hurried_ = false;
  keys_.clear();
  probes_.reset();
}

bool ProbeRace::IsUrgent(const storage::ViewWalk& walk) const {
  return walk.among_cold_rows() && spec_.path.kind != AccessPath::Kind::kIndex;
}

Result<bool> ProbeRace::Advance(size_t walked, const storage::ViewWalk& walk) {
  if (state_ == State::kProbing) KDB_RETURN_IF_ERROR(Probe(walked, IsUrgent(walk)));
  return state_ == State::kComplete && (walked >= switch_cost_ || walk.among_cold_rows());
}

Status ProbeRace::Probe(size_t walked, bool urgent) {
  // A row costs about 8 times as much by its key as in a walk of keys. After any other walk it is
  // fetched twice. So neither way spends much more than the one that wins.
  constexpr size_t kFirstSteps = 256;
  const size_t rows_per_step = rest_.fetches_rows() ? 4 : 8;
  if (walked % rows_per_step != 0 || walked < from_row_) return {};
  const bool first = !probes_;
  if (first) probes_.emplace(*spec_.table, condition_, spec_.path, context_, frame_);
  // So many steps take less time than one read of a file.
  const bool hurries = urgent && !std::exchange(has_hurried_, true);
  const size_t steps = hurries ? kFewRowsToFetch : first ? kFirstSteps : 1;
  KDB_ASSIGN_OR_RETURN(const ProbedKeys::Progress progress, probes_->Advance(steps));
  if (progress == ProbedKeys::Progress::kGaveUp) Search(nullptr);
  if (progress != ProbedKeys::Progress::kComplete) return {};
  state_ = State::kComplete;
  keys_ = probes_->Take();
  KDB_ASSIGN_OR_RETURN(switch_cost_, rest_.CostOf(keys_, context_.view, frame_.work));
  return {};
}

Result<std::optional<std::vector<std::string>>> ProbeRace::Finish(const storage::ViewWalk& walk,
                                                                  const StoredRow* last) {
  state_ = State::kOver;
  if (last != nullptr) KDB_RETURN_IF_ERROR(rest_.Pass(walk.key(), *last));
  KDB_ASSIGN_OR_RETURN(const bool arranged, rest_.Arrange(&keys_, context_.view, frame_.work));
  if (arranged) return std::optional(std::move(keys_));
  Search(nullptr);
  return std::optional<std::vector<std::string>>();
}

}  // namespace kalamdb::query
