#include "assembly/ending.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <exception>

namespace kalamdb::server {

namespace {

// Whether `fd` became readable within `millis` (-1: no limit); `other` (-1: none) ends the wait
// too.
bool WaitFor(int fd, int other, int millis) {
  pollfd fds[2] = {{fd, POLLIN, 0}, {other, POLLIN, 0}};
  int n;
  do {
    n = poll(fds, 2, millis);
  } while (n < 0 && errno == EINTR);
  return (fds[0].revents & POLLIN) != 0;
}

}  // namespace

Ending::Ending(int signals, Logger* log, int orderly_millis)
    : signals_(signals),
      done_(eventfd(0, EFD_CLOEXEC)),
      log_(log),
      orderly_millis_(orderly_millis) {
  try {
    if (done_.open()) thread_ = std::thread([this] { Run(); });
  } catch (const std::exception& e) {
    log_->Warn("server", "no thread that limits the time of a stop: {}", e.what());
  }
}

Ending::~Ending() {
  log_->Flush();  // within the time limit, because the disk may hang
  if (thread_.joinable()) {
    eventfd_write(done_.fd(), 1);
    thread_.join();
  }
}

void Ending::Watch(std::function<std::string()> describe_running) {
  const std::lock_guard lock(mutex_);
  describe_running_ = std::move(describe_running);
}

void Ending::Run() {
  pthread_setname_np(pthread_self(), "ending");
  if (!WaitFor(signals_, done_.fd(), -1)) return;
  if (!WaitFor(done_.fd(), -1, orderly_millis_)) EndNow();
}

void Ending::EndNow() {
  // SIGALRM has no handler, so it ends the process even if all threads are blocked on a disk.
  alarm(kLogSeconds);
  try {
    const std::lock_guard lock(mutex_);
    log_->Warn("server", "the time to stop is over; ended while these still ran: {}",
               describe_running_ ? describe_running_() : "start-up");
  } catch (const std::exception&) {
    // Without memory there is no message.
  }
  _exit(0);
}

}  // namespace kalamdb::server
