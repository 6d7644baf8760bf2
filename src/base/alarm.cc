#include "base/alarm.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

namespace kalamdb {

Result<std::unique_ptr<Alarm>> Alarm::Create() {
  const int fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
  if (fd < 0) return StorageError(std::string("timerfd: ") + std::strerror(errno));
  return std::unique_ptr<Alarm>(new Alarm(fd));
}

void Alarm::Set(int64_t micros) {
  itimerspec when{};
  if (micros >= 0) {
    // A time of zero would turn the timer off.
    const int64_t wait = std::max<int64_t>(1, micros);
    when.it_value = {wait / 1'000'000, wait % 1'000'000 * 1000};
  }
  timerfd_settime(fd(), 0, &when, nullptr);
}

void Alarm::Clear() {
  uint64_t times;
  [[maybe_unused]] const ssize_t n = read(fd(), &times, sizeof times);
}

}  // namespace kalamdb
