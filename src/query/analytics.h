// The engine for the queries that the row engine declines. The room `analytics` implements it; a
// minimal build has none.
#pragma once

#include <cstddef>
#include <cstdint>

#include "query/select.h"

namespace kalamdb::query {

class AnalyticalEngine {
 public:
  virtual ~AnalyticalEngine() = default;

  // Tables are those of `sources`.
  virtual Result<SelectPlanPtr> Plan(const sql::Select& select, const Sources& sources,
                                     const PlanOptions& options) = 0;
  // Returns the engine's memory when nothing runs and it was idle long enough. The result is the
  // microseconds (monotonic) until the next call is due, or 0 when there is nothing to wait for.
  virtual int64_t ReleaseIfIdle(int64_t monotonic_micros) = 0;
  // What the engine's allocator holds.
  [[nodiscard]] virtual size_t memory_bytes() const = 0;
};

}  // namespace kalamdb::query
