// See planning_guard.h.
#include "libduckdb/planning_guard.h"

#include <dlfcn.h>
#include <link.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "libduckdb/dynamic_section.h"
#include "libduckdb/unwinding.h"

namespace kalamdb::analytics {
namespace {

// A refusal may leave the database half changed. So only a thread that has allocated this often is
// refused: some 10 ms of planning.
constexpr size_t kAllocationsAfterInterrupt = 50'000;
// A large allocation counts as one for so many bytes, up to a hundredth of the above.
constexpr size_t kBytesOfAllocation = 1024, kHeaviestAllocation = kAllocationsAfterInterrupt / 100;
// DuckDB drops errors while it folds constants. So after one refusal, nothing this large is
// granted.
constexpr size_t kLargeBytes = 16 << 10;

constexpr std::string_view kOperatorNew = "_Znwm";

// The C++ runtime of the library, which may be another one than the server's. Written by Install.
struct LibraryRuntime {
  void* (*allocate)(size_t) = nullptr;
  void (*throw_bad_alloc)() = nullptr;
  int (*uncaught_exceptions)() = nullptr;
  Unwinding unwinding;
};
constinit LibraryRuntime library_runtime;
constinit std::atomic<size_t> too_many_bytes{SIZE_MAX};
constinit thread_local PlanningGuard* innermost_guard = nullptr;

bool MayRefuse() {
  return library_runtime.throw_bad_alloc != nullptr && library_runtime.uncaught_exceptions() == 0 &&
         library_runtime.unwinding.IsSafe();
}

// The entry of the library's global offset table through which it calls `name`; null: none.
void** FindJumpSlot(const link_map& map, std::string_view name) {
  const auto entry = [&map](ElfW(Sxword) tag) { return DynamicEntry(map, tag); };
  // With immediate binding the table is read-only.
  if ((entry(DT_FLAGS) & DF_BIND_NOW) != 0 || (entry(DT_FLAGS_1) & DF_1_NOW) != 0) return nullptr;
  const auto* symbols = reinterpret_cast<const ElfW(Sym)*>(entry(DT_SYMTAB));
  const auto* names = reinterpret_cast<const char*>(entry(DT_STRTAB));
  for (const ElfW(Rela) & relocation : JumpRelocations(map)) {
    if (name == names + symbols[ELF64_R_SYM(relocation.r_info)].st_name) {
      return reinterpret_cast<void**>(map.l_addr + relocation.r_offset);
    }
  }
  return nullptr;
}

}  // namespace

bool PlanningGuard::Install(void* library) {
  link_map* map = nullptr;
  if (dlinfo(library, RTLD_DI_LINKMAP, &map) != 0) return false;
  void** const slot = FindJumpSlot(*map, kOperatorNew);
  void* const thrower = dlsym(library, "_ZSt17__throw_bad_allocv");
  void* const counter = dlsym(library, "_ZSt19uncaught_exceptionsv");
  if (slot == nullptr || thrower == nullptr || counter == nullptr) return false;
  // The library was opened with RTLD_NOW, so the slot holds the function itself.
  library_runtime = {reinterpret_cast<void* (*)(size_t)>(*slot),
                     reinterpret_cast<void (*)()>(thrower), reinterpret_cast<int (*)()>(counter),
                     Unwinding(library)};
  *slot = reinterpret_cast<void*>(&Allocate);
  return true;
}

void PlanningGuard::RefuseFrom(size_t bytes) {
  too_many_bytes.store(bytes, std::memory_order_relaxed);
}

PlanningGuard::PlanningGuard(const std::atomic<bool>* interrupted, bool* fired)
    : interrupted_(interrupted), fired_(fired), outer_(std::exchange(innermost_guard, this)) {}

PlanningGuard::~PlanningGuard() { innermost_guard = outer_; }

void PlanningGuard::Step(size_t bytes) {
  PlanningGuard* const guard = innermost_guard;
  if (guard == nullptr || !guard->interrupted_->load(std::memory_order_relaxed)) [[likely]]
    return;
  guard->allocations_ += std::min(1 + bytes / kBytesOfAllocation, kHeaviestAllocation);
  const bool refused_again = *guard->fired_ && bytes >= kLargeBytes;
  if ((refused_again || guard->allocations_ > kAllocationsAfterInterrupt) && MayRefuse()) {
    // DuckDB may catch the exception and continue, so counting starts again.
    if (!refused_again) guard->allocations_ = 0;
    *guard->fired_ = true;
    library_runtime.throw_bad_alloc();
  }
}

void PlanningGuard::ThrowIfSafe() {
  if (MayRefuse()) library_runtime.throw_bad_alloc();
}

void* PlanningGuard::Allocate(size_t bytes) {
  Step(bytes);
  if (bytes >= too_many_bytes.load(std::memory_order_relaxed) && MayRefuse()) {
    if (innermost_guard != nullptr) *innermost_guard->fired_ = true;
    library_runtime.throw_bad_alloc();
  }
  return library_runtime.allocate(bytes);
}

}  // namespace kalamdb::analytics
