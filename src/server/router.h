// Paths to routes.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/route.h"

namespace kalamdb::server {

// Immutable after Start.
class Router {
 public:
  void Add(net::Method method, std::string path, std::unique_ptr<Route> route);
  // Every path that starts with `prefix`.
  void AddPrefix(net::Method method, std::string prefix, std::unique_ptr<Route> route);
  // Null: 404. A known path with another method is unknown too.
  [[nodiscard]] const Route* Find(net::Method method, std::string_view path) const;

 private:
  struct Entry {
    net::Method method;
    bool prefix;
    std::string path;
    std::unique_ptr<Route> route;
  };
  std::vector<Entry> entries_;  // a dozen: walking them beats hashing
};

// The routes of a server that is alone, or answers as the leader of a cluster.
std::unique_ptr<Router> MakeRouter();
// What every node of a cluster answers itself; all other requests go to the leader.
std::unique_ptr<Router> MakeNodeRouter();

// One function per family of routes, each in a file of its own.
void AddHealthRoutes(Router* router);
void AddAuthRoutes(Router* router);
void AddOidcRoutes(Router* router);
void AddSqlRoute(Router* router);
void AddSignupRoutes(Router* router);
void AddLiveRoutes(Router* router);
void AddWebRoutes(Router* router);
void AddExportRoute(Router* router);
void AddMetricsRoutes(Router* router);
void AddTopicRoutes(Router* router);
void AddFileRoutes(Router* router);
void AddClusterRoutes(Router* router);
void AddForwardRoutes(Router* router);

}  // namespace kalamdb::server
