// POST /v1/api/live/ticket: what a page puts into the URL of an EventSource, which can send no
// header.
#include "routes/routers.h"
#include "server/bearer.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

class LiveTicketRoute final : public Route {
 public:
  std::optional<Response> Admit(Exchange* x) const override { return RequireBearer(x); }
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return 4096; }
  [[nodiscard]] Response RefuseBody(const Exchange& x, BodyFault) const override {
    return EnvelopeError(x, 400, "INVALID_INPUT", "A ticket takes no body");
  }
  void Handle(Exchange* x) const override {
    const auto token = BearerToken(x->head.value(net::Header::kAuthorization));
    const std::string ticket =
        x->context->live_tickets.Issue(x->identity.user, std::string(*token), IoLoop::NowMillis());
    if (ticket.empty()) {
      Response busy =
          EnvelopeError(*x, 503, "INTERNAL_ERROR", "Too many tickets wait for their use");
      return x->Answer(std::move(busy));
    }
    x->Answer(Response::Json(200, fmt::format(R"({{"ticket":"{}","expires_in":{}}})", ticket,
                                              LiveTickets::kLifeMillis / 1000)));
  }
};

}  // namespace

void AddLiveRoutes(Router* router) {
  router->Add(net::Method::kPost, "/v1/api/live/ticket", std::make_unique<LiveTicketRoute>());
}

}  // namespace kalamdb::server
