// Live queries: one WebSocket that carries subscriptions.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "client/socket.h"
#include "client/sql_reply.h"
#include "client/timeouts.h"
#include "client/ws_reader.h"

namespace kalamdb::client {

struct LiveEvent {
  enum class Kind {
    kAck,
    kBatch,
    kInsert,
    kUpdate,
    kDelete,
    kColumns,  // the table was altered: the rows that follow have `columns`
    kError,    // about a subscription: code and message
    kClosed,   // by the server: code and message of its Close frame, or of the broken connection
    kTimeout,  // the deadline of Next() passed
    kPong,     // the answer to Ping()
    kInterrupted,  // the descriptor given to Next() became readable
  };
  Kind kind = Kind::kTimeout;
  std::string subscription_id;
  boost::json::array rows;        // of a batch, an insert, an update
  boost::json::array old_values;  // of an update, a delete
  // Of kAck and kBatch.
  int64_t batch_number = 0;
  bool has_more = false;     // also of a change: the same run of the query has made further ones
  std::string batch_status;  // loading, loading_batch, ready
  int64_t last_seq = 0;      // where to resume after this batch; 0: the server names no place
  int64_t total_rows = 0;
  std::vector<ReplyColumn> columns;  // of kAck and kColumns
  bool replaces = false;  // of kAck: the rows that follow take the place of all earlier ones
  std::string code;
  std::string message;
};

// The _seq of a row of an event; 0: it has none.
int64_t SeqOf(const boost::json::value& row);

struct SubscribeOptions {
  bool snapshot = true;  // false: changes only, from now or since `from`
  std::optional<int64_t> batch_size;
  std::optional<int64_t> last_rows;
  std::optional<int64_t> from;  // _seq: only rows newer than it
  std::string namespace_id;     // of table names without one
  // The caller drops its rows at an acknowledgement with `replaces`, and needs no RESUME_TOO_OLD.
  bool replaces = false;
};

// Not for two threads at once. Pings of the server are answered, batches of a snapshot fetched and
// the connection kept alive while the caller is in Next().
class LiveConnection {
 public:
  static constexpr std::chrono::milliseconds kGoodbye{2'000};

  ~LiveConnection();
  LiveConnection(const LiveConnection&) = delete;
  LiveConnection& operator=(const LiveConnection&) = delete;

  // Connects, upgrades with the token and waits until the server has accepted it. kUnauthorized
  // when it refuses.
  static Result<std::unique_ptr<LiveConnection>> Open(const Endpoint& endpoint,
                                                      std::string_view token,
                                                      const Timeouts& timeouts, bool compress);

  Status Subscribe(std::string_view id, std::string_view sql, const SubscribeOptions& options);
  // Waits at most kGoodbye for room in the socket.
  Status Unsubscribe(std::string_view id);
  // Asks for a kPong, which arrives after everything that the server has sent so far.
  Status Ping();
  // The next thing that happens. Errors: the server speaks another protocol, or a write fails.
  Result<LiveEvent> Next(Deadline deadline, int interrupt_fd = -1);
  // Tries for up to kGoodbye to send a Close frame. Does not wait for the server's answer.
  void Close();

  [[nodiscard]] const std::string& user() const { return user_; }

 private:
  LiveConnection(Socket socket, const Timeouts& timeouts);

  Status Upgrade(const Endpoint& endpoint, std::string_view token, bool compress,
                 Deadline deadline);
  Status AwaitAuthentication(Deadline deadline);
  Status SendText(std::string_view text);
  Status SendFrame(ws::Opcode opcode, std::string_view payload, std::chrono::milliseconds limit);
  // Waits for bytes at most until `deadline`, pinging when the server has been silent for long.
  Result<Socket::Arrival> Receive(Deadline deadline, int interrupt_fd);
  // *event is set when the message is one for the caller.
  Status OnMessage(WsMessage message, std::optional<LiveEvent>* event);
  Status OnText(std::string_view text, std::optional<LiveEvent>* event);

  Socket socket_;
  Timeouts timeouts_;
  WsReader reader_;
  std::string user_;
  bool closed_ = false;
  Deadline last_heard_;
  Deadline last_ping_;
  bool ping_pending_ = false;
};

}  // namespace kalamdb::client
