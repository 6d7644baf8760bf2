// POST /v1/api/topics/consume and /v1/api/topics/ack.
#include "base/json_text.h"
#include "routes/routers.h"
#include "server/bearer.h"
#include "server/protection.h"
#include "server/reply_channel.h"
#include "server/server_context.h"
#include "topics/broker.h"
#include "topics/wire.h"

namespace kalamdb::server {

namespace {

Response TopicError(const Status& status, Role reader) {
  const topics::WireError error = topics::WireErrorOf(status, reader);
  std::string body = R"({"error":)";
  AppendJsonString(&body, error.message);
  body += fmt::format(R"(,"code":"{}"}})", error.code);
  return Response::Json(error.http_status, std::move(body));
}

Response BatchResponse(std::string_view topic, const Result<topics::Batch>& batch, Role reader) {
  if (!batch.ok()) return TopicError(batch.status(), reader);
  std::string body = "{";
  if (const Status bad = topics::AppendBatch(topic, *batch, &body); !bad.ok())
    return TopicError(bad, reader);
  body.push_back('}');
  return Response::Json(200, std::move(body));
}

// Delays a fetch while its account has too many unread answers: many fetches can wait for one
// message, and each gets a copy. It ends the fetch if the account reads nothing for some seconds,
// or has too many for long.
struct UnreadGate {
  static constexpr int64_t kPatienceMicros = 5'000'000, kLongestMicros = 30'000'000;

  Result<bool> operator()() {
    const std::optional<uint64_t> read = unread->ReadWhileFull(user);
    const int64_t now = clock->MonotonicMicros();
    if (!last_read) full_since_micros = now;
    if (std::exchange(last_read, read) != read) read_micros = now;
    if (!read) return true;
    if (now < std::min(read_micros + kPatienceMicros, full_since_micros + kLongestMicros))
      return false;
    return Status(ErrorCode::kTooMany, UnreadAnswers::kRefusal);
  }

  UnreadAnswers* unread;
  const Clock* clock;
  std::string user;
  std::optional<uint64_t> last_read = {};
  int64_t read_micros = 0, full_since_micros = 0;
};

class TopicRoute : public Route {
 public:
  explicit TopicRoute(topics::Broker* broker) : broker_(broker) {}

  std::optional<Response> Admit(Exchange* x) const override { return RequireBearer(x); }
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override {
    return topics::kMaxRequestBytes;
  }
  [[nodiscard]] Response RefuseBody(const Exchange& x, BodyFault fault) const override {
    return TopicError(
        {fault == BodyFault::kNoMemory ? ErrorCode::kUnavailable : ErrorCode::kInvalidInput,
         DescribeBodyFault(fault, BodyLimit(x))},
        x.identity.role);
  }

 protected:
  // Checks and completes a request that was parsed from the body. `action` names it in a refusal.
  template <typename Request>
  static Status Accept(const Exchange& x, std::string_view action, Result<Request>* request) {
    if (!net::HasJsonBody(x.head)) {
      return {ErrorCode::kInvalidInput, "Content-Type must be application/json"};
    }
    KDB_RETURN_IF_ERROR(request->status());
    if (!topics::MayConsume(x.identity.role)) {
      return PermissionDenied(
          fmt::format("Topic {} requires service, dba, or system role", action));
    }
    // Each process logs in by itself, so its token tells it from other consumers of its group.
    if ((*request)->consumer == 0) {
      (*request)->consumer = topics::ConsumerNamed(x.head.value(net::Header::kAuthorization));
    }
    return {};
  }

  topics::Broker* const broker_;
};

class ConsumeRoute final : public TopicRoute {
 public:
  using TopicRoute::TopicRoute;
  void Handle(Exchange* x) const override {
    Result<topics::Fetch> fetch = topics::ParseFetch(x->body);
    if (const Status bad = Accept(*x, "consumption", &fetch); !bad.ok()) {
      return x->Answer(TopicError(bad, x->identity.role));
    }
    const ServerDeps& deps = x->context->deps;
    // The node that has forwarded it does the waiting (forward.cc).
    if (x->forwarded) fetch->wait_millis = 0;
    // A change of the leader ends the wait, and does not wait for it.
    if (fetch->wait_millis != 0) x->ExpectLongAnswer();
    const auto channel = x->Defer();
    auto wanted = [channel, authenticator = deps.authenticator,
                   token = std::string(*BearerToken(x->head.value(net::Header::kAuthorization)))] {
      if (channel->client_gone()) return false;
      // A token that its issuer has to vouch for again ends the wait too.
      const auth::TokenCheck check = authenticator->CheckAccessToken(token);
      return check.ok() && topics::MayConsume(check.identity.role);
    };
    auto done = [channel, guard = std::make_shared<ChannelReply>(channel), topic = fetch->topic,
                 role = x->identity.role](const Result<topics::Batch>& batch) {
      channel->Complete(BatchResponse(topic, batch, role));
    };
    broker_->Consume(fetch.Take(), std::move(wanted), std::move(done),
                     UnreadGate{&x->context->unread_answers, deps.clock, x->identity.user});
  }
};

class AckRoute final : public TopicRoute {
 public:
  using TopicRoute::TopicRoute;
  void Handle(Exchange* x) const override {
    Result<topics::Acknowledgement> ack = topics::ParseAcknowledgement(x->body);
    if (const Status bad = Accept(*x, "acknowledgment", &ack); !bad.ok()) {
      return x->Answer(TopicError(bad, x->identity.role));
    }
    const std::shared_ptr<ReplyChannel> channel = x->Defer();
    auto done = [channel, guard = std::make_shared<ChannelReply>(channel), upto = ack->upto,
                 role = x->identity.role](const Status& status) {
      if (!status.ok()) return channel->Complete(TopicError(status, role));
      channel->Complete(
          Response::Json(200, fmt::format(R"({{"success":true,"acknowledged_offset":{}}})", upto)));
    };
    broker_->Acknowledge(*ack, std::move(done));
  }
};

}  // namespace

void AddTopicRoutes(Router* router, topics::Broker* broker) {
  router->Add(net::Method::kPost, std::string(topics::kConsumePath),
              std::make_unique<ConsumeRoute>(broker));
  router->Add(net::Method::kPost, std::string(topics::kAckPath),
              std::make_unique<AckRoute>(broker));
}

}  // namespace kalamdb::server
