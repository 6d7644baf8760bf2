// Named places where a test build can be made to crash, in order to test the recovery.
#pragma once

namespace kalamdb {

// Kills the process, as a crash would, when the environment variable KALAMDB_FAULT is `name`, or
// `name:N` and this point is reached for the N-th time. Does nothing in other builds.
#if KDB_FAULT_POINTS
void FaultPoint(const char* name);
#else
inline void FaultPoint(const char*) {}
#endif

}  // namespace kalamdb
