// What takes the messages of one connection: a WebSocket, a stream of server-sent events, or a
// session of PostgreSQL's wire. The room `server` implements it.
#pragma once

#include <cstdint>
#include <string_view>

#include "live_api/protocol.h"

namespace kalamdb::live {

// The way out of one connection. Its calls never run session code and never end the session inside
// the call. After Close, or once the peer is gone, Send does nothing.
class Outbox {
 public:
  virtual ~Outbox() = default;
  // The messages of one loop turn leave in one write.
  virtual void Send(ServerMessage&& message) = 0;
  // Gives the commit time (monotonic clock) of what is sent next, to measure the delay until the
  // socket takes it.
  virtual void NoteCommit(int64_t /*committed_micros*/) {}
  // Close frame with code and reason (cut at 123 bytes), then the end. What was sent before goes
  // out first.
  virtual void Close(int code, std::string_view reason) = 0;
  // Takes one token of the client address's bucket for authentication attempts, which HTTP logins
  // share. False: too many.
  virtual bool AllowAuthAttempt() { return true; }
  // Bytes queued and not yet taken by the kernel.
  [[nodiscard]] virtual size_t queued_bytes() const = 0;
  // Requests a call of Session::OnDrained, in a later turn, once the queue is empty.
  virtual void NotifyWhenDrained() = 0;
};

}  // namespace kalamdb::live
