// The route of the protocol that this version does not serve: callers with a token get a clear
// refusal.
#include "server/bearer.h"
#include "server/router.h"

namespace kalamdb::server {

namespace {

class AbsentFilesRoute final : public Route {
 public:
  std::optional<Response> Admit(Exchange* exchange) const override {
    return RequireBearer(exchange);
  }
  [[nodiscard]] size_t body_limit(const RequestHead&) const override { return 2097152; }
  [[nodiscard]] Response RefuseBody(const Exchange&, BodyFault fault) const override {
    return Response::Text(fault == BodyFault::kTooLarge ? 413 : 400, "Payload error");
  }
  void Handle(Exchange* x) const override {
    x->Answer(EnvelopeError(*x, 501, "NOT_IMPLEMENTED",
                            "File downloads are not supported by this version"));
  }
};

}  // namespace

void AddAbsentRoutes(Router* router) {
  router->AddPrefix(Method::kGet, "/v1/files/", std::make_unique<AbsentFilesRoute>());
}

}  // namespace kalamdb::server
