// /metrics and /metrics/memory: what operators and their tools ask. They need the token of an
// administrator, or to come from this machine.
#include "base/heap_profile.h"
#include "http/prometheus_text.h"
#include "routes/routers.h"
#include "server/bearer.h"
#include "server/foreign_page.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

// Makes its answer on a worker thread.
class ReportRoute : public Route {
 public:
  std::optional<Response> Admit(Exchange* x) const override {
    if (x->local && !x->head.has(net::Header::kAuthorization)) {
      if (!IsFromForeignPage(*x, /*any_host=*/false)) return std::nullopt;
      return EnvelopeError(*x, 403, "PERMISSION_DENIED", "Pages of other origins need a token");
    }
    if (auto refused = RequireBearer(x)) return refused;
    if (IsAdmin(x->identity.role)) return std::nullopt;
    return EnvelopeError(*x, 403, "PERMISSION_DENIED", "This takes the role dba or system");
  }
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return 0; }

  void Handle(Exchange* x) const override {
    x->AnswerFrom(&x->context->deps.workers->admin, x->identity.user,
                  [this, context = x->context] { return Report(*context); });
  }

 protected:
  [[nodiscard]] virtual Response Report(const ServerContext& context) const = 0;
};

class MemoryRoute final : public ReportRoute {
 public:
  explicit MemoryRoute(const ReportDeps& deps) : memory_(deps.memory) {}

 private:
  [[nodiscard]] Response Report(const ServerContext&) const override {
    return memory_ ? Response::Json(200, memory_()) : Response::Empty(404);
  }

  const std::function<std::string()> memory_;
};

// A profile of the heap is begun, ended or fetched.
class ProfileRoute final : public ReportRoute {
 public:
  enum class Step : uint8_t { kStart, kStop, kRead };
  explicit ProfileRoute(Step step) : step_(step) {}

 private:
  [[nodiscard]] Response Report(const ServerContext&) const override {
    if (step_ != Step::kRead) {
      const Status done = RecordHeapProfile(step_ == Step::kStart);
      return done.ok() ? Response::Empty(204) : Refuse(done);
    }
    Result<std::string> profile = ReadHeapProfile();
    if (!profile.ok()) return Refuse(profile.status());
    return {200, "application/octet-stream", std::move(*profile), {}};
  }
  static Response Refuse(const Status& why) {
    return Response::Text(why.code() == ErrorCode::kInvalidOperation ? 409 : 500, why.message());
  }

  const Step step_;
};

class PrometheusRoute final : public ReportRoute {
 public:
  explicit PrometheusRoute(const ReportDeps& deps) : metrics_(deps.metrics) {}

 private:
  [[nodiscard]] Response Report(const ServerContext& context) const override {
    PrometheusText text;
    text.Metric("kalamdb_http_responses_total", "counter", "Answers over HTTP by status");
    for (size_t i = 0; i < context.responses.size(); ++i) {
      const uint64_t count = context.responses[i].load(std::memory_order_relaxed);
      if (count != 0) text.Sample(count, fmt::format("status=\"{}\"", i + 100));
    }
    if (metrics_) metrics_(&text);
    return {200, "text/plain; version=0.0.4; charset=utf-8", text.Take(), {}};
  }

  const std::function<void(PrometheusText*)> metrics_;
};

}  // namespace

void AddMetricsRoutes(Router* router, const ReportDeps& deps) {
  router->Add(net::Method::kGet, "/metrics", std::make_unique<PrometheusRoute>(deps));
  router->Add(net::Method::kGet, "/metrics/memory", std::make_unique<MemoryRoute>(deps));
  const std::string profile = "/metrics/memory/profile";
  using Step = ProfileRoute::Step;
  router->Add(net::Method::kGet, profile, std::make_unique<ProfileRoute>(Step::kRead));
  router->Add(net::Method::kPost, profile + "/start", std::make_unique<ProfileRoute>(Step::kStart));
  router->Add(net::Method::kPost, profile + "/stop", std::make_unique<ProfileRoute>(Step::kStop));
}

}  // namespace kalamdb::server
