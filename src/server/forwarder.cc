#include "server/forwarder.h"

#include "server/error_reply.h"

namespace kalamdb::server {
namespace {

constexpr size_t kMostIdle = 64;
// What is of the connection, or is written anew.
constexpr std::string_view kOwnHeaders[] = {"content-length",    "connection", "keep-alive",
                                            "transfer-encoding", "date",       "server"};

Response Refusal(int status, std::string_view code, std::string_view message) {
  ErrorReply reply;
  reply.http_status = status;
  reply.code = code;
  reply.message = message;
  Response response = Response::Json(status, ErrorBody(reply, 0));
  if (status == 503) response.headers = kRetrySoon;
  return response;
}

}  // namespace

Forwarder::Forwarder(std::unique_ptr<Alarm> interrupt, std::chrono::milliseconds patience)
    : patience_(patience), interrupt_(std::move(interrupt)) {}

void Forwarder::Stop() {
  // A leader that has handed its lead to this node is about to answer.
  constexpr int64_t kGraceMicros = 200'000;
  interrupt_->Set(kGraceMicros);
}

Response Forwarder::Failed() {
  return Refusal(503, "FORWARD_FAILED", "Failed to forward request to cluster leader");
}

Response Forwarder::Ask(const std::string& leader, ForwardedRequest request) {
  const Result<client::Endpoint> endpoint = client::ParseServerUrl(leader);
  if (leader.empty() || !endpoint.ok()) return Failed();
  std::unique_ptr<client::HttpClient> http;
  {
    const std::lock_guard lock(mutex_);
    if (leader_ != leader) {
      leader_ = leader;
      idle_.clear();
    }
    if (!idle_.empty()) {
      http = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  if (http == nullptr) {
    client::Timeouts timeouts;
    timeouts.connect = std::chrono::milliseconds(1000);
    timeouts.request = timeouts.receive = patience_;
    http = std::make_unique<client::HttpClient>(*endpoint, timeouts);
    http->SetInterrupt(interrupt_->fd());
  }
  client::HttpRequest asked;
  asked.method = std::move(request.method);
  asked.path = std::move(request.target);
  asked.content_type = std::move(request.content_type);
  asked.headers = std::move(request.headers);
  asked.body = std::move(request.body);
  Result<client::HttpResponse> answer = http->Send(asked);
  if (!answer.ok()) {
    if (!http->reached()) return Failed();
    return Refusal(
        500, "OUTCOME_UNKNOWN",
        "The leader of the cluster got the request and did not answer: it may have been done");
  }
  {
    const std::lock_guard lock(mutex_);
    if (leader_ == leader && idle_.size() < kMostIdle) idle_.push_back(std::move(http));
  }
  Response response;
  response.status = answer->status;
  response.body = std::move(answer->body);
  for (const auto& [name, value] : answer->headers) {
    if (std::ranges::find(kOwnHeaders, name) != std::end(kOwnHeaders)) continue;
    if (name.starts_with("access-control-")) continue;  // of the origin, which this node has judged
    response.headers += fmt::format("{}: {}\r\n", name, value);
  }
  return response;
}

}  // namespace kalamdb::server
