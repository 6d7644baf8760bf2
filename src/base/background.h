// How a room without threads has work done later. The assembly gives it these functions. Neither
// calls `f` before it returns, so the caller may hold a lock that `f` takes.
#pragma once

#include <cstdint>
#include <functional>

namespace kalamdb {

// Runs `f` on a thread that may block. False: it will not, because the pool is full or has stopped.
using WorkerRunner = std::function<bool(std::function<void()> f)>;

// Runs `f` once after that time, on an I/O thread, so `f` must not block. Nothing cancels it: a caller
// that sets an earlier time has to ignore the later call. While the server starts, this function waits
// for the I/O threads.
using DelayedRunner = std::function<void(int64_t millis, std::function<void()> f)>;

}  // namespace kalamdb
