// What a follower does with the requests that only the leader can answer.
#include "base/ascii.h"
#include "cluster/gate.h"
#include "http/inflate.h"
#include "routes/auth_answers.h"
#include "routes/auth_route.h"
#include "routes/forwarder.h"
#include "routes/routers.h"
#include "routes/setup.h"
#include "routes/spooled_form.h"
#include "server/bearer.h"
#include "server/protection.h"
#include "server/reply_channel.h"
#include "server/request_memory.h"
#include "server/server_context.h"
#include "server/staging_budget.h"
#include "topics/wire.h"

namespace kalamdb::server {

namespace {

constexpr size_t kMostForwarded = 100 << 20;

bool IsForAuth(const net::RequestHead& head) { return head.path().starts_with("/v1/api/auth/"); }

// A download lasts as long as its client likes, so it must not take the threads of statements.
bool IsDownload(const net::RequestHead& head) {
  const auto is_below = [&](std::string_view prefix) { return head.path().starts_with(prefix); };
  return is_below(kExportPath) || std::ranges::any_of(kFilePaths, is_below);
}

// Names the account whose share of the memory and the threads a request takes, if its token is
// good. The leader judges the token again.
// Returns a refusal only to have the token's issuer asked first (Exchange::ask_issuer).
std::optional<Response> Identify(Exchange* x) {
  const auto token = BearerToken(x->head.value(net::Header::kAuthorization));
  if (!token || x->Authenticate(*token) != auth::AuthFailure::kForeign) return std::nullopt;
  return Response::Empty(401);
}

workers::WorkerPool* PoolOf(const Exchange& x) {
  workers::Workers& all = *x.context->deps.workers;
  if (IsDownload(x.head)) return all.DownloadsOf(x.identity.role);
  if (!x.identity.user.empty()) return &all.forwards;
  const bool has_no_password =
      !IsForAuth(x.head) ||
      IsOneOf(x.head.path(), {kRefreshPath, kLogoutPath, kLogoutEverywherePath});
  return has_no_password ? &all.anonymous_forwards : &all.login_forwards;
}

// The leader does not hold a forwarded fetch of a topic, for that would hold a thread here. This
// node asks again so often instead, until there are messages or the client's time is over.
constexpr int64_t kFetchAgainMillis = 200;

// How long the request waits for messages; 0: it is no such request.
int64_t WaitOfFetch(const Exchange& x) {
  if (x.head.path() != topics::kConsumePath) return 0;
  std::string plain(x.body.substr(0, topics::kMaxRequestBytes));
  if (net::EncodingOf(x.head, x.body) == net::BodyEncoding::kGzip &&
      InflateGzip(x.body, topics::kMaxRequestBytes, &plain) != InflateOutcome::kOk) {
    return 0;
  }
  const Result<topics::Fetch> fetch = topics::ParseFetch(plain);
  if (!fetch.ok() || fetch->limit == 0) return 0;
  // Without a group, "latest" would be another place each time.
  const bool moves = fetch->group.empty() && fetch->start.kind == topics::Start::Kind::kLatest;
  return moves ? 0 : fetch->wait_millis;
}

ForwardedRequest ForwardedRequestOf(const Exchange& x) {
  ForwardedRequest request;
  request.http.method = net::MethodName(x.head.method);
  request.http.path = x.head.target;
  request.http.content_type = x.head.value(net::Header::kContentType);
  request.http.body = x.body;
  request.head = x.head_bytes;
  request.chunked = x.head.chunked;
  request.ticket = x.forwarded;
  constexpr std::pair<net::Header, const char*> kPassed[] = {
      {net::Header::kAuthorization, "Authorization"},
      {net::Header::kCookie, "Cookie"},
      {net::Header::kRequestId, "X-Request-ID"},
      {net::Header::kContentEncoding, "Content-Encoding"},
      {net::Header::kTraceParent, "traceparent"},
      {net::Header::kIfNoneMatch, "If-None-Match"},
      {net::Header::kRange, "Range"},
      {net::Header::kIfRange, "If-Range"}};
  for (const auto& [header, name] : kPassed) {
    if (!x.head.has(header)) continue;
    request.http.headers += fmt::format("{}: {}\r\n", name, x.head.value(header));
  }
  request.http.headers += fmt::format("X-Forwarded-For: {}\r\n", x.client.ToString());
  if (SecureCookies(x)) request.http.headers += "X-Forwarded-Proto: https\r\n";
  return request;
}

bool IsLongForm(const Exchange& x) { return MayUpload(x) && !FitsInMemory(x); }

// One request from its arrival to its answer. The destructor answers if nothing else has.
struct Forwarding : std::enable_shared_from_this<Forwarding> {
  Forwarding(Exchange* x, Forwarder* f, ForwardedRequest r)
      : forwarder(f),
        pool(PoolOf(*x)),
        share(ClientKey(x->identity.user, x->client)),
        request(std::move(r)),
        wait_until(IoLoop::NowMillis() + WaitOfFetch(*x)),
        channel(x->Defer()),
        guard(channel) {}

  // False: no thread takes it.
  bool Begin() {
    return pool->TryRun(share, [self = shared_from_this()] { self->Ask(); });
  }

  void BeginAgainSoon() {
    channel->loop()->CallAfter(kFetchAgainMillis, [self = shared_from_this()] {
      if (self->channel->client_gone()) return;
      self->request.arrived = std::chrono::steady_clock::now();
      if (self->Begin()) return;
      if (IoLoop::NowMillis() < self->wait_until) return self->BeginAgainSoon();
      self->channel->Complete(Forwarder::Failed());
    });
  }

  void Ask() {
    if (IoLoop::NowMillis() >= wait_until) {
      return forwarder->Ask(std::move(request), channel.get());
    }
    bool again = false;
    ForwardedRequest attempt = request;
    attempt.is_repeated = [&again](const client::HttpResponse& answer) {
      return again = answer.status == 200 && topics::IsEmptyBatch(answer.body);
    };
    forwarder->Ask(std::move(attempt), channel.get());
    if (again) BeginAgainSoon();
  }

  Forwarder* const forwarder;
  workers::WorkerPool* const pool;
  const std::string share;
  ForwardedRequest request;
  const int64_t wait_until;
  const std::shared_ptr<ReplyChannel> channel;
  const ChannelReply guard;
};

class ForwardRoute final : public Route {
 public:
  explicit ForwardRoute(Forwarder* forwarder, bool for_sql = false)
      : Route({.unpacks = true, .takes_files = for_sql, .runs_once = for_sql, .forwards = true}),
        forwarder_(forwarder),
        for_sql_(for_sql) {}

  // A request is forwarded whole, and again should the lead change. As on the leader, only
  // a small body is read without a valid token.
  std::optional<Response> Admit(Exchange* x) const override {
    const net::RequestHead& head = x->head;
    const bool is_small = !head.chunked && head.content_length <= AuthRoute::kMaxBody;
    if (IsForAuth(head) || (is_small && !IsLongForm(*x))) return Identify(x);
    if (auto refusal = RequireBearer(x)) return refusal;
    const bool spools = x->context->deps.follows && !x->forwarded &&
                        head.content_length <= x->context->staging->account_limit();
    if (spools || !IsLongForm(*x)) return std::nullopt;
    return NotLeader(*x);
  }
  std::shared_ptr<BodyStream> OpenStream(Exchange* x) const override {
    if (!IsLongForm(*x)) return nullptr;
    return std::make_shared<BodyStream>(
        MakeSpooledForm(*x, forwarder_, ForwardedRequestOf(*x), NotLeader(*x)),
        &x->context->deps.workers->uploads, x->identity.user, MemoryFor(*x),
        RefuseBody(*x, BodyFault::kNoMemory));
  }
  [[nodiscard]] size_t body_limit(const net::RequestHead& head) const override {
    return IsForAuth(head) ? AuthRoute::kMaxBody : kMostForwarded;
  }
  [[nodiscard]] bool HasShortAnswer(const Exchange& x) const override { return IsForAuth(x.head); }
  [[nodiscard]] Response RefuseBody(const Exchange& x, BodyFault fault) const override {
    return fault == BodyFault::kNoMemory ? Route::RefuseBody(x, fault) : BareRefusal(fault);
  }

  void Handle(Exchange* x) const override {
    if (x->stream != nullptr) {
      if (x->context->deps.follows) return x->stream->Finish(x->Defer());
      return x->Answer(NotLeader(*x));  // this node led when the upload began
    }
    if (auto refusal = RefuseSetupByForeignPage(*x)) return x->Answer(std::move(*refusal));
    if (auto refusal = RefuseLogoutByForeignPage(*x)) return x->Answer(std::move(*refusal));
    const ServerDeps& deps = x->context->deps;
    // Without a leader, administrators may still query this node's own state.
    if (for_sql_ && !x->forwarded && !deps.cluster->HearsLeader() && AnswerNodeQuery(x)) return;
    const auto forwarding = std::make_shared<Forwarding>(x, forwarder_, ForwardedRequestOf(*x));
    if (!forwarding->Begin()) forwarding->channel->Complete(Forwarder::Failed());
  }

 private:
  Forwarder* const forwarder_;
  const bool for_sql_;
};

}  // namespace

void AddForwardRoutes(Router* router, Forwarder* forwarder) {
  router->Add(net::Method::kPost, kSqlPath,
              std::make_unique<ForwardRoute>(forwarder, /*for_sql=*/true));
  for (const std::string_view path : kFilePaths) {
    if (!path.starts_with("/v1/"))
      router->AddPrefix(net::Method::kGet, std::string(path),
                        std::make_unique<ForwardRoute>(forwarder));
  }
  router->AddPrefix(net::Method::kGet, "/v1/", std::make_unique<ForwardRoute>(forwarder));
  router->AddPrefix(net::Method::kPost, "/v1/", std::make_unique<ForwardRoute>(forwarder));
}

}  // namespace kalamdb::server
