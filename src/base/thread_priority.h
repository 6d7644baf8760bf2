// Lets a thread yield the processor to those that answer requests (docs/decisions/012).
#pragma once

#include <sys/resource.h>
#include <unistd.h>

namespace kalamdb {

// Makes the calling thread nicer than the main thread by `niceness`, however often it is called.
// Threads that it starts inherit that, and no thread can undo it.
inline void LowerThreadPriority(int niceness) {
  const int of_process = getpriority(PRIO_PROCESS, static_cast<id_t>(getpid()));
  setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), of_process + niceness);
}

}  // namespace kalamdb
