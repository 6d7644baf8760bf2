// GET /v1/ws with a bearer token, then JSON messages; MessagePack is never asked for.
#include "client/live_connection.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/id_source.h"
#include "base/json_text.h"
#include "client/http_response.h"
#include "client/json.h"
#include "client/mistakes.h"
#include "client/server_error.h"
#include "http/inflate.h"

namespace kalamdb::client {
namespace json = boost::json;
namespace {

template <typename T>
T Random() {
  T value;
  RandomBytes(&value, sizeof value);
  return value;
}

LiveEvent Closed(const WsMessage& close) {
  LiveEvent event;
  event.kind = LiveEvent::Kind::kClosed;
  if (close.close_code != 0) event.code = std::to_string(close.close_code);
  event.message = close.payload;
  return event;
}

LiveEvent Broken(std::string message) {
  LiveEvent event;
  event.kind = LiveEvent::Kind::kClosed;
  event.message = std::move(message);
  return event;
}

json::array TakeArray(json::object* object, const char* name) {
  json::value* member = object->if_contains(name);
  if (member == nullptr || !member->is_array()) return {};
  return std::move(member->get_array());
}

void ReadBatchControl(const json::object& root, LiveEvent* event) {
  const json::object* control = ObjectMember(root, "batch_control");
  if (control == nullptr) return;
  event->batch_number = IntMember(*control, "batch_num");
  event->has_more = BoolMember(*control, "has_more");
  event->last_seq = IntMember(*control, "last_seq_id");
  event->batch_status = StringMember(*control, "status");
}

}  // namespace

LiveConnection::LiveConnection(Socket socket, const Timeouts& timeouts)
    : socket_(std::move(socket)),
      timeouts_(timeouts),
      last_heard_(Clock::now()),
      last_ping_(last_heard_) {}

LiveConnection::~LiveConnection() { Close(); }

Result<std::unique_ptr<LiveConnection>> LiveConnection::Open(const Endpoint& endpoint,
                                                             std::string_view token,
                                                             const Timeouts& timeouts,
                                                             bool compress) {
  KDB_ASSIGN_OR_RETURN(Socket socket, Socket::Connect(endpoint, timeouts.connect));
  std::unique_ptr<LiveConnection> live(new LiveConnection(std::move(socket), timeouts));
  const Deadline deadline = In(timeouts.auth);
  KDB_RETURN_IF_ERROR(live->Upgrade(endpoint, token, compress, deadline));
  KDB_RETURN_IF_ERROR(live->AwaitAuthentication(deadline));
  return live;
}

Status LiveConnection::Upgrade(const Endpoint& endpoint, std::string_view token, bool compress,
                               Deadline deadline) {
  if (token.find_first_of("\r\n") != std::string_view::npos) {
    return ConfigurationError("the token holds a line end");
  }
  const auto nonce = Random<std::array<unsigned char, 16>>();
  const std::string key = Base64Encode({reinterpret_cast<const char*>(nonce.data()), nonce.size()});
  KDB_RETURN_IF_ERROR(socket_.Write(
      fmt::format(
          "GET {}/v1/ws{} HTTP/1.1\r\nHost: {}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
          "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {}\r\nAuthorization: Bearer {}\r\n\r\n",
          endpoint.prefix, compress ? "" : "?compress=false", endpoint.Authority(), key, token),
      deadline));
  HttpResponseParser parser;
  char buffer[4096];
  while (!parser.done()) {
    KDB_ASSIGN_OR_RETURN(const Socket::Arrival arrival,
                         socket_.Read(buffer, sizeof buffer, deadline));
    if (arrival.kind == Socket::Arrival::Kind::kTimeout) {
      return {ErrorCode::kTimeout, "the server did not answer the WebSocket upgrade in time"};
    }
    if (arrival.kind == Socket::Arrival::Kind::kEnd) {
      KDB_RETURN_IF_ERROR(parser.End());
      break;
    }
    KDB_ASSIGN_OR_RETURN(const size_t used, parser.Feed({buffer, arrival.bytes}));
    if (used < arrival.bytes)
      KDB_RETURN_IF_ERROR(reader_.Feed({buffer + used, arrival.bytes - used}));
  }
  const HttpResponse response = parser.Take();
  if (response.status != 101) {
    const bool refused = response.status == 401 || response.status == 403;
    return ServerError(refused ? ErrorCode::kUnauthorized : ErrorCode::kUnavailable,
                       response.status, response.body);
  }
  const std::string* accept = response.Header("sec-websocket-accept");
  if (accept == nullptr || *accept != ws::AcceptOf(key)) {
    return {ErrorCode::kUnavailable,
            "the answer to the WebSocket upgrade has a wrong Sec-WebSocket-Accept"};
  }
  return Status::Ok();
}

Status LiveConnection::AwaitAuthentication(Deadline deadline) {
  char buffer[4096];
  for (;;) {
    WsMessage message;
    while (reader_.Next(&message)) {
      if (message.opcode == ws::Opcode::kClose) {
        const LiveEvent event = Closed(message);
        return {event.code == std::to_string(ws::kPolicyViolation) ? ErrorCode::kUnauthorized
                                                                   : ErrorCode::kUnavailable,
                fmt::format("the server closed the connection: {} {}", event.code, event.message)};
      }
      if (message.opcode != ws::Opcode::kText) continue;
      KDB_ASSIGN_OR_RETURN(const json::value document, ParseJson(message.payload));
      if (!document.is_object()) continue;
      const json::object& root = document.get_object();
      if (StringMember(root, "type") == "auth_success") {
        user_ = StringMember(root, "user");
        return Status::Ok();
      }
      if (StringMember(root, "type") == "auth_error") {
        return {ErrorCode::kUnauthorized,
                fmt::format("Unauthorized: {}", StringMember(root, "message"))};
      }
    }
    KDB_ASSIGN_OR_RETURN(const Socket::Arrival arrival,
                         socket_.Read(buffer, sizeof buffer, deadline));
    // Read does not time out while bytes keep coming.
    if (arrival.kind == Socket::Arrival::Kind::kTimeout || Clock::now() > deadline) {
      return {ErrorCode::kTimeout, "the server did not accept the token in time"};
    }
    if (arrival.kind == Socket::Arrival::Kind::kEnd) {
      return {ErrorCode::kUnavailable, "the server closed the connection"};
    }
    last_heard_ = Clock::now();
    KDB_RETURN_IF_ERROR(reader_.Feed({buffer, arrival.bytes}));
  }
}

Status LiveConnection::Subscribe(std::string_view id, std::string_view sql,
                                 const SubscribeOptions& options) {
  std::string text =
      fmt::format(R"({{"type":"subscribe","subscription":{{"id":{},"sql":{},"options":)",
                  JsonText(id), JsonText(sql));
  if (!options.snapshot && !options.from) {
    text += "null";
  } else {
    std::string members;
    const auto add = [&members](const char* name, const std::optional<int64_t>& value) {
      if (value) members += fmt::format("{}\"{}\":{}", members.empty() ? "" : ",", name, *value);
    };
    add("batch_size", options.batch_size);
    add("last_rows", options.last_rows);
    add("from", options.from);
    text += "{" + members + "}";
  }
  if (!options.namespace_id.empty()) text += ",\"namespace\":" + JsonText(options.namespace_id);
  if (options.replaces) text += ",\"replaces\":true";
  return SendText(text + "}}");
}

Status LiveConnection::Unsubscribe(std::string_view id) {
  return SendFrame(ws::Opcode::kText,
                   fmt::format(R"({{"type":"unsubscribe","subscription_id":{}}})", JsonText(id)),
                   std::min(kGoodbye, timeouts_.send));
}

Status LiveConnection::Ping() { return SendText(R"({"type":"ping","reply":true})"); }

Status LiveConnection::SendText(std::string_view text) {
  return SendFrame(ws::Opcode::kText, text, timeouts_.send);
}

Status LiveConnection::SendFrame(ws::Opcode opcode, std::string_view payload,
                                 std::chrono::milliseconds limit) {
  std::string frame;
  ws::AppendMaskedFrame(&frame, opcode, payload, Random<uint32_t>());
  return socket_.Write(frame, In(limit));
}

Result<Socket::Arrival> LiveConnection::Receive(Deadline deadline, int interrupt_fd) {
  using Kind = Socket::Arrival::Kind;
  char buffer[16384];
  for (;;) {
    // Keep-alive: send a ping after a silence, and end the connection after a longer one.
    const Deadline check =
        ping_pending_ ? last_ping_ + timeouts_.pong : last_heard_ + timeouts_.keepalive;
    KDB_ASSIGN_OR_RETURN(
        const Socket::Arrival arrival,
        socket_.Read(buffer, sizeof buffer, std::min(deadline, check), interrupt_fd));
    if (arrival.kind == Kind::kData) {
      last_heard_ = Clock::now();
      ping_pending_ = false;
      KDB_RETURN_IF_ERROR(reader_.Feed({buffer, arrival.bytes}));
      return arrival;
    }
    if (arrival.kind != Kind::kTimeout || Clock::now() >= deadline) return arrival;
    if (ping_pending_) return Socket::Arrival{Kind::kEnd};
    KDB_RETURN_IF_ERROR(SendFrame(ws::Opcode::kPing, {}, timeouts_.send));
    last_ping_ = Clock::now();
    ping_pending_ = true;
  }
}

Result<LiveEvent> LiveConnection::Next(Deadline deadline, int interrupt_fd) {
  if (closed_) return Broken("the connection is closed");
  for (;;) {
    WsMessage message;
    while (reader_.Next(&message)) {
      std::optional<LiveEvent> event;
      KDB_RETURN_IF_ERROR(OnMessage(std::move(message), &event));
      if (event) return std::move(*event);
    }
    Result<Socket::Arrival> arrival = Receive(deadline, interrupt_fd);
    LiveEvent event;
    if (!arrival.ok() || arrival->kind == Socket::Arrival::Kind::kEnd) {
      closed_ = true;
      return Broken(arrival.ok() ? "the connection ended"
                                 : std::string(arrival.status().message()));
    }
    if (arrival->kind == Socket::Arrival::Kind::kTimeout) return event;
    if (arrival->kind == Socket::Arrival::Kind::kInterrupted) {
      event.kind = LiveEvent::Kind::kInterrupted;
      return event;
    }
  }
}

Status LiveConnection::OnMessage(WsMessage message, std::optional<LiveEvent>* event) {
  switch (message.opcode) {
    case ws::Opcode::kPing:
      return SendFrame(ws::Opcode::kPong, message.payload, timeouts_.send);
    case ws::Opcode::kClose:
      closed_ = true;
      *event = Closed(message);
      // The close is over whether or not the echo arrives.
      if (!SendFrame(ws::Opcode::kClose, ws::ClosePayload(message.close_code, {}), kGoodbye).ok())
        socket_.Close();
      return Status::Ok();
    case ws::Opcode::kBinary: {
      std::string text;
      switch (
          InflateGzip(message.payload, static_cast<size_t>(WsReader::kMaxMessageBytes), &text)) {
        case InflateOutcome::kOk:
          return OnText(text, event);
        case InflateOutcome::kMalformed:
          return Status(ErrorCode::kUnavailable, "a compressed message is damaged");
        case InflateOutcome::kTooLarge:
          return Status(ErrorCode::kUnavailable, "a compressed message is too large");
      }
      return Status::Ok();
    }
    case ws::Opcode::kText:
      return OnText(message.payload, event);
    default:
      return Status::Ok();
  }
}

Status LiveConnection::OnText(std::string_view text, std::optional<LiveEvent>* event) {
  KDB_ASSIGN_OR_RETURN(json::value document, ParseJson(text));
  if (!document.is_object()) return Status::Ok();
  json::object& root = document.get_object();
  const std::string_view type = StringMember(root, "type");
  LiveEvent next;
  next.subscription_id = StringMember(root, "subscription_id");
  if (type == "subscription_ack") {
    next.kind = LiveEvent::Kind::kAck;
    next.total_rows = IntMember(root, "total_rows");
    next.replaces = BoolMember(root, "replaces");
    if (const json::array* schema = ArrayMember(root, "schema")) {
      next.columns = ReadColumns(*schema);
    }
    ReadBatchControl(root, &next);
  } else if (type == "initial_data_batch") {
    next.kind = LiveEvent::Kind::kBatch;
    ReadBatchControl(root, &next);
    if (next.has_more) {
      const json::object* control = ObjectMember(root, "batch_control");
      KDB_RETURN_IF_ERROR(SendText(
          fmt::format(R"({{"type":"next_batch","subscription_id":{},"last_seq_id":{}}})",
                      JsonText(next.subscription_id), IntMember(*control, "last_seq_id"))));
    }
    next.rows = TakeArray(&root, "rows");
  } else if (type == "change") {
    const std::string_view change = StringMember(root, "change_type");
    if (change != "insert" && change != "update" && change != "delete")
      return ExecutionError(
          fmt::format("the server sent a change of the unknown type '{}'", change));
    next.kind = change == "insert"   ? LiveEvent::Kind::kInsert
                : change == "update" ? LiveEvent::Kind::kUpdate
                                     : LiveEvent::Kind::kDelete;
    next.rows = TakeArray(&root, "rows");
    next.old_values = TakeArray(&root, "old_values");
    next.has_more = BoolMember(root, "has_more");
  } else if (type == "schema_change") {
    next.kind = LiveEvent::Kind::kColumns;
    if (const json::array* schema = ArrayMember(root, "schema")) {
      next.columns = ReadColumns(*schema);
    }
  } else if (type == "pong") {
    next.kind = LiveEvent::Kind::kPong;
  } else if (type == "error") {
    next.kind = LiveEvent::Kind::kError;
    next.code = StringMember(root, "code");
    next.message = StringMember(root, "message");
  } else {
    return Status::Ok();  // types of later versions
  }
  *event = std::move(next);
  return Status::Ok();
}

void LiveConnection::Close() {
  if (!closed_ && socket_.IsOpen()) {
    closed_ = true;
    // Nobody waits for an answer, so a failure changes nothing.
    static_cast<void>(
        SendFrame(ws::Opcode::kClose, ws::ClosePayload(ws::kNormalClosure, {}), kGoodbye).ok());
  }
  socket_.Close();
}

int64_t SeqOf(const boost::json::value& row) {
  const std::string_view text = row.is_object() ? StringMember(row.get_object(), "_seq") : "";
  int64_t seq = 0;
  std::from_chars(text.data(), text.data() + text.size(), seq);
  return seq;
}

}  // namespace kalamdb::client
