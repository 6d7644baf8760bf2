// One thread reads lines, each request has a thread, and one more sends notifications.
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <future>

#include "base/ascii.h"
#include "mcp/peer.h"
#include "mcp/threads.h"
#include "mcp/transports.h"

namespace kalamdb::mcp {
namespace {

constexpr size_t kStdioRequests = 32;
// Requests that still run when the input ends get this much time to answer.
constexpr std::chrono::seconds kLastAnswers{1};
// A pipe needs no keep-alives.
constexpr std::chrono::hours kPipeSilence{24};

class StdioTransport {
 public:
  StdioTransport(std::unique_ptr<Peer> peer, std::unique_ptr<Signal> end)
      : peer_(std::move(peer)), end_(std::move(end)) {}

  Status Run() {
    if (!notifier_.Start([this] { peer_->Deliver(send_, end_->fd()); })) {
      return {ErrorCode::kUnavailable, "cannot start a thread"};
    }
    ReadLines();
    requests_.AwaitAll(client::In(kLastAnswers));
    end_->Raise();
    return {};
  }

 private:
  void ReadLines() {
    std::string line;  // of one that is too long, a byte more than is allowed
    char buffer[16384];
    for (;;) {
      Await(STDIN_FILENO, -1, client::kNoDeadline);
      const ssize_t n = read(STDIN_FILENO, buffer, sizeof buffer);
      if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (n <= 0) return OnLine(line);
      for (const char c : std::string_view(buffer, static_cast<size_t>(n))) {
        if (c == '\n') {
          OnLine(line);
          line.clear();
        } else if (line.size() <= kMaxMessageBytes) {
          line += c;
        }
      }
    }
  }

  void OnLine(std::string_view line) {
    if (line.size() > kMaxMessageBytes) {
      Write(ErrorReply(nullptr, RpcCode::kInvalidRequest,
                       fmt::format("A message may have {} bytes.", kMaxMessageBytes))
                .text);
      return;
    }
    if (Trim(line).empty()) return;
    const Message message = ParseMessage(line);
    if (message.kind == Message::Kind::kInvalid) Write(message.refusal.text);
    if (message.kind == Message::Kind::kNotification) peer_->OnNotification(message);
    if (message.kind != Message::Kind::kRequest) return;
    if (const Status status = Start(message); !status.ok()) {
      Write(ErrorReply(message.id, RpcCode::kInternalError, status.message()).text);
    }
  }

  Status Start(const Message& request) {
    KDB_ASSIGN_OR_RETURN(const Peer::Running running, peer_->Admit(request));
    KDB_RETURN_IF_ERROR(running->RaiseWith(end_->fd()));
    // Subscriptions change in the order of the requests, each after the one before it.
    const bool ordered =
        request.method == "resources/subscribe" || request.method == "resources/unsubscribe";
    const auto done = std::make_shared<std::promise<void>>();
    const std::shared_future<void> before = ordered ? last_ordered_ : std::shared_future<void>();
    const std::shared_future<void> own = done->get_future();
    const bool started = requests_.Start([this, request, running, before, done] {
      if (before.valid()) before.wait();
      const Reply reply = peer_->Respond(request, running, send_);
      done->set_value();
      // A request that the client has cancelled gets no answer. One that the end of the input has
      // stopped gets its error, which says whether a write may have taken effect.
      if (!running->raised() || end_->raised()) Write(reply.text);
    });
    if (started && ordered) last_ordered_ = own;
    if (started) return {};
    return LimitExceeded(fmt::format("{} requests are running already.", kStdioRequests));
  }

  bool Write(std::string_view message) {
    if (message.empty()) return true;
    const std::lock_guard lock(writing_);
    return std::fwrite(message.data(), 1, message.size(), stdout) == message.size() &&
           std::fputc('\n', stdout) != EOF && std::fflush(stdout) == 0;
  }

  const std::unique_ptr<Peer> peer_;
  const std::unique_ptr<Signal> end_;
  const Sender send_ = [this](std::string_view message) { return Write(message); };
  std::mutex writing_;
  std::shared_future<void> last_ordered_;  // see Start
  // They use the other members, so they are destroyed first.
  Threads notifier_{1};
  Threads requests_{kStdioRequests};
};

}  // namespace

Status ServeStdio(std::unique_ptr<Account> account) {
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<Peer> peer, Peer::Make(std::move(account), kPipeSilence));
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<Signal> end, Signal::Make());
  return StdioTransport(std::move(peer), std::move(end)).Run();
}

}  // namespace kalamdb::mcp
