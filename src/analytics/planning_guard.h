// Ends a call of DuckDB that does not look whether it was interrupted, as its planner never does
// (docs/decisions/039-planning-can-be-ended.md). Internal to the analytical engine.
//
// The library's calls of operator new go through a function of ours. A thread that goes on
// allocating long after its run was interrupted gets one std::bad_alloc, which DuckDB turns into
// the error of the statement.
#pragma once

#include <atomic>
#include <cstddef>

namespace kalamdb::analytics {

// Guards what its thread asks of DuckDB, for as long as it lives.
class PlanningGuard {
 public:
  // `library`: what dlopen gave. Once a process, before any thread uses the library. False: it is
  // linked in another way than we know, and guards do nothing.
  static bool Install(void* library);

  // Any thread may set `interrupted`. `*fired` becomes true when an allocation was refused: the
  // database may then hold something half made. Both outlive the guard.
  PlanningGuard(const std::atomic<bool>* interrupted, bool* fired);
  ~PlanningGuard();
  PlanningGuard(const PlanningGuard&) = delete;
  PlanningGuard& operator=(const PlanningGuard&) = delete;

 private:
  static void* Allocate(size_t bytes);

  const std::atomic<bool>* const interrupted_;
  bool* const fired_;
  PlanningGuard* const outer_;  // a scan may run a query of its own
  size_t allocations_ = 0;      // since the interrupt, or since the last refusal
};

}  // namespace kalamdb::analytics
