// Listening, handing sockets to the loops, and stopping.
#include "server/http_server.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>

#include "server/file_budget.h"
#include "server/http_connection.h"
#include "server/io_loop.h"
#include "server/server_context.h"
#include "server/ws_connection.h"

namespace kalamdb::server {

namespace {

constexpr int64_t kGraceBeforeNextMillis = 1000;
constexpr int kAcceptsPerTurn = 64;
constexpr int64_t kBetweenWarningsMillis = 60'000;

Result<net::Socket> Listen(const std::string& host, uint16_t port, int backlog) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  const std::string service = std::to_string(port);
  const int rc = getaddrinfo(host.empty() ? nullptr : host.c_str(), service.c_str(), &hints, &list);
  if (rc != 0) {
    return InvalidOperation(
        fmt::format("cannot resolve server.host '{}': {}", host, gai_strerror(rc)));
  }
  std::string why = "no address";
  net::Socket listening;
  // A name with both kinds of address binds the IPv4 one, which is what clients of `localhost` try
  // last or only.
  for (const int family : {AF_INET, AF_INET6}) {
    for (const addrinfo* a = list; a && !listening.open(); a = a->ai_next) {
      if (a->ai_family != family) continue;
      net::Socket socket(::socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
      if (!socket.open()) {
        why = std::strerror(errno);
        continue;
      }
      const int one = 1;
      setsockopt(socket.fd(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
      // Accepted sockets inherit it.
      setsockopt(socket.fd(), IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
      if (::bind(socket.fd(), a->ai_addr, a->ai_addrlen) == 0 &&
          ::listen(socket.fd(), backlog) == 0) {
        listening = std::move(socket);
      } else {
        why = std::strerror(errno);
      }
    }
  }
  freeaddrinfo(list);
  if (!listening.open()) {
    return InvalidOperation(fmt::format("cannot listen on {}:{}: {}", host, port, why));
  }
  return listening;
}

Status OutOfDescriptors() {
  return InternalError(fmt::format("cannot wait for sockets: {}", std::strerror(errno)));
}

uint16_t BoundPort(int fd) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0) return 0;
  return ntohs(address.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6*>(&address)->sin6_port
                                             : reinterpret_cast<sockaddr_in*>(&address)->sin_port);
}

// Accepts on the first loop and deals sockets out in turn, so that few connections spread evenly
// too (the kernel's own spreading, SO_REUSEPORT, goes by a hash and leaves cores idle with a
// handful of clients).
class Acceptor final : private net::Pollable, private Deadline {
 public:
  Acceptor(net::Socket socket, Wire wire, std::vector<std::shared_ptr<IoLoop>>* loops,
           ServerContext* context)
      : loops_(loops), context_(context), wire_(wire), socket_(std::move(socket)) {}

  // Before the loops run.
  [[nodiscard]] bool Begin() { return own_loop()->poller().Add(socket_.fd(), this); }
  // The acceptor's loop.
  void End(OpenSockets* left) {
    own_loop()->poller().Remove(socket_.fd());
    if (left != nullptr) (wire_ == Wire::kHttp ? left->http : left->postgres) = std::move(socket_);
    socket_.Close();
    own_loop()->Disarm(this);
  }

 private:
  void OnEvents(uint32_t) override { Accept(); }
  void OnDeadline(DeadlineClass) override { Accept(); }
  [[nodiscard]] IoLoop* own_loop() const { return (*loops_)[0].get(); }

  void Accept() {
    try {
      AcceptAll();
    } catch (const std::exception& e) {
      // Probably out of memory for a new connection. Existing connections have priority.
      own_loop()->ReportFailure(e.what());
      own_loop()->Arm(this, DeadlineClass::kAcceptPause);
    }
  }
  void AcceptAll() {
    for (int i = 0; socket_.open(); ++i) {
      // Epoll reports waiting connections only once. So continue later, after other sockets had a turn.
      if (i == kAcceptsPerTurn) return own_loop()->Post([this] { Accept(); });
      sockaddr_storage peer{};
      socklen_t size = sizeof peer;
      const int fd = ::accept4(socket_.fd(), reinterpret_cast<sockaddr*>(&peer), &size,
                               SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (fd < 0) {
        if (errno == EAGAIN || errno == EWOULDBLOCK) return;
        if (errno == EINTR || errno == ECONNABORTED) continue;
        Warn(std::strerror(errno));
        return own_loop()->Arm(this, DeadlineClass::kAcceptPause);
      }
      const size_t open = Open();
      if (open >= context_->max_sockets) Warn("every connection is taken");
      if (open >= context_->max_sockets + kSocketsForRefusals) {
        ::close(fd);
        continue;
      }
      if (open >= context_->connections_peak) context_->connections_peak = open + 1;
      const IpAddress address = IpAddress::FromSockaddr(peer);
      IoLoop* loop = (*loops_)[next_++ % loops_->size()].get();
      if (loop->InThread()) {
        loop->Adopt(fd, address, wire_, open);
      } else {
        ++handed_over_;
        loop->Post([this, loop, fd, address, open] {
          --handed_over_;  // first, because Adopt may run out of memory
          loop->Adopt(fd, address, wire_, open);
        });
      }
    }
  }
  [[nodiscard]] size_t Open() const {
    size_t open = handed_over_;
    for (const auto& loop : *loops_) open += loop->connections();
    return open;
  }
  // Rate-limited, so that a flood of connections does not flood the log.
  void Warn(std::string_view why) {
    const int64_t now = IoLoop::NowMillis();
    if (now < next_warning_) return;
    next_warning_ = now + kBetweenWarningsMillis;
    context_->deps.log->Warn("server", "connections are refused: {} ({} are open)", why, Open());
  }

  std::vector<std::shared_ptr<IoLoop>>* const loops_;
  ServerContext* const context_;
  const Wire wire_;
  net::Socket socket_;
  std::atomic<size_t> handed_over_{0};
  size_t next_ = 0;
  int64_t next_warning_ = 0;
};

}  // namespace

struct HttpServer::Impl {
  explicit Impl(const ServerDeps& deps) : context(deps) {}
  ServerContext context;
  std::vector<std::shared_ptr<IoLoop>> loops;
  std::vector<std::unique_ptr<Acceptor>> acceptors;
  uint16_t port = 0;
  bool stopped = false;
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

HttpServer::~HttpServer() { Stop(); }

Result<std::unique_ptr<HttpServer>> HttpServer::Start(const ServerDeps& deps,
                                                      OpenSockets* inherited) {
  auto impl = std::make_unique<Impl>(deps);
  ServerContext& context = impl->context;
  const ServerConfig& config = *deps.config;
  KDB_ASSIGN_OR_RETURN(context.proxies,
                       net::ProxyRules::Parse(config.security.trusted_proxy_ranges));
  OpenSockets sockets = inherited == nullptr ? OpenSockets() : std::move(*inherited);
  if (!sockets.http.open()) {
    KDB_ASSIGN_OR_RETURN(
        sockets.http, Listen(config.server.host, config.server.port, config.performance.backlog));
  }
  impl->port = BoundPort(sockets.http.fd());
  context.api_address = fmt::format("{}:{}", config.server.host, impl->port);
  const unsigned threads = std::max(1U, config.io_threads());
  for (unsigned i = 0; i < threads; ++i) {
    impl->loops.push_back(std::make_shared<IoLoop>(static_cast<int>(i), &context));
    if (!impl->loops.back()->poller().ok()) return OutOfDescriptors();
  }
  impl->acceptors.push_back(
      std::make_unique<Acceptor>(std::move(sockets.http), Wire::kHttp, &impl->loops, &context));
  if (deps.postgres != nullptr) {
    if (!sockets.postgres.open()) {
      KDB_ASSIGN_OR_RETURN(sockets.postgres, Listen(config.server.host, config.postgres.port,
                                                    config.performance.backlog));
      net::KeepAlive(sockets.postgres.fd());
    }
    impl->acceptors.push_back(std::make_unique<Acceptor>(std::move(sockets.postgres),
                                                         Wire::kPostgres, &impl->loops, &context));
  }
  for (const auto& acceptor : impl->acceptors) {
    if (!acceptor->Begin()) return OutOfDescriptors();
  }
  for (size_t i = 0; i < sockets.connections.size(); ++i) {
    IoLoop* const loop = impl->loops[i % threads].get();
    loop->Post(
        [loop, parked = std::make_shared<ParkedConnection>(std::move(sockets.connections[i]))] {
          HttpConnection::Resume(loop, std::move(*parked));
        });
  }
  for (const auto& loop : impl->loops) loop->Start();
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

void HttpServer::Stop(OpenSockets* left) {
  if (impl_->stopped) return;
  impl_->stopped = true;
  impl_->context.phase = left != nullptr ? ServerPhase::kChangingRole : ServerPhase::kEnding;
  for (const auto& acceptor : impl_->acceptors) {
    impl_->loops[0]->Post([a = acceptor.get(), left] { a->End(left); });
  }
  for (const auto& loop : impl_->loops) loop->Post([l = loop.get()] { l->BeginShutdown(); });
  const int64_t until =
      IoLoop::NowMillis() + (left == nullptr ? kEndingGraceMillis : kGraceBeforeNextMillis);
  for (const auto& loop : impl_->loops) {
    loop->WaitUntilEmpty(std::max<int64_t>(0, until - IoLoop::NowMillis()));
  }
  for (const auto& loop : impl_->loops) loop->StopAndJoin();
  impl_->acceptors.clear();
  if (left == nullptr) return;
  for (const auto& loop : impl_->loops) {
    for (ParkedConnection& parked : loop->TakeParked())
      left->connections.push_back(std::move(parked));
  }
}

void HttpServer::EndSessions() {
  for (const auto& loop : impl_->loops) {
    loop->Post([l = loop.get()] { l->BeginShutdown(/*sessions_only=*/true); });
  }
}

void HttpServer::OnRightsChanged(std::string_view user) {
  if (const auto& port = impl_->context.deps.postgres) port->OnRightsChanged(user);
}

uint16_t HttpServer::port() const { return impl_->port; }
live::Loop* HttpServer::loop(int index) { return impl_->loops[static_cast<size_t>(index)].get(); }

ServerStats HttpServer::stats() const {
  ServerStats s;
  for (const auto& loop : impl_->loops) {
    s.connections += loop->connections();
    s.requests += loop->requests();
    s.live_delays.Add(loop->live_delays().Recent(impl_->context.deps.clock->MonotonicMicros()));
  }
  const ServerContext& c = impl_->context;
  s.connections_peak = c.connections_peak.load();
  s.websockets = c.websockets.load();
  s.websockets_peak = c.websockets_peak.load();
  s.slow_clients_closed = c.slow_clients_closed.load();
  if (c.deps.tls) s.certificate_expires_seconds = c.deps.tls->expires_seconds();
  s.connection_bytes =
      (s.connections - std::min(s.connections, s.websockets)) * sizeof(HttpConnection) +
      s.websockets * sizeof(WsConnection);
  if (c.deps.postgres != nullptr) s.session_bytes = c.deps.postgres->memory_bytes();
  return s;
}

void HttpServer::ReleaseMemory() {
  const int64_t now = IoLoop::NowMillis();
  impl_->context.clients->Trim(now);
  // The last owner breaks the promise, which ends the wait.
  auto released = std::make_shared<std::promise<void>>();
  const std::future<void> all_released = released->get_future();
  for (const auto& loop : impl_->loops)
    loop->Post([l = loop.get(), released] { l->ReleaseMemory(); });
  released.reset();
  constexpr std::chrono::milliseconds kPatience{50};
  all_released.wait_for(kPatience);
}

}  // namespace kalamdb::server
