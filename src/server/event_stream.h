// A connection that follows one query over plain HTTP. The messages of docs/websocket.md come as
// server-sent events, whose ids are the `_seq` to resume from.
#pragma once

#include <string>

#include "server/live_connection.h"
#include "server/response.h"
#include "server/route.h"

namespace kalamdb::server {

inline constexpr std::string_view kEventsType = "text/event-stream";
inline constexpr std::string_view kEventsHeaders =
    "cache-control: no-store\r\nx-accel-buffering: no\r\n";

class EventStream final : public LiveConnection {
 public:
  // Heads of the answer: for events, and for the error of a query that cannot be followed. Either
  // ends with the connection.
  struct Heads {
    std::string events, refusal;
  };
  static void Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                    const Exchange& exchange, const live::SubscribeRequest& subscription,
                    Heads heads);

  // The whole answer for a stream that cannot begin for the moment. A browser connects again after
  // it, but never after a 503.
  static Response TryAgain(std::string_view reason);

 private:
  static std::string CloseMessage(int code, std::string_view reason);
  EventStream(IoLoop* loop, net::Transport transport, const IpAddress& peer,
              const IpAddress& client, Heads heads);

  // --- LiveConnection
  void Queue(live::ServerMessage&& message) override;
  Phase QueueEnd(int code, std::string_view reason) override;
  void WaitForInput() override;

  // --- Stream
  void OnReadable() override;
  void OnReadDeadline(DeadlineClass which) override;

  std::unique_ptr<Heads> heads_;  // until one of them was sent
  // The highest _seq that the client has. Rows that a resume repeats must not lower it.
  int64_t position_ = 0;
};

}  // namespace kalamdb::server
