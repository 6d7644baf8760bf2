// /v1/api/cluster/*: what the nodes of a cluster tell each other. They show the cluster's key.
#include <charconv>

#include "base/snowflake.h"
#include "cluster/gate.h"
#include "cluster/peer_link.h"
#include "cluster/question.h"
#include "cluster/store_copy.h"
#include "http/percent.h"
#include "routes/routers.h"
#include "server/http_connection.h"
#include "server/reply_channel.h"
#include "server/server_context.h"
#include "types/convert.h"

namespace kalamdb::server {

namespace {

constexpr std::string_view kBytesType = "application/octet-stream";
// Room for the largest transaction and some overhead.
constexpr size_t kMostMessages = 512 << 20;

// Of a pool whose other queues are accounts, none with a slash. A slow copy delays no question.
constexpr char kCopyQueue[] = "/cluster", kLiveQueue[] = "/live";

class NodeRoute : public Route {
 public:
  explicit NodeRoute(bool takes_socket = false)
      : Route({.for_nodes = true, .takes_socket = takes_socket}) {}
  std::optional<Response> Admit(Exchange* x) const override {
    if (!x->from_node)
      return Response::Text(401,
                            "(all nodes need the same auth.jwt_secret and cluster.cluster_id)");
    cluster::Gate* const gate = x->context->deps.cluster;
    const std::optional<std::string> text =
        QueryParameter(x->head.query(), cluster::kHistoryParameter);
    int64_t history = 0;
    if (!text ||
        (ParseInt64(*text, &history) && static_cast<uint64_t>(history) == gate->history())) {
      return std::nullopt;
    }
    gate->OnForeignMember();
    return Response::Text(cluster::kForeignHistory,
                          "its data is that of another cluster with the same name");
  }
  [[nodiscard]] Response RefuseBody(const Exchange&, BodyFault fault) const override {
    return BareRefusal(fault);
  }

 protected:
  static Response Say(const Status& status) {
    return status.ok() ? Response::Empty(204) : Response::Text(503, status.message());
  }
  // Runs `make` where it may wait for the disk.
  static void AnswerWithBytes(Exchange* x, const char* queue,
                              std::function<Result<std::string>()> make) {
    x->AnswerFrom(&x->context->deps.workers->trusted_downloads, queue, [make = std::move(make)] {
      Result<std::string> body = make();
      return body.ok() ? Response{200, kBytesType, body.Take(), {}} : Say(body.status());
    });
  }
};

class MessagesRoute final : public NodeRoute {
 public:
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return kMostMessages; }
  void Handle(Exchange* x) const override {
    const std::string_view body = x->body;
    cluster::Gate* const gate = x->context->deps.cluster;
    const std::shared_ptr<ReplyChannel> channel = x->Defer();
    const auto reply = std::make_shared<ChannelReply>(channel);  // answers if nobody does
    const Status taken = gate->Receive(body, [reply, channel, gate](std::string answer) {
      channel->Complete({200, kBytesType, std::move(answer),
                         fmt::format("{}: {}\r\n", cluster::kTraitsHeader, gate->traits())});
    });
    if (taken.ok()) return;
    channel->Complete(Response::Text(taken.code() == ErrorCode::kUnavailable ? 503 : 400,
                                     std::string(taken.message())));
  }
};

class LeaderRoute final : public NodeRoute {
 public:
  void Handle(Exchange* x) const override {
    const std::string address = x->context->deps.cluster->LeaderAddress();
    x->Answer(address.empty() ? Response::Text(503, "nobody leads") : Response::Text(200, address));
  }
};

// "<id> <URL>"
class JoinRoute final : public NodeRoute {
 public:
  void Handle(Exchange* x) const override {
    cluster::Peer peer;
    const char* const end = x->body.data() + x->body.size();
    const auto [blank, error] = std::from_chars(x->body.data(), end, peer.id);
    if (error != std::errc() || blank == end || *blank != ' ' || peer.id == 0 ||
        peer.id > kMaxNodeId) {
      return x->Answer(Response::Empty(400));
    }
    peer.address.assign(blank + 1, end);
    x->Answer(Say(x->context->deps.cluster->Join(peer)));
  }
};

// Without a body: makes a copy, perhaps ?behind=<entry> (CopySource::Begin). With the number of
// one: that copy is not needed any more.
class CopyRoute final : public NodeRoute {
 public:
  explicit CopyRoute(cluster::CopySource* source) : source_(source) {}
  void Handle(Exchange* x) const override {
    uint64_t done = 0;
    (void)std::from_chars(x->body.data(), x->body.data() + x->body.size(), done);
    std::optional<uint64_t> behind;
    if (const std::optional<std::string> text = QueryParameter(x->head.query(), "behind")) {
      int64_t entry = 0;
      if (!ParseInt64(*text, &entry) || entry < 0) return x->Answer(Response::Empty(400));
      behind = static_cast<uint64_t>(entry);
    }
    AnswerWithBytes(x, kCopyQueue, [source = source_, done, behind]() -> Result<std::string> {
      if (done == 0) return source->Begin(behind);
      source->End(done);
      return std::string();
    });
  }

 private:
  cluster::CopySource* const source_;
};

// ?from=<offset>&name=<file>, or &file=<the same, percent-encoded>
class ReadCopyRoute final : public NodeRoute {
 public:
  explicit ReadCopyRoute(cluster::CopySource* source) : source_(source) {}
  void Handle(Exchange* x) const override {
    const std::string_view query = x->head.query();
    const size_t name = std::min(query.find("&name="), query.find("&file="));
    uint64_t from = 0;
    if (!query.starts_with("from=") || name == std::string_view::npos ||
        std::from_chars(query.data() + 5, query.data() + name, from).ec != std::errc()) {
      return x->Answer(Response::Empty(400));
    }
    std::string file(query.substr(name + 6));
    if (query.substr(name).starts_with("&file=")) file = PercentDecoded(file).value_or("");
    AnswerWithBytes(x, kCopyQueue,
                    [source = source_, from, file] { return source->Read(file, from); });
  }

 private:
  cluster::CopySource* const source_;
};

// The leader's questions about this node's subscriptions.
class LiveQuestionRoute final : public NodeRoute {
 public:
  using Answer = std::function<std::string(std::string_view body)>;
  explicit LiveQuestionRoute(Answer answer) : answer_(std::move(answer)) {}
  void Handle(Exchange* x) const override {
    AnswerWithBytes(x, kLiveQueue,
                    [answer = answer_, body = std::string(x->body)] { return answer(body); });
  }

 private:
  const Answer answer_;
};

// The body is a live ticket of this node. The answer is its token, or empty.
class RedeemRoute final : public NodeRoute {
 public:
  void Handle(Exchange* x) const override {
    std::string token =
        x->context->clients->live_tickets.Redeem(std::string(x->body), IoLoop::NowMillis());
    x->Answer({200, kBytesType, std::move(token), {}});
  }
};

// See kRelayPath.
class RelayRoute final : public NodeRoute {
 public:
  RelayRoute() : NodeRoute(/*takes_socket=*/true) {}
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return 0; }
  void Handle(Exchange* x) const override {
    const auto parameter = [x](std::string_view name) {
      return QueryParameter(x->head.query(), name).value_or("");
    };
    const std::optional<IpAddress> client = IpAddress::Parse(parameter("client"));
    int64_t term = 0;
    if (!client || !ParseInt64(parameter("term"), &term) || x->head.chunked)
      return x->Answer(Response::Empty(400));
    const ServerDeps& deps = x->context->deps;
    if (deps.follows || !x->context->serves() || !deps.cluster->HoldsLeaderLease() ||
        !deps.cluster->watch().LeadsHere(static_cast<uint64_t>(term))) {
      return x->Answer(Response::Empty(cluster::kDeclined));
    }
    if (deps.postgres == nullptr)
      return x->Answer(Response::Text(503, "(it has no postgres.port)"));
    x->connection->BecomeRelayedSession(
        {*client, parameter("private") == "1", parameter("full") == "1"});
  }
};

}  // namespace

void AddClusterRoutes(Router* router, const RouteDeps& deps) {
  cluster::CopySource* const copy = deps.copy;
  router->Add(net::Method::kPost, cluster::kMessagesPath, std::make_unique<MessagesRoute>());
  router->Add(net::Method::kGet, cluster::kLeaderPath, std::make_unique<LeaderRoute>());
  router->Add(net::Method::kPost, cluster::kJoinPath, std::make_unique<JoinRoute>());
  router->Add(net::Method::kPost, cluster::kCopyPath, std::make_unique<CopyRoute>(copy));
  router->Add(net::Method::kGet, cluster::kCopyPath, std::make_unique<ReadCopyRoute>(copy));
  router->Add(net::Method::kGet, kRelayPath, std::make_unique<RelayRoute>());
  if (!deps.list_live) return;
  router->Add(net::Method::kPost, cluster::kListLivePath,
              std::make_unique<LiveQuestionRoute>(deps.list_live));
  router->Add(net::Method::kPost, cluster::kKillLivePath,
              std::make_unique<LiveQuestionRoute>(deps.kill_live));
  router->Add(net::Method::kPost, cluster::kRedeemLiveTicketPath, std::make_unique<RedeemRoute>());
}

}  // namespace kalamdb::server
