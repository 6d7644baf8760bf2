// When a statement on a worker is planned again: after a change of its tables or rows, or for
// another engine. SELECT, writes and EXPLAIN share this rule.
#pragma once

#include "query/select.h"

namespace kalamdb::engine {

class Replanning {
 public:
  // Whether to plan again after `outcome`, with `options` and `context` as they are then. If not,
  // `outcome` is that of the statement.
  bool IsDue(Status* outcome, query::PlanOptions* options, query::RunContext* context) {
    if (outcome->code() == ErrorCode::kRetry) return MayRetry();
    return fallback_.TryNext(outcome, options, context);
  }
  // Counts an attempt that a change of others has spoiled. False: it was the last one.
  bool MayRetry() { return ++spoiled_ < kMaxAttempts; }

 private:
  static constexpr int kMaxAttempts = 32;

  query::EngineFallback fallback_;
  int spoiled_ = 0;
};

}  // namespace kalamdb::engine
