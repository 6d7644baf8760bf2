// What a node does with the requests that only a leader can answer, while it is none.
#include "cluster/node.h"
#include "server/bearer.h"
#include "server/forwarder.h"
#include "server/protection.h"
#include "server/reply_channel.h"
#include "server/router.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

constexpr size_t kMostForwarded = 100 << 20;

// Whose share of the threads a request takes. The leader judges the token again.
std::string ShareOf(const Exchange& x) {
  if (const auto token = BearerToken(x.head.value(Header::kAuthorization))) {
    const auth::TokenCheck check = x.context->deps.authenticator->CheckAccessToken(*token);
    if (check.ok()) return "account " + check.identity.user;
  }
  return x.network();
}

class ForwardRoute final : public Route {
 public:
  [[nodiscard]] size_t body_limit(const RequestHead&) const override { return kMostForwarded; }
  [[nodiscard]] Response RefuseBody(const Exchange&, BodyFault fault) const override {
    return Response::Empty(fault == BodyFault::kNoMemory   ? 503
                           : fault == BodyFault::kTooLarge ? 413
                                                           : 400);
  }

  [[nodiscard]] bool unpacks() const override { return true; }
  [[nodiscard]] bool forwards() const override { return true; }

  void Handle(Exchange* x) const override {
    auto request = std::make_shared<ForwardedRequest>();
    request->http.method = MethodName(x->head.method);
    request->http.path = x->head.target;
    request->http.content_type = x->head.value(Header::kContentType);
    request->http.body = x->body;
    request->head = x->head_bytes;
    request->chunked = x->head.chunked;
    request->ticket = TicketOf(*x->context, x->head);
    constexpr std::pair<Header, const char*> kPassed[] = {
        {Header::kAuthorization, "Authorization"}, {Header::kCookie, "Cookie"},
        {Header::kRequestId, "X-Request-ID"},      {Header::kContentEncoding, "Content-Encoding"},
        {Header::kTraceParent, "traceparent"},     {Header::kIfNoneMatch, "If-None-Match"}};
    for (const auto& [header, name] : kPassed) {
      if (!x->head.has(header)) continue;
      request->http.headers += fmt::format("{}: {}\r\n", name, x->head.value(header));
    }
    request->http.headers += fmt::format("X-Forwarded-For: {}\r\n", x->client.ToString());
    const ServerDeps& deps = x->context->deps;
    const std::shared_ptr<ReplyChannel> channel = x->Defer();
    const bool taken = deps.forwards->TryRun(ShareOf(*x), [channel, request, &deps] {
      const ChannelReply guard(channel);
      deps.forwarder->Ask(std::move(*request), channel.get());
    });
    if (!taken) channel->Complete(Forwarder::Failed());
  }
};

}  // namespace

void AddForwardRoutes(Router* router) {
  router->AddPrefix(Method::kGet, "/v1/", std::make_unique<ForwardRoute>());
  router->AddPrefix(Method::kPost, "/v1/", std::make_unique<ForwardRoute>());
}

}  // namespace kalamdb::server
