#include "routes/routers.h"

namespace kalamdb::server {

std::unique_ptr<Router> MakeNodeRouter(Forwarder* forwarder) {
  auto router = std::make_unique<Router>();
  AddClusterRoutes(router.get());
  AddHealthRoutes(router.get());
  AddLiveRoutes(router.get());  // they read this node's own copy
  AddWebRoutes(router.get());
  AddMetricsRoutes(router.get());
  AddForwardRoutes(router.get(), forwarder);
  return router;
}

std::unique_ptr<Router> MakeRouter() {
  auto router = std::make_unique<Router>();
  AddSqlRoute(router.get());
  AddHealthRoutes(router.get());
  AddAuthRoutes(router.get());
  AddSignupRoutes(router.get());
  AddOidcRoutes(router.get());
  AddLiveRoutes(router.get());
  AddWebRoutes(router.get());
  AddExportRoute(router.get());
  AddTopicRoutes(router.get());
  AddMetricsRoutes(router.get());
  AddFileRoutes(router.get());
  return router;
}

}  // namespace kalamdb::server
