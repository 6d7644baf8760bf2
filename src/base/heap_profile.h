// Profiles of the heap: which code allocated what is in use. Only another allocator, jemalloc, can
// tell. The process has to be started with it, and pays nothing for it otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"

namespace kalamdb {

// Restarts the program (exec) with jemalloc. Call it in main, before any thread starts. Returns OK
// at once if jemalloc is already loaded; otherwise it returns only on failure.
Status StartWithHeapProfiles(char** argv);
// Whether this process was started with jemalloc.
bool HasHeapProfiles();

// --- only in a process that was started with jemalloc; any thread
struct ProfiledHeapUse {
  uint64_t allocated = 0, active = 0, resident = 0, retained = 0;  // bytes
};
ProfiledHeapUse ReadProfiledHeapUse();
// Gives the free pages of that allocator back to the system.
void PurgeProfiledHeap();

// --- kInvalidOperation in a process that was started without jemalloc
// Starts a new profile of the allocations from now on, or stops recording. Any thread.
Status RecordHeapProfile(bool on);
// The recorded allocations that are still in use, in the format that `jeprof` reads. Any thread.
Result<std::string> ReadHeapProfile();

}  // namespace kalamdb
