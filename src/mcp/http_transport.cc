// Streamable HTTP with a thread for each connection. POST brings a message and gets its answer, GET
// is a session's stream of notifications, DELETE ends a session. The database judges the token of
// every request; this program has no credentials of its own here.
#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/ascii.h"
#include "client/json.h"
#include "client/server_error.h"
#include "mcp/callers.h"
#include "mcp/http_request.h"
#include "mcp/http_sessions.h"
#include "mcp/threads.h"
#include "mcp/transports.h"
#include "mcp/waiting_room.h"

namespace kalamdb::mcp {
namespace {

using std::chrono::seconds;

constexpr size_t kConnections = 128;           // whose first request has arrived
constexpr size_t kConnectionsOfAddress = 64;   // of another machine
constexpr size_t kWaiting = 48;                // connections whose first request has not arrived
constexpr size_t kStrangersOfAddress = 32;     // first requests whose token is being checked
constexpr size_t kKeptOfUser = 8, kKept = 64;  // connections that stay open after their request
constexpr size_t kRequestsOfUser = 32;         // at a time, streams included
// Waiting connections have threads of their own, and so have as many evicted ones while they end.
constexpr size_t kThreads = kConnections + 2 * kWaiting;
constexpr seconds kRequestTime{10};  // from its first byte to its last
constexpr seconds kIdleTime{30};     // between requests of a caller who has shown a token
constexpr seconds kWriteTime{10};
constexpr seconds kStreamSilence{15};
constexpr seconds kBetweenTokenChecks{10};  // of a stream
constexpr seconds kBetweenSweeps{60};

// What all connections share.
struct Shared {
  Service& service;
  const HttpOptions& options;
  const int stop;
  HttpSessions sessions = {};
  Quota requests{kRequestsOfUser, kConnections};
  Quota connections{kConnections, kConnections};
  Quota addresses{kConnectionsOfAddress, kConnections};
  WaitingRoom waiting_room{kWaiting};
  Quota strangers{kStrangersOfAddress, kConnections};
  Quota kept{kKeptOfUser, kKept};
  TokenThrottle throttle = {};
};

std::string_view Reason(int status) {
  constexpr std::pair<int, std::string_view> kReasons[] = {{200, "OK"},
                                                           {202, "Accepted"},
                                                           {400, "Bad Request"},
                                                           {401, "Unauthorized"},
                                                           {403, "Forbidden"},
                                                           {404, "Not Found"},
                                                           {405, "Method Not Allowed"},
                                                           {413, "Content Too Large"},
                                                           {415, "Unsupported Media Type"},
                                                           {429, "Too Many Requests"}};
  for (const auto& [code, reason] : kReasons) {
    if (code == status) return reason;
  }
  return "Service Unavailable";
}

bool IsRefusal(const client::HttpResponse& answer) {
  return answer.status == 401 || answer.status == 403;
}

// Without a session, the status tells of errors of the protocol too.
int StatelessStatus(RpcCode code) {
  if (code == RpcCode::kMethodNotFound) return 404;
  return code == RpcCode::kUnsupportedVersion ? 400 : 200;
}

// Proxies may act on these headers, so they have to say what the body says.
bool HeadersMatch(const IncomingRequest& request, const Message& message) {
  const std::string_view name = request.Header("mcp-name");
  const bool named = message.method == "tools/call" || message.method == "resources/read";
  const char* member = message.method == "tools/call" ? "name" : "uri";
  // What is not plain ASCII comes in base64; no tool has such a name, and URIs are percent-encoded.
  return request.Header("mcp-protocol-version") == message.version &&
         request.Header("mcp-method") == message.method &&
         (!named || name == client::StringMember(message.params, member));
}

class Connection {
 public:
  Connection(Shared* shared, int fd, const IpAddress& peer)
      : shared_(*shared), fd_(fd), peer_(peer), socket_(client::Socket::Adopt(fd)) {
    shared_.waiting_room.Enter(fd_, peer_.Network().ToString());
  }
  ~Connection() { shared_.waiting_room.Leave(fd_); }

  void Serve() {
    const bool arrived = Read(kRequestTime);
    if (!shared_.waiting_room.Leave(fd_)) return TurnAway();
    if (!arrived) return;
    if (!Admit()) return TurnAway();
    do {
      Route();
    } while (request_.keep_alive && Read(kIdleTime));
  }

  void TurnAway() {
    request_.keep_alive = false;
    Refuse(503, "Too many connections.", RpcCode::kInternalError);
  }

 private:
  // False: there are too many connections. A peer on this machine may be a proxy for all users, so
  // its address is bounded only in those without a token.
  bool Admit() {
    const std::string network = peer_.Network().ToString();
    of_all_ = shared_.connections.Take({});
    if (!peer_.loopback()) of_address_ = shared_.addresses.Take(network);
    of_stranger_ = shared_.strangers.Take(network);
    return of_all_ != nullptr && of_stranger_ != nullptr &&
           (peer_.loopback() || of_address_ != nullptr);
  }

  void Refuse(int status, std::string_view why, RpcCode code = RpcCode::kInvalidRequest) {
    Write(status, ErrorReply(id_, code, why).text);
  }

  bool Read(seconds patience) {
    request_ = {};
    headers_.clear();
    id_ = nullptr;
    RequestReader reader(kMaxMessageBytes);
    bool begun = !input_.empty();
    client::Deadline deadline = client::In(begun ? kRequestTime : patience);
    for (;;) {
      const RequestReader::State state = reader.Feed(&input_);
      if (state == RequestReader::State::kComplete) break;
      if (state != RequestReader::State::kIncomplete) {
        const bool large = state == RequestReader::State::kTooLarge;
        Refuse(large ? 413 : 400, large ? "The request is too large." : "This is no HTTP request.");
        Drain(deadline);
        return false;
      }
      if (!Receive(deadline)) return false;
      if (!std::exchange(begun, true)) deadline = client::In(kRequestTime);
    }
    request_ = reader.Take();
    return true;
  }

  bool Receive(client::Deadline deadline) {
    char buffer[16384];
    const auto arrival = socket_.Read(buffer, sizeof buffer, deadline, shared_.stop);
    if (!arrival.ok() || arrival->kind != client::Socket::Arrival::Kind::kData) return false;
    input_.append(buffer, arrival->bytes);
    return client::Clock::now() < deadline;
  }

  // Closing with unread input would reset the connection before the client has read the refusal.
  void Drain(client::Deadline deadline) {
    shutdown(fd_, SHUT_WR);
    while (Receive(deadline)) input_.clear();
  }

  bool Put(std::string_view bytes) {
    if (socket_.Write(bytes, client::In(kWriteTime), shared_.stop).ok()) return true;
    request_.keep_alive = false;
    return false;
  }

  [[nodiscard]] std::string Head(int status) const {
    return fmt::format("HTTP/1.1 {} {}\r\nCache-Control: no-store\r\n{}{}", status, Reason(status),
                       request_.keep_alive ? "" : "Connection: close\r\n", headers_);
  }

  void Write(int status, std::string_view body) {
    Put(fmt::format("{}{}Content-Length: {}\r\n\r\n{}", Head(status),
                    body.empty() ? "" : "Content-Type: application/json\r\n", body.size(), body));
  }

  // The first event begins the stream, which lasts until the connection ends.
  bool Event(std::string_view message) {
    if (!std::exchange(streaming_, true)) {
      request_.keep_alive = false;
      kept_ = nullptr;
      if (!Put(Head(200) + "Content-Type: text/event-stream\r\nX-Accel-Buffering: no\r\n\r\n")) {
        return false;
      }
    }
    return Put(message.empty() ? ":\n\n" : fmt::format("event: message\ndata: {}\n\n", message));
  }

  void Route() {
    // The connection is closed after the answer unless the request has a valid token.
    const bool keep_alive = std::exchange(request_.keep_alive, false);
    if (request_.headers.contains("origin")) {
      const std::string_view origin = request_.Header("origin");
      const std::vector<std::string>& allowed = shared_.options.origins;
      if (!std::ranges::contains(allowed, origin)) {
        return Refuse(403, "Pages of this origin are not allowed (--allow-origin).");
      }
      headers_ = fmt::format(
          "Access-Control-Allow-Origin: {}\r\nAccess-Control-Expose-Headers: Mcp-Session-Id\r\n",
          origin);
    }
    if (request_.target.substr(0, request_.target.find('?')) != "/mcp") {
      return Refuse(404, "The endpoint is /mcp.");
    }
    const std::string& method = request_.method;
    if (method == "OPTIONS") {
      headers_ +=
          "Access-Control-Allow-Methods: GET, POST, DELETE\r\nAccess-Control-Allow-Headers: "
          "Authorization, Content-Type, Last-Event-ID, Mcp-Method, Mcp-Name, Mcp-Protocol-Version, "
          "Mcp-Session-Id\r\n";
      return Write(200, {});
    }
    if (const Status status = Identify(); !status.ok()) {
      if (status.code() == ErrorCode::kTooMany) {
        headers_ += "Retry-After: 1\r\n";
        return Refuse(429, status.message());
      }
      if (status.code() != ErrorCode::kUnauthorized) {
        return Refuse(503, status.message(), RpcCode::kInternalError);
      }
      headers_ += "WWW-Authenticate: Bearer realm=\"kalamdb\"\r\n";
      return Refuse(401, status.message());
    }
    const Quota::Slot slot = shared_.requests.Take(user_);
    if (slot == nullptr) {
      return Refuse(429, fmt::format("{} of your requests are running already.", kRequestsOfUser));
    }
    of_stranger_ = kept_ = nullptr;
    if (keep_alive) kept_ = shared_.kept.Take(user_);
    request_.keep_alive = kept_ != nullptr;
    Status status;
    if (method == "POST") {
      status = Post();
    } else if (method == "GET" && request_.headers.contains("mcp-session-id")) {
      status = Stream();
    } else if (method == "DELETE") {
      status = EndSession();
    } else {
      headers_ += "Allow: POST\r\n";
      Refuse(405, "Send messages with POST.");
    }
    if (status.ok()) return;
    if (status.code() == ErrorCode::kNotFound) return Refuse(404, status.message());
    if (status.code() == ErrorCode::kInvalidInput) return Refuse(400, status.message());
    Refuse(503, status.message(), RpcCode::kInternalError);
  }

  // Sets token_, forwarded_ and user_. kTooMany: the caller's address has sent too many bad tokens.
  Status Identify() {
    constexpr std::string_view kScheme = "bearer ";
    const std::string_view header = request_.Header("authorization");
    if (AsciiLower(header.substr(0, kScheme.size())) != kScheme) {
      return Unauthorized("Send an access token of the database as Authorization: Bearer.");
    }
    token_ = Trim(header.substr(kScheme.size()));
    const IpAddress caller = CallerBehind(peer_, request_.Header("x-forwarded-for"));
    const std::string network = caller.Network().ToString();
    if (!shared_.throttle.Allows(network)) {
      return {ErrorCode::kTooMany, "Too many tokens from your address were refused."};
    }
    forwarded_ = caller.loopback() ? "" : fmt::format("X-Forwarded-For: {}\r\n", caller.ToString());
    KDB_ASSIGN_OR_RETURN(const client::HttpResponse answer, AskWhoCalls());
    const Result<boost::json::value> document = client::ParseJson(answer.body);
    const boost::json::object* user = answer.status == 200 && document.ok() && document->is_object()
                                          ? client::ObjectMember(document->get_object(), "user")
                                          : nullptr;
    if (answer.status == 429) return {ErrorCode::kTooMany, client::ErrorText(answer.body)};
    if (user == nullptr) {
      if (answer.status < 500) shared_.throttle.CountRefusal(network);
      return {IsRefusal(answer) ? ErrorCode::kUnauthorized : ErrorCode::kUnavailable,
              client::ErrorText(answer.body)};
    }
    // A new account with the name of a dropped one is somebody else.
    user_ = fmt::format("{} {}", client::StringMember(*user, "id"),
                        client::StringMember(*user, "created_at"));
    return {};
  }

  Result<client::HttpResponse> AskWhoCalls() {
    client::HttpRequest ask;
    ask.headers = forwarded_;
    ask.path = "/v1/api/auth/me";
    ask.bearer = token_;
    ask.idempotent = true;
    return shared_.service.Send(ask, shared_.stop, Service::OverRate::kAnswer);
  }

  // Sends events until the database refuses the token of this request. It asks again when the
  // session has got another token, because the subscriptions then go on without this one.
  Sender EventsWhileValid(const Account* account) {
    return [this, account, beside = token_,
            due = client::In(kBetweenTokenChecks)](std::string_view message) mutable {
      if (std::string now = account->token(); now != beside || client::Clock::now() >= due) {
        const Result<client::HttpResponse> answer = AskWhoCalls();
        if (answer.ok() && IsRefusal(*answer)) return false;
        if (answer.ok() && answer->status == 200) beside = std::move(now);
        due = client::In(kBetweenTokenChecks);
      }
      return Event(message);
    };
  }

  [[nodiscard]] Result<std::shared_ptr<HttpSession>> NewSession() const {
    auto session = std::make_shared<HttpSession>();
    KDB_ASSIGN_OR_RETURN(session->ended, Signal::Make());
    KDB_ASSIGN_OR_RETURN(
        session->peer,
        Peer::Make(std::make_unique<Account>(&shared_.service, user_, token_), kStreamSilence));
    session->peer->account()->SetHeaders(forwarded_);
    return session;
  }

  Result<std::shared_ptr<HttpSession>> NamedSession() {
    const std::string id(request_.Header("mcp-session-id"));
    const std::string_view version = request_.Header("mcp-protocol-version");
    if (id.empty()) {
      return Status(ErrorCode::kInvalidInput, "Mcp-Session-Id is missing; begin with initialize.");
    }
    if (!version.empty() && !IsSessionVersion(version)) {
      return Status(ErrorCode::kInvalidInput, "Unsupported MCP-Protocol-Version.");
    }
    std::shared_ptr<HttpSession> session = shared_.sessions.Find(id, user_);
    if (session == nullptr) return NotFound("Unknown session; begin a new one with initialize.");
    session->peer->account()->SetToken(token_);
    session->peer->account()->SetHeaders(forwarded_);
    return session;
  }

  // Work for this connection ends with the connection, the session and the program.
  [[nodiscard]] Status Tie(const Signal& work, const HttpSession& session) const {
    KDB_RETURN_IF_ERROR(work.RaiseAtHangUp(fd_));
    KDB_RETURN_IF_ERROR(work.RaiseWith(session.ended->fd()));
    return work.RaiseWith(shared_.stop);
  }

  Status Post() {
    if (!AsciiLower(request_.Header("content-type")).starts_with("application/json")) {
      Refuse(415, "Content-Type must be application/json.");
      return {};
    }
    const Message message = ParseMessage(request_.body);
    id_ = message.id;
    if (message.kind == Message::Kind::kInvalid) {
      Write(400, message.refusal.text);
      return {};
    }
    if (message.kind != Message::Kind::kRequest) {
      if (request_.headers.contains("mcp-session-id")) {
        KDB_ASSIGN_OR_RETURN(const auto session, NamedSession());
        session->peer->OnNotification(message);
      }
      Write(202, {});
      return {};
    }
    const bool stateless = !message.version.empty();
    if (stateless && !HeadersMatch(request_, message)) {
      Refuse(400, "MCP-Protocol-Version, Mcp-Method and Mcp-Name must match the body.",
             RpcCode::kHeaderMismatch);
      return {};
    }
    const bool opens = !stateless && message.method == "initialize";
    // A request that stands alone has a session for as long as it runs.
    KDB_ASSIGN_OR_RETURN(const auto session, stateless || opens ? NewSession() : NamedSession());
    KDB_ASSIGN_OR_RETURN(const Peer::Running running, session->peer->Admit(message));
    KDB_RETURN_IF_ERROR(Tie(*running, *session));
    if (opens) {
      KDB_ASSIGN_OR_RETURN(const std::string id, shared_.sessions.Add(session));
      headers_ += fmt::format("Mcp-Session-Id: {}\r\n", id);
    }
    const Reply reply =
        session->peer->Respond(message, running, EventsWhileValid(session->peer->account()));
    if (streaming_) {
      Event(reply.text);
    } else {
      Write(stateless ? StatelessStatus(reply.code) : 200, reply.text);
    }
    return {};
  }

  Status Stream() {
    KDB_ASSIGN_OR_RETURN(const auto session, NamedSession());
    KDB_ASSIGN_OR_RETURN(const std::shared_ptr<const Signal> end, Signal::Make());
    KDB_RETURN_IF_ERROR(Tie(*end, *session));
    {
      const std::lock_guard lock(session->mutex);
      if (const auto before = session->stream.lock()) before->Raise();
      session->stream = end;
    }
    if (Event({})) {
      session->peer->Deliver(EventsWhileValid(session->peer->account()), end->fd());
    }
    return {};
  }

  Status EndSession() {
    KDB_RETURN_IF_ERROR(NamedSession().status());
    shared_.sessions.End(std::string(request_.Header("mcp-session-id")));
    Write(200, {});
    return {};
  }

  Shared& shared_;
  const int fd_;
  const IpAddress peer_;
  client::Socket socket_;
  // The slots are declared after the socket, so they are free before the peer sees it close.
  Quota::Slot of_all_, of_address_;
  Quota::Slot of_stranger_;  // until the first token is accepted
  Quota::Slot kept_;         // the right to wait for a further request
  std::string input_;
  bool streaming_ = false;
  // Of the current request.
  IncomingRequest request_;
  std::string headers_;  // of its answer
  boost::json::value id_;
  std::string token_;
  std::string forwarded_;  // the header that names the caller to the database, or nothing
  std::string user_;
};

Result<FileDescriptor> OpenListener(const client::Endpoint& address) {
  const auto failed = [&](const char* why) {
    return Status(ErrorCode::kUnavailable,
                  fmt::format("cannot listen on {}: {}", address.Authority(), why));
  };
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int rc =
      getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &list);
  if (rc != 0) return failed(gai_strerror(rc));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> first(list, freeaddrinfo);
  FileDescriptor listener(socket(first->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!listener.open()) return failed(std::strerror(errno));
  const int one = 1;
  setsockopt(listener.fd(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  if (bind(listener.fd(), first->ai_addr, first->ai_addrlen) != 0 ||
      listen(listener.fd(), SOMAXCONN) != 0) {
    return failed(std::strerror(errno));
  }
  return listener;
}

}  // namespace

Status ServeHttp(Service* service, const HttpOptions& options, int stop) {
  KDB_ASSIGN_OR_RETURN(const FileDescriptor listener, OpenListener(options.address));
  options.on_listening();
  Shared shared{*service, options, stop};
  Threads threads(kThreads);
  while (Await(stop, listener.fd(), client::In(kBetweenSweeps)) != Awaited::kFirst) {
    shared.sessions.EndIdle();
    sockaddr_storage peer{};
    socklen_t size = sizeof peer;
    const int fd = accept4(listener.fd(), reinterpret_cast<sockaddr*>(&peer), &size,
                           SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) {
      // Without a free descriptor the listener stays readable.
      if (errno != EAGAIN) PauseUntil(client::In(std::chrono::milliseconds(100)), stop);
      continue;
    }
    const auto connection =
        std::make_shared<Connection>(&shared, fd, IpAddress::FromSockaddr(peer));
    if (!threads.Start([connection] { connection->Serve(); })) connection->TurnAway();
  }
  return {};
}

}  // namespace kalamdb::mcp
