#include "engine/statement_metrics.h"

#include <algorithm>
#include <string_view>

namespace kalamdb::engine {
namespace {

constexpr std::array<std::string_view, 5> kKindNames = {"select", "insert", "update", "delete",
                                                        "other"};

std::string_view ErrorName(ErrorCode code) {
  switch (code) {
    case ErrorCode::kPermissionDenied:
    case ErrorCode::kUnauthorized:
      return "permission";
    case ErrorCode::kAlreadyExists:
    case ErrorCode::kConstraintViolation:
      return "constraint";
    case ErrorCode::kConflict:
    case ErrorCode::kRetry:
    case ErrorCode::kIdempotentConflict:
      return "conflict";
    case ErrorCode::kLimit:
      return "statement_limit";
    case ErrorCode::kTimeout:
      return "timeout";
    case ErrorCode::kTooMany:
      return "account_limit";
    case ErrorCode::kUnavailable:
      return "overload";
    case ErrorCode::kStorage:
    case ErrorCode::kOutcomeUnknown:
    case ErrorCode::kCorruption:
      return "storage";
    case ErrorCode::kInternal:
      return "internal";
    default:
      return "request";
  }
}

}  // namespace

void StatementMetrics::Record(StatementKind kind, int64_t micros, ErrorCode code) {
  Durations& durations = durations_[static_cast<size_t>(kind)];
  const auto bucket = std::lower_bound(kBoundsMicros.begin(), kBoundsMicros.end(), micros);
  durations.buckets[static_cast<size_t>(bucket - kBoundsMicros.begin())].fetch_add(
      1, std::memory_order_relaxed);
  durations.total_micros.fetch_add(static_cast<uint64_t>(std::max<int64_t>(micros, 0)),
                                   std::memory_order_relaxed);
  if (code != ErrorCode::kOk) {
    errors_[static_cast<size_t>(code)].fetch_add(1, std::memory_order_relaxed);
  }
}

void StatementMetrics::AppendTo(PrometheusText* text) const {
  text->Metric("kalamdb_sql_request_duration_seconds", "histogram",
               "Requests in SQL by the kind of their only statement, from arrival to answer");
  for (size_t kind = 0; kind < kKinds; ++kind) {
    const Durations& durations = durations_[kind];
    uint64_t count = 0;
    for (size_t i = 0; i < durations.buckets.size(); ++i) {
      count += durations.buckets[i].load(std::memory_order_relaxed);
      const std::string bound =
          i == kBoundsMicros.size()
              ? "+Inf"
              : fmt::format("{}", static_cast<double>(kBoundsMicros[i]) / 1e6);
      text->Sample(static_cast<double>(count),
                   fmt::format("kind=\"{}\",le=\"{}\"", kKindNames[kind], bound), "_bucket");
    }
    const std::string label = fmt::format("kind=\"{}\"", kKindNames[kind]);
    text->Sample(static_cast<double>(durations.total_micros.load(std::memory_order_relaxed)) / 1e6,
                 label, "_sum");
    text->Sample(static_cast<double>(count), label, "_count");
  }
  text->Metric("kalamdb_sql_errors_total", "counter", "Requests in SQL that failed, by cause");
  std::array<std::pair<std::string_view, uint64_t>, 16> causes{};
  size_t known = 0;
  for (size_t code = 1; code < errors_.size(); ++code) {
    const std::string_view name = ErrorName(static_cast<ErrorCode>(code));
    auto* const end = causes.begin() + known;
    auto* cause = std::find_if(causes.begin(), end, [&](const auto& c) { return c.first == name; });
    if (cause == end) {
      ++known;
      *cause = {name, 0};
    }
    cause->second += errors_[code].load(std::memory_order_relaxed);
  }
  for (size_t i = 0; i < known; ++i) {
    text->Sample(static_cast<double>(causes[i].second),
                 fmt::format("cause=\"{}\"", causes[i].first));
  }
}

}  // namespace kalamdb::engine
