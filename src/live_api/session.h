// Live queries as one connection sees them: a WebSocket, a stream of server-sent events, or a
// session of PostgreSQL's wire that listens to queries.
//
// The server room owns sockets and frames and calls a Session on the connection's own I/O thread;
// the session calls back into its Outbox on that thread only.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "auth/authenticator.h"
#include "live_api/loop.h"
#include "live_api/outbox.h"
#include "live_api/protocol.h"

namespace kalamdb::live {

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
  // For a connection that does not speak in messages. Subscribe counts against their rate, and is
  // answered under its id with kAck or kError, within the call or later. Unsubscribe is free.
  virtual void Subscribe(SubscribeRequest request) = 0;
  virtual void Unsubscribe(std::string id) = 0;
  // A message of more than security.max_ws_message_size bytes came and was skipped.
  virtual void OnTooLarge() = 0;
  // Bytes came from the client, whatever they are; before the calls above. For system.live's
  // last_ping_at.
  virtual void OnActivity() = 0;
  // A heartbeat is due, and the client has been silent. The session ends if its token has expired.
  virtual void OnSilence() = 0;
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

// What the session must know of its connection. Without a token or an identity the client has to
// authenticate with a message.
struct SessionRequest {
  std::string client_ip;     // after the proxy rules; empty: unknown
  std::string bearer_token;  // for the session to check; may be empty
  auth::Identity identity;   // set if the connection has authenticated its client already
  int64_t expires_seconds = INT64_MAX;  // of `identity`, Unix time
  Encoding encoding;                    // applies if `bearer_token` or `identity` is set
  bool is_limited = true;  // false: its wire has a limit of its own for the sessions of an account
  bool may_compress = true;  // false: never, even if the client asks for it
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
