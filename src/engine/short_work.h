// Which work is short enough for an I/O thread, where a WorkMeter cannot tell.
#pragma once

#include <vector>

#include "engine/answer.h"
#include "engine/statement_steps.h"

namespace kalamdb::engine {

// Rows that an I/O thread may stage or answer for one statement, or take along at a lone COMMIT.
inline constexpr size_t kInlineRows = 64;
// The bytes of those that it stages or answers.
inline constexpr size_t kInlineRowBytes = kAtOnceBytes;

inline Status NeedsWorker() { return {ErrorCode::kNeedsWorker, ""}; }

// These are not errors: the statement starts again where it may take longer.
inline bool BelongsOnWorker(ErrorCode code) {
  return code == ErrorCode::kNeedsWorker || code == ErrorCode::kDecideOutside ||
         code == ErrorCode::kRetry || code == ErrorCode::kNeedsAnalytics;
}

// Once the rows are written it is too late to move, so the answer must be known to be short.
bool HasShortAnswer(const query::PreparedDml& prepared, bool in_transaction);

// As StatementSteps::Stage, or NeedsWorker(). Staging computes the entries of indexes, and the
// budget does not count that work.
shard::CommandOutcome StageIfShort(const StatementSteps& steps, const query::DmlPlan& plan,
                                   std::vector<shard::RowCommand> rows);

}  // namespace kalamdb::engine
