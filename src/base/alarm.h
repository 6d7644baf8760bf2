// One timer that a thread waits for together with other descriptors.
#pragma once

#include <cstdint>
#include <memory>

#include "base/descriptors.h"
#include "base/status.h"

namespace kalamdb {

// Any thread may call Set. When the time has come, `fd` becomes readable, and the waiting thread
// calls Clear. An alarm that is not set costs nothing.
class Alarm {
 public:
  static Result<std::unique_ptr<Alarm>> Create();
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Rings after `micros` and replaces the earlier setting. A negative value turns the alarm off.
  void Set(int64_t micros);
  [[nodiscard]] int fd() const { return timer_.fd(); }
  void Clear();

 private:
  explicit Alarm(int fd) : timer_(fd) {}
  const FileDescriptor timer_;
};

}  // namespace kalamdb
