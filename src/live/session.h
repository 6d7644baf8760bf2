// Live queries as one WebSocket connection sees them: the protocol of docs/websocket.md between
// frames and the hub.
//
// The server room owns sockets and frames and calls a Session on the connection's own I/O thread;
// the session calls back into its Outbox on that thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "auth/authenticator.h"

namespace kalamdb::live {

// An I/O thread's loop, as the hub needs it. Lives as long as the HTTP server object.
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

// The code of the error that tells a client to drop its rows and load them anew.
inline constexpr char kResumeTooOld[] = "RESUME_TOO_OLD";

// The fields of a message of the type "error".
struct SessionError {
  std::string_view subscription_id, code, message;
  bool only_warns = false;  // the subscription goes on without any help from the client
};

// The way out of one connection. Its calls never run session code and never end the session inside
// the call. After Close, or once the peer is gone, Send does nothing.
class Outbox {
 public:
  virtual ~Outbox() = default;
  // One WebSocket message. `binary`: opcode 2 instead of 1. Frames of one loop turn leave in one
  // write.
  virtual void Send(bool binary, std::string payload) = 0;
  // `json` is the message of `error`.
  virtual void SendError(const SessionError& /*error*/, std::string json) {
    Send(false, std::move(json));
  }
  // A text message of three parts whose middle is shared: head + body + tail.
  virtual void SendShared(std::string head, std::shared_ptr<const std::string> body,
                          std::string tail) = 0;
  // The same as a binary message (msgpack connections).
  virtual void SendSharedBinary(std::string head, std::shared_ptr<const std::string> body,
                                std::string tail) = 0;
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

// One live connection's protocol. All calls come on the connection's I/O thread; none comes after
// OnClosed, and the session is destroyed right after it. Size and UTF-8 of messages are checked
// before, their rate is not: the session counts text and binary messages (and OnTooLarge) against
// rate_limit.max_messages_per_sec.
class Session {
 public:
  virtual ~Session() = default;
  // Called once, after the 101 answer is queued: header authentication happens here.
  virtual void OnOpen() = 0;
  // Views end with the call.
  virtual void OnText(std::string_view message) = 0;
  virtual void OnBinary(std::string_view message) = 0;
  // For a connection that does not speak in messages. It does not count against their rate.
  virtual void Unsubscribe(std::string id) = 0;
  // A message of more than security.max_ws_message_size bytes came and was skipped.
  virtual void OnTooLarge() = 0;
  // Bytes came from the client, whatever they are; before the calls above. For system.live's
  // last_ping_at.
  virtual void OnActivity() = 0;
  // Whether an authentication attempt has begun: the clock of websocket.auth_timeout_secs stops.
  [[nodiscard]] virtual bool auth_started() const = 0;
  // That clock ran out: send auth_error, close 1008.
  virtual void OnAuthTimeout() = 0;
  // The queue had been held back by a full socket and is empty again: pages that were asked for may
  // be read, and lagging subscriptions catch up.
  virtual void OnDrained() = 0;
  virtual void OnClosed() = 0;
  // The client's user; empty before authentication.
  [[nodiscard]] virtual const std::string& user() const = 0;
  [[nodiscard]] virtual Role role() const = 0;
};

// What the session must know of its upgrade request.
struct SessionRequest {
  std::string client_ip;     // after the proxy rules; empty: unknown
  std::string bearer_token;  // of `Authorization: Bearer `, empty: none, or another scheme
  std::string query;         // raw query string of the URL, without '?'
  auth::Identity identity;   // set if the connection has authenticated its client already
};

// Implemented by the hub. The server is given none when it is built without live queries.
class SessionFactory {
 public:
  virtual ~SessionFactory() = default;
  // I/O thread of `loop`. `loop` and `outbox` outlive the session. Never null.
  virtual std::unique_ptr<Session> NewSession(Loop* loop, Outbox* outbox,
                                              SessionRequest request) = 0;
};

}  // namespace kalamdb::live
