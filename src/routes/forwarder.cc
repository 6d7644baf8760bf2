#include "routes/forwarder.h"

#include "server/error_reply.h"
#include "server/protection.h"

namespace kalamdb::server {
namespace {

using cluster::kDeclined;
using cluster::LeaderWatch;

constexpr size_t kMostIdle = 64;
// For the answers to running requests, which then have to reach their clients.
constexpr std::chrono::milliseconds kShutdownGrace{kEndingGraceMillis - 300};
// The headers of the leader's answer that are not passed on: they describe its connection, or this
// node writes its own.
constexpr std::string_view kOwnHeaders[] = {
    "content-length", "connection", "keep-alive", "transfer-encoding", "date", "server", "vary"};

Response Refusal(int status, std::string_view code, std::string_view message) {
  ErrorReply reply;
  reply.http_status = status;
  reply.code = code;
  reply.message = message;
  return ErrorResponse(reply, 0);
}

Response HeadOf(const client::HttpResponse& answer) {
  Response response;
  response.status = answer.status;
  for (const auto& [name, value] : answer.headers) {
    if (std::ranges::contains(kOwnHeaders, name)) continue;
    if (name.starts_with("access-control-")) continue;  // of the origin, which this node has judged
    response.headers += fmt::format("{}: {}\r\n", name, value);
  }
  return response;
}

// The request as its client has sent it.
std::string BytesOfRequest(ForwardedRequest request) {
  std::string bytes = std::move(request.head);
  const std::string& body = request.http.body;
  if (!request.chunked) return std::move(bytes) + body;
  if (!body.empty()) bytes += fmt::format("{:x}\r\n{}\r\n", body.size(), body);
  return std::move(bytes) + "0\r\n\r\n";
}

}  // namespace

void Forwarder::Stop(ServerPhase phase) {
  phase_ = phase;
  gate_->watch().Interrupt(phase == ServerPhase::kEnding ? kShutdownGrace
                                                         : LeaderWatch::kHandOverGrace);
}

Response Forwarder::Failed() {
  return Refusal(503, "FORWARD_FAILED", "Failed to forward request to cluster leader");
}

void Forwarder::Ask(ForwardedRequest request, ReplyChannel* reply) {
  LeaderWatch& watch = gate_->watch();
  for (bool has_tried = false;;) {
    const uint64_t version = watch.version();
    if (request.ticket && !watch.LeadsHere(request.ticket->term)) break;
    // Taken before the phase is read, so that Stop interrupts every attempt that is made.
    const std::optional<Attempt> attempt =
        request.ticket || !follows_ ? std::nullopt : watch.NextAttempt();
    if (phase_ == ServerPhase::kEnding) break;
    if (phase_ == ServerPhase::kChangingRole || gate_->HoldsLeaderLease()) {
      if (request.http.file)
        return reply->Complete(Refusal(503, "NOT_LEADER", NotLeaderMessage(*gate_)));
      return reply->BeginAgain({BytesOfRequest(std::move(request))});
    }
    if (attempt && Try(*attempt, &request, reply)) return;
    // The time that a file has travelled was no wait for a leader.
    if (attempt && request.http.file && !std::exchange(has_tried, true))
      request.arrived = std::chrono::steady_clock::now();
    if (watch.version() != version && attempt) continue;
    if (!gate_->IsWorthWaitingForLeader(request.arrived)) break;
    watch.WaitForChange(version, LeaderWatch::kLookAgain);
  }
  reply->Complete(request.ticket ? Response::Empty(kDeclined) : Failed());
}

bool Forwarder::LeaderRefuses(std::string_view token) {
  const std::optional<Attempt> attempt = gate_->watch().NextAttempt();
  if (!attempt || phase_ != ServerPhase::kServing) return false;
  std::unique_ptr<client::HttpClient> http = Connection(attempt->address);
  if (http == nullptr) return false;
  http->SetInterrupt(attempt->give_up->fd());
  client::HttpRequest request;
  request.method = "GET";
  request.path = "/v1/api/auth/me";
  request.headers = fmt::format("Authorization: Bearer {}\r\n{}", token, TicketLine(*attempt));
  const Result<client::HttpResponse> answer = http->Send(request);
  if (!answer.ok()) return false;
  KeepIdle(attempt->address, std::move(http));
  return answer->status == 401;
}

std::string Forwarder::TicketLine(const Attempt& attempt) const {
  return fmt::format("X-KalamDB-Ticket: {}\r\n",
                     cluster::TicketHeader(attempt.ticket, gate_->options().key));
}

bool Forwarder::HadNoEffect(const Attempt& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + LeaderWatch::kLeaderWait;
  for (;;) {
    const uint64_t version = gate_->watch().version();
    const bool last =
        phase_ != ServerPhase::kServing || std::chrono::steady_clock::now() > deadline;
    const cluster::TicketOutcome outcome = outcome_(attempt);
    if (last || outcome != cluster::TicketOutcome::kOpen) {
      return outcome == cluster::TicketOutcome::kNoEffect;
    }
    gate_->watch().WaitForChange(version, LeaderWatch::kLookAgain);
  }
}

std::unique_ptr<client::HttpClient> Forwarder::Connection(const std::string& leader) {
  const std::lock_guard lock(mutex_);
  if (leader_ != leader) {
    leader_ = leader;
    idle_.clear();
  }
  if (!idle_.empty()) {
    std::unique_ptr<client::HttpClient> http = std::move(idle_.back());
    idle_.pop_back();
    return http;
  }
  const Result<client::Endpoint> endpoint = gate_->EndpointOf(leader);
  if (leader.empty() || !endpoint.ok()) return nullptr;
  client::Timeouts timeouts;
  timeouts.connect = std::chrono::milliseconds(1000);
  timeouts.request = timeouts.receive = timeouts.delivery = wait_limit_;
  return std::make_unique<client::HttpClient>(*endpoint, timeouts);
}

void Forwarder::KeepIdle(const std::string& leader, std::unique_ptr<client::HttpClient> http) {
  const std::lock_guard lock(mutex_);
  if (leader_ == leader && idle_.size() < kMostIdle) idle_.push_back(std::move(http));
}

bool Forwarder::Try(const Attempt& attempt, ForwardedRequest* forwarded, ReplyChannel* reply) {
  client::HttpRequest* const request = &forwarded->http;
  std::unique_ptr<client::HttpClient> http = Connection(attempt.address);
  if (http == nullptr) return false;
  http->SetInterrupt(attempt.give_up->fd());
  const size_t own_headers = request->headers.size();
  request->headers += TicketLine(attempt);
  request->client_ended = &reply->client_gone();
  request->keeps_waiting = [&] { return !reply->client_gone() && gate_->HearsLeader(); };
  bool streams = false;
  request->take_piece = [&](client::HttpResponse* partial) {
    if (!std::exchange(streams, true)) {
      Response head = HeadOf(*partial);
      const std::string* const length = partial->Header("content-length");
      if (length != nullptr && partial->Header("transfer-encoding") == nullptr) {
        head.length = std::strtoull(length->c_str(), nullptr, 10);
      }
      if (!reply->Begin(std::move(head))) return false;
    }
    return reply->Write(std::exchange(partial->body, {}));
  };
  Result<client::HttpResponse> answer = http->Send(*request);
  request->headers.resize(own_headers);
  if (!answer.ok()) {
    if (streams) {
      reply->BreakOff();
      return true;
    }
    if (!http->reached() || HadNoEffect(attempt)) return false;
    reply->Complete(Refusal(
        500, "OUTCOME_UNKNOWN",
        "The leader of the cluster got the request and did not answer: it may have been done"));
    return true;
  }
  KeepIdle(attempt.address, std::move(http));
  if (answer->status == kDeclined) return false;
  if (streams) {
    if (reply->Write(std::move(answer->body))) reply->End();
    return true;
  }
  if (forwarded->is_repeated && forwarded->is_repeated(*answer)) return true;
  Response response = HeadOf(*answer);
  response.body = std::move(answer->body);
  reply->Complete(std::move(response));
  return true;
}

}  // namespace kalamdb::server
