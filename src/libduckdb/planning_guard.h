// Ends a DuckDB call that does not check for interrupts; the planner never checks
// (docs/decisions/039-planning-can-be-ended.md).
//
// The library's calls of operator new go through a function of ours. A thread that goes on
// allocating long after its run was interrupted gets one std::bad_alloc, which DuckDB turns into
// the error of the statement.
#pragma once

#include <atomic>
#include <cstddef>

namespace kalamdb::analytics {

// Guards the DuckDB calls of its thread for as long as it lives.
class PlanningGuard {
 public:
  // `library`: the handle from dlopen. Call it once per process, before any thread uses the
  // library. False: the library is linked in an unknown way, and guards would do nothing.
  [[nodiscard]] static bool Install(void* library);
  // Refuses a single allocation of this size on any thread. DuckDbMemory does not see these, and
  // one step can fill them before an interrupt arrives. Holds for all databases of the process.
  static void RefuseFrom(size_t bytes);

  // Any thread may set `interrupted`. `*fired` becomes true when an allocation was refused: the
  // database may then hold something half made. Both outlive the guard.
  PlanningGuard(const std::atomic<bool>* interrupted, bool* fired);
  ~PlanningGuard();
  PlanningGuard(const PlanningGuard&) = delete;
  PlanningGuard& operator=(const PlanningGuard&) = delete;

  // Counts as an allocation of `bytes`, and throws like one. DuckDB's loops that allocate nothing
  // call it through replaced_functions.h.
  static void Step(size_t bytes = 0);
  // Throws like a refused allocation, where DuckDB can handle that. It needs no guard.
  static void ThrowIfSafe();

 private:
  static void* Allocate(size_t bytes);

  const std::atomic<bool>* const interrupted_;
  bool* const fired_;
  PlanningGuard* const outer_;  // a scan may run a query of its own
  size_t allocations_ = 0;      // since the interrupt, or since the last refusal
};

}  // namespace kalamdb::analytics
