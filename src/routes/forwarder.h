// Requests that this node cannot answer now wait for a leader, go to it, and get its answer.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "client/http_client.h"
#include "cluster/gate.h"
#include "server/reply_channel.h"
#include "server/server_phase.h"

namespace kalamdb::server {

struct ForwardedRequest {
  client::HttpRequest http;  // for the leader
  std::string head;          // as the client sent it
  bool chunked = false;
  std::optional<cluster::Ticket> ticket;  // another node has forwarded it; it goes no further
  std::chrono::steady_clock::time_point arrived = std::chrono::steady_clock::now();
  // Whether the client is not to get this answer, because the request will be sent again. May be
  // empty.
  std::function<bool(const client::HttpResponse&)> is_repeated;
};

// Keeps connections to the leader. Thread-safe; Ask blocks for as long as the statement runs.
class Forwarder {
 public:
  using Attempt = cluster::LeaderWatch::Attempt;
  // Reads from the log what became of an attempt; may block.
  using Outcome = std::function<cluster::TicketOutcome(const Attempt&)>;

  // `gate` outlives it. `follows` false: the server is a leader's. It forwards nothing, and keeps
  // requests for the node's next server. A request waits for its answer as long as its client does
  // and the leader is heard; both are checked each time that `patience` has passed.
  Forwarder(cluster::Gate* gate, Outcome outcome, bool follows, std::chrono::milliseconds patience)
      : gate_(gate), outcome_(std::move(outcome)), follows_(follows), wait_limit_(patience) {}

  // Replies with the leader's answer, or has the request begin again when this node or
  // its next server is to look at it again. 503 FORWARD_FAILED: no leader took it. 500
  // OUTCOME_UNKNOWN: a leader may have done it, and did not answer. A request whose body is a
  // file cannot begin again, and gets 503 NOT_LEADER instead.
  void Ask(ForwardedRequest request, ReplyChannel* reply);
  static Response Failed();
  // Shows the token to the leader, which makes the account of an OpenID token if it may. False also
  // when no leader answers. Blocks.
  bool LeaderRefuses(std::string_view token);
  // The server stops: requests no longer wait for a leader, and wait only briefly for its answer.
  void Stop(ServerPhase phase);

 private:
  // False: the request has had no effect, and may be sent again.
  bool Try(const Attempt& attempt, ForwardedRequest* forwarded, ReplyChannel* reply);
  [[nodiscard]] std::string TicketLine(const Attempt& attempt) const;
  // Blocks until the log shows the outcome.
  bool HadNoEffect(const Attempt& attempt);
  // Null: `leader` is not a valid address.
  std::unique_ptr<client::HttpClient> Connection(const std::string& leader);
  void KeepIdle(const std::string& leader, std::unique_ptr<client::HttpClient> http);

  cluster::Gate* const gate_;
  const Outcome outcome_;
  const bool follows_;
  const std::chrono::milliseconds wait_limit_;
  std::atomic<ServerPhase> phase_ = ServerPhase::kServing;
  std::mutex mutex_;
  std::string leader_;                                     // the address that `idle_` connect to
  std::vector<std::unique_ptr<client::HttpClient>> idle_;  // under mutex_
};

}  // namespace kalamdb::server
