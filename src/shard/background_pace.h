// Sizes the steps of background work that must keep up with the writes of clients: flushing,
// eviction and purging. All other commands wait during a step, so steps are small. But a client may
// commit thousands of rows between two of them, and small steps would then never catch up. So a
// step may have as many writes as clients have made since the step before it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "shard/executor.h"

namespace kalamdb::shard {

// For one run of such work. Not thread-safe.
class BackgroundPace {
 public:
  static constexpr size_t kMostWrites = 8192;

  explicit BackgroundPace(CommandExecutor* executor) : executor_(executor) {}

  // The writes that the next step may have. kBackgroundBytes holds too.
  [[nodiscard]] size_t writes() const { return writes_; }

  // Commits a step, and waits for it.
  Status Execute(Command step) {
    step.is_paced = step.is_background = true;
    CommandOutcome outcome = executor_->Execute(std::move(step));
    if (!outcome.status.ok()) return std::move(outcome.status);
    const uint64_t others = outcome.rows_before - rows_.value_or(outcome.rows_before);
    rows_ = outcome.rows_before + outcome.inserted + outcome.updated + outcome.deleted;
    writes_ = std::clamp<uint64_t>(others, kBackgroundWrites, kMostWrites);
    return {};
  }

 private:
  CommandExecutor* executor_;
  size_t writes_ = kBackgroundWrites;
  std::optional<uint64_t> rows_;  // that all commands had changed at the end of the last step
};

}  // namespace kalamdb::shard
