// /health, /v1/api/healthcheck and /v1/api/cluster/health: for this machine only.
#include <unistd.h>

#include "base/json_text.h"
#include "base/process_memory.h"
#include "cluster/gate.h"
#include "routes/routers.h"
#include "server/foreign_page.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

class LocalRoute : public Route {
 public:
  explicit LocalRoute(HealthDeps health) : health_(std::move(health)) {}
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return 65536; }
  [[nodiscard]] Response RefuseBody(const Exchange&, BodyFault fault) const override {
    return BareRefusal(fault);
  }

 protected:
  const HealthDeps health_;
};

class HealthRoute final : public LocalRoute {
 public:
  using LocalRoute::LocalRoute;
  void Handle(Exchange* x) const override {
    if (!x->local) {
      return x->Answer(
          Response::Json(403, R"({"error":"Access denied. Health endpoint is localhost-only."})"));
    }
    const std::string problem = health_.write_problem();
    x->Answer(problem.empty() ? Response::Json(200, healthy_) : Response::Json(503, Body(problem)));
  }

 private:
  [[nodiscard]] std::string Body(const std::string& problem) const {
    std::string body =
        fmt::format(R"({{"status":"{}","version":)", problem.empty() ? "healthy" : "unhealthy");
    AppendJsonString(&body, health_.version);
    body += R"(,"api_version":"v1","build_date":)";
    AppendJsonString(&body, health_.build_date);
    if (!problem.empty()) {
      body += R"(,"error":)";
      AppendJsonString(&body, "The server cannot write: " + problem);
    }
    return body + '}';
  }

  const std::string healthy_ = Body({});  // monitors ask often
};

class ClusterHealthRoute final : public LocalRoute {
 public:
  using LocalRoute::LocalRoute;
  void Handle(Exchange* x) const override {
    if (!x->local || IsFromForeignPage(*x, /*any_host=*/true)) {
      return x->Answer(
          Response::Json(403, R"({"error":"Access denied. Cluster health is localhost-only."})"));
    }
    // A standalone server shows itself as a cluster of one. It runs no Raft group.
    const ServerDeps& deps = x->context->deps;
    cluster::NodeStatus status;
    std::string cluster_id = HostName();
    uint64_t self = 1;
    if (deps.cluster != nullptr) {
      status = deps.cluster->status();
      cluster_id = deps.cluster->options().cluster_id;
      self = deps.cluster->options().id;
    } else {
      status.leader = self;
      status.leads = true;
      status.members.push_back({{self, x->context->api_address, true}, 0});
    }
    const bool in_cluster = deps.cluster != nullptr;
    const char* const health = !health_.write_problem().empty() ? "unhealthy"
                               : status.leader == 0             ? "degraded"
                                                                : "healthy";
    std::string body = fmt::format(R"({{"status":"{}","version":)", health);
    AppendJsonString(&body, health_.version);
    body += R"(,"build_date":)";
    AppendJsonString(&body, health_.build_date);
    body += R"(,"is_cluster_mode":true,"cluster_id":)";
    AppendJsonString(&body, cluster_id);
    fmt::format_to(std::back_inserter(body),
                   R"(,"node_id":{},"is_leader":{},"total_groups":{},"groups_leading":{},)"
                   R"("current_term":{},"last_applied":{},"millis_since_quorum_ack":{},"nodes":[)",
                   self, status.leads, in_cluster ? 1 : 0, in_cluster && status.leads ? 1 : 0,
                   status.term, OrNull(in_cluster, static_cast<int64_t>(status.applied)),
                   OrNull(status.millis_since_quorum >= 0, status.millis_since_quorum));
    for (const cluster::NodeStatus::Other& other : status.members) {
      if (body.back() == '}') body += ',';
      AppendNode(&body, *x, status, other, other.member.id == self, in_cluster);
    }
    x->Answer(Response::Json(200, body + "]}"));
  }

 private:
  static std::string OrNull(bool known, int64_t number) {
    return known ? fmt::to_string(number) : std::string("null");
  }
  static std::string HostName() {
    char host[256] = "kalamdb";
    if (gethostname(host, sizeof host) != 0) std::strcpy(host, "kalamdb");
    host[sizeof host - 1] = '\0';
    return host;
  }
  void AppendNode(std::string* body, const Exchange& x, const cluster::NodeStatus& status,
                  const cluster::NodeStatus::Other& other, bool self, bool in_cluster) const {
    const bool leads = other.member.id == status.leader;
    fmt::format_to(std::back_inserter(*body),
                   R"({{"node_id":{},"role":"{}","status":"{}","api_addr":)", other.member.id,
                   other.role, other.status);
    AppendJsonString(body, other.member.address);
    fmt::format_to(
        std::back_inserter(*body),
        R"(,"is_self":{},"is_leader":{},"replication_lag":{},"catchup_progress_pct":null,)"
        R"("hostname":)",
        self, leads,
        OrNull(in_cluster && status.leads, static_cast<int64_t>(status.last - other.match)));
    if (self) {
      AppendJsonString(body, HostName());
      const int64_t uptime =
          (x.context->deps.clock->MonotonicMicros() - health_.started_micros) / 1'000'000;
      fmt::format_to(std::back_inserter(*body),
                     R"(,"memory_usage_mb":{},"cpu_usage_percent":null,"uptime_seconds":{},)"
                     R"("uptime_human":"{}d {}h {}m {}s"}})",
                     ReadProcessMemory().rss_bytes >> 20, uptime, uptime / 86400,
                     uptime / 3600 % 24, uptime / 60 % 60, uptime % 60);
    } else {
      *body +=
          R"(null,"memory_usage_mb":null,"cpu_usage_percent":null,"uptime_seconds":null,"uptime_human":null})";
    }
  }
};

}  // namespace

void AddHealthRoutes(Router* router, const HealthDeps& deps) {
  router->Add(net::Method::kGet, "/health", std::make_unique<HealthRoute>(deps));
  router->Add(net::Method::kGet, "/v1/api/healthcheck", std::make_unique<HealthRoute>(deps));
  router->Add(net::Method::kGet, "/v1/api/cluster/health",
              std::make_unique<ClusterHealthRoute>(deps));
}

}  // namespace kalamdb::server
