// An I/O thread's loop, as live queries need it.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

namespace kalamdb::live {

// Lives as long as the HTTP server object.
class Loop {
 public:
  virtual ~Loop() = default;
  [[nodiscard]] virtual int index() const = 0;
  // Runs `f` on the loop's thread, soon, in order of posting. Any thread. Dropped unrun once the
  // loop has stopped.
  virtual void Post(std::function<void()> f) = 0;
  // As Post, but in the loop's time for WebSockets: requests go first while many changes are on
  // their way.
  virtual void PostLater(std::function<void()> f) = 0;
  // The loop's thread. Runs `f` once everything that was sent on its connections before was offered
  // to their sockets. Dropped unrun once the loop has stopped.
  virtual void PostFlushed(std::function<void()> f) = 0;
  // The loop's thread. Runs `f` after so many milliseconds, or a little later. Dropped unrun once
  // the loop has stopped.
  virtual void PostAfter(int64_t millis, std::function<void()> f) = 0;
  // The loop's thread, outside of any session's call. Closes the connections that hold SendMemory
  // and read too slowly, because others wait for that memory.
  virtual void DropSlowReaders() {}
  // PostAfter from any thread.
  void CallAfter(int64_t millis, std::function<void()> f) {
    Post([this, millis, f = std::move(f)]() mutable { PostAfter(millis, std::move(f)); });
  }
};

}  // namespace kalamdb::live
