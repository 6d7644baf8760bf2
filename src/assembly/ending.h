// A thread that makes sure that a signal ends the process in time, whatever the other threads do.
#pragma once

#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "base/descriptors.h"
#include "base/logging.h"

namespace kalamdb::server {

// Every acknowledged write is on disk, so a forced exit loses only unanswered requests.
class Ending {
 public:
  // The time for an orderly shutdown, counted from the signal.
  static constexpr int kOrderlyMillis = 4000;
  // The time for logging what still runs; a log that hangs must not delay the exit.
  static constexpr unsigned kLogSeconds = 1;

  // `signals`: a signalfd that nobody reads. If the thread cannot be started, there is no time
  // limit.
  Ending(int signals, Logger* log, int orderly_millis = kOrderlyMillis);
  // Marks the shutdown as orderly.
  ~Ending();
  Ending(const Ending&) = delete;
  Ending& operator=(const Ending&) = delete;

  // Sets the function that describes what still runs. It is called on this object's thread, and
  // never after the next call of Watch.
  void Watch(std::function<std::string()> describe_running);

 private:
  void Run();
  [[noreturn]] void EndNow();

  const int signals_;
  const FileDescriptor done_;  // an eventfd
  Logger* const log_;
  const int orderly_millis_;
  std::mutex mutex_;
  std::function<std::string()> describe_running_;  // under mutex_
  std::thread thread_;
};

}  // namespace kalamdb::server
