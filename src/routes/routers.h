// Which routes a server has.
#pragma once

#include <memory>
#include <string_view>

#include "routes/route_deps.h"
#include "server/router.h"

namespace kalamdb::server {

// Clients know three paths to uploaded files.
inline constexpr std::string_view kFilePaths[] = {"/v1/files/", "/api/v1/files/", "/v1/api/files/"};
inline constexpr std::string_view kExportPath = "/v1/exports/";
inline constexpr char kSqlPath[] = "/v1/api/sql";

class Forwarder;

// The routes of a server that is alone, or answers as the leader of a cluster.
std::unique_ptr<Router> MakeRouter(const RouteDeps& deps);
// What every node of a cluster answers itself; all other requests go to the leader.
// `forwarder` outlives the router.
std::unique_ptr<Router> MakeNodeRouter(const RouteDeps& deps, Forwarder* forwarder);

// Answers a request to kSqlPath from this node alone, if it is an administrator's
// system::IsNodeQuery. False: it is not, and has no answer yet.
bool AnswerNodeQuery(Exchange* x);

// One function per family of routes, each in a file of its own.
void AddHealthRoutes(Router* router, const HealthDeps& deps);
void AddAuthRoutes(Router* router);
void AddOidcRoutes(Router* router);
void AddSqlRoute(Router* router, const engine::FileService* files);
void AddSignupRoutes(Router* router);
void AddLiveRoutes(Router* router);
void AddWebRoutes(Router* router);
void AddExportRoute(Router* router, const engine::FileService* files);
void AddMetricsRoutes(Router* router, const ReportDeps& deps);
void AddTopicRoutes(Router* router, topics::Broker* broker);
void AddFileRoutes(Router* router, const engine::FileService* files);
void AddClusterRoutes(Router* router, const RouteDeps& deps);
void AddForwardRoutes(Router* router, Forwarder* forwarder);

}  // namespace kalamdb::server
