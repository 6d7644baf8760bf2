// Profiles of the heap: which code allocated what is in use. Only another allocator, jemalloc, can
// tell. The process has to be started with it, and pays nothing for it otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"

namespace kalamdb {

// Replaces the program by itself with that allocator. For main, before there are threads. Returns
// at once when it is there already, else only with the reason why it cannot be.
Status StartWithHeapProfiles(char** argv);
// Whether this process was started so.
bool HasHeapProfiles();

// --- only in a process that was started so; any thread
struct ProfiledHeapUse {
  uint64_t allocated = 0, resident = 0;  // bytes
};
ProfiledHeapUse ReadProfiledHeapUse();
// Gives the free pages of that allocator back to the system.
void PurgeProfiledHeap();

// --- kInvalidOperation in a process that was not started so
// Begins anew with what is allocated from now on, or stops. Any thread.
Status RecordHeapProfile(bool on);
// What was allocated since and is in use, as `jeprof` reads it. Any thread.
Result<std::string> ReadHeapProfile();

}  // namespace kalamdb
