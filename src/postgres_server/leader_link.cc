#include "postgres_server/leader_link.h"

#include "cluster/peer_link.h"
#include "cluster/question.h"

namespace kalamdb::server {
namespace {

using cluster::LeaderWatch;

// kUnavailable: a later attempt may succeed.
Result<LeaderLink> TryLeader(const cluster::Gate& gate, const LeaderWatch::Attempt& attempt,
                             const RelayedClient& client) {
  constexpr int kSwitchingProtocols = 101;
  const Result<client::Endpoint> endpoint = gate.EndpointOf(attempt.address);
  if (!endpoint.ok()) return Status(ErrorCode::kUnavailable, "its address is not known");
  client::HttpClient http(*endpoint, cluster::QuestionTimeouts());
  http.SetInterrupt(attempt.give_up->fd());
  client::HttpRequest request;
  request.path = cluster::WithHistory(
      fmt::format("{}?term={}&client={}&private={:d}&full={:d}", kRelayPath, attempt.ticket.term,
                  client.address.ToString(), client.has_private_line, client.follower_is_full),
      gate.history());
  request.bearer = gate.options().key;
  request.headers = "Connection: Upgrade\r\nUpgrade: postgresql\r\n";
  const Result<client::HttpResponse> answer = http.Send(request);
  if (!answer.ok() || answer->status == cluster::kDeclined)
    return Status(ErrorCode::kUnavailable, "it does not answer");
  if (answer->status != kSwitchingProtocols)
    return InvalidOperation(fmt::format("it answers {} {}", answer->status, answer->body));
  const auto [fd, ssl] = http.TakeSocket().Release();
  net::Socket socket(fd);
  net::KeepAlive(fd);
  auto tls = ssl != nullptr ? std::make_unique<net::TlsSession>(ssl, fd) : nullptr;
  return LeaderLink{net::Transport(std::move(socket), std::move(tls)), attempt.ticket.term};
}

}  // namespace

Result<LeaderLink> ConnectToLeader(cluster::Gate* gate, const RelayedClient& client,
                                   std::chrono::steady_clock::time_point since,
                                   const std::atomic<bool>* stopping) {
  LeaderWatch& watch = gate->watch();
  Status failure(ErrorCode::kUnavailable, "nobody leads");
  // The time since `since` may have passed in a queue, so a leader that is heard gets one attempt.
  for (bool tries = gate->HearsLeader(); tries; tries = gate->IsWorthWaitingForLeader(since)) {
    const uint64_t version = watch.version();
    // Taken before the flag is read, so that the server's end interrupts every attempt.
    const std::optional<LeaderWatch::Attempt> attempt = watch.NextAttempt();
    if (stopping != nullptr && *stopping) break;
    if (attempt) {
      Result<LeaderLink> link = TryLeader(*gate, *attempt, client);
      if (link.code() != ErrorCode::kUnavailable) return link;
      failure = link.status();
    }
    watch.WaitForChange(version, LeaderWatch::kLookAgain);
  }
  return failure;
}

}  // namespace kalamdb::server
