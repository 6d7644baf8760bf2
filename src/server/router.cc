// Finding routes.
#include "server/router.h"

namespace kalamdb::server {

void Router::Add(net::Method method, std::string path, std::unique_ptr<Route> route) {
  entries_.push_back({method, false, std::move(path), std::move(route)});
}

void Router::AddPrefix(net::Method method, std::string prefix, std::unique_ptr<Route> route) {
  entries_.push_back({method, true, std::move(prefix), std::move(route)});
}

const Route* Router::Find(net::Method method, std::string_view path) const {
  for (const Entry& e : entries_) {
    if (e.method != method) continue;
    if (e.prefix ? path.starts_with(e.path) : path == e.path) return e.route.get();
  }
  return nullptr;
}

std::unique_ptr<Router> MakeNodeRouter() {
  auto router = std::make_unique<Router>();
  AddClusterRoutes(router.get());
  AddHealthRoutes(router.get());
  AddLiveRoutes(router.get());  // they read this node's own copy
  AddWebRoutes(router.get());
  AddMetricsRoutes(router.get());
  AddForwardRoutes(router.get());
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
