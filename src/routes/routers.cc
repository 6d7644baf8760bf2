#include "routes/routers.h"

namespace kalamdb::server {

std::unique_ptr<Router> MakeNodeRouter(const RouteDeps& deps, Forwarder* forwarder) {
  auto router = std::make_unique<Router>();
  AddClusterRoutes(router.get(), deps);
  AddHealthRoutes(router.get(), deps.health);
  AddLiveRoutes(router.get());  // they read this node's own copy
  AddWebRoutes(router.get());
  AddMetricsRoutes(router.get(), deps.reports);
  AddForwardRoutes(router.get(), forwarder);
  return router;
}

std::unique_ptr<Router> MakeRouter(const RouteDeps& deps) {
  auto router = std::make_unique<Router>();
  AddSqlRoute(router.get(), deps.files);
  AddHealthRoutes(router.get(), deps.health);
  AddAuthRoutes(router.get());
  AddSignupRoutes(router.get());
  AddOidcRoutes(router.get());
  AddLiveRoutes(router.get());
  AddWebRoutes(router.get());
  AddExportRoute(router.get(), deps.files);
  AddTopicRoutes(router.get(), deps.topics);
  AddMetricsRoutes(router.get(), deps.reports);
  AddFileRoutes(router.get(), deps.files);
  return router;
}

}  // namespace kalamdb::server
