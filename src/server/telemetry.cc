#include "server/telemetry.h"

#include <fmt/format.h>
#include <pthread.h>

#include <algorithm>

#include "base/id_source.h"
#include "base/json_text.h"
#include "http/web_client.h"

namespace kalamdb::server {
namespace {

// Of each kind, while they wait to be sent.
constexpr size_t kMostItems = 4096;
constexpr size_t kMostBytes = 2 << 20;
constexpr size_t kLongestPath = 200;
constexpr std::chrono::seconds kBetweenBatches(1);
constexpr std::chrono::milliseconds kTimeToEnd(1500);
constexpr int64_t kBetweenComplaints = 60'000'000;

bool IsTraceId(std::string_view text) {
  return text.find_first_not_of('0') != std::string_view::npos &&
         std::ranges::all_of(
             text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

// As OpenTelemetry counts: 1 trace, 5 debug, 9 info, 13 warn, 17 error.
int SeverityOf(LogLevel level) {
  constexpr int kSeverities[] = {17, 13, 9, 5, 1};
  return kSeverities[static_cast<size_t>(level)];
}

// Numbers are texts too, of the kind "intValue".
void AppendAttribute(std::string* out, std::string_view key, std::string_view text,
                     std::string_view kind = "stringValue") {
  if (out->back() == '}') out->push_back(',');
  *out += "{\"key\":";
  AppendJsonString(out, key);
  *out += fmt::format(",\"value\":{{\"{}\":", kind);
  AppendJsonString(out, ToValidUtf8(text));
  *out += "}}";
}

}  // namespace

Telemetry::Telemetry(const OtlpSection& options, const Clock* clock, Logger* log)
    : options_(options), clock_(clock), log_(log) {
  resource_ = "{\"attributes\":[";
  AppendAttribute(&resource_, "service.name", options.service_name);
  resource_ += "]}";
  log->set_listener([this](LogLevel level, std::string_view target, std::string_view message) {
    AddLine(level, target, message);
  });
  thread_ = std::thread([this] { Run(); });
}

Telemetry::~Telemetry() {
  log_->set_listener(nullptr);
  {
    std::unique_lock lock(mutex_);
    stopping_ = true;
    wake_.notify_all();
    // A collector that hangs must not hold up the end of the server.
    given_up_ = !wake_.wait_for(lock, kTimeToEnd, [this] { return done_; });
  }
  thread_.join();
}

std::unique_ptr<Telemetry::Span> Telemetry::Begin(std::string_view method, std::string_view route,
                                                  std::string_view path, std::string_view parent) {
  return std::make_unique<Span>(this, method, route, std::string(path.substr(0, kLongestPath)),
                                parent);
}

Telemetry::Span::Span(Telemetry* to, std::string_view method, std::string_view route,
                      std::string path, std::string_view parent)
    : to_(to),
      method_(method),
      route_(route),
      path_(std::move(path)),
      started_micros_(to->clock_->WallMicros()) {
  // 00-<32 digits of the trace>-<16 of the span>-<flags>
  if (parent.size() == 55 && parent[2] == '-' && parent[35] == '-' && parent[52] == '-' &&
      IsTraceId(parent.substr(3, 32)) && IsTraceId(parent.substr(36, 16))) {
    trace_ = parent.substr(3, 32);
    parent_ = parent.substr(36, 16);
  } else {
    trace_ = RandomHex32();
  }
}

Telemetry::Span::~Span() {
  if (is_replaced) return;
  try {
    std::string out =
        fmt::format(R"({{"traceId":"{}","spanId":"{}",)", trace_, RandomHex32().substr(0, 16));
    if (!parent_.empty()) out += fmt::format(R"("parentSpanId":"{}",)", parent_);
    out += "\"name\":";
    AppendJsonString(&out,
                     route_.empty() ? std::string(method_) : fmt::format("{} {}", method_, route_));
    constexpr int kServerSpan = 2;
    out += fmt::format(
        R"(,"kind":{},"startTimeUnixNano":"{}000","endTimeUnixNano":"{}000","attributes":[)",
        kServerSpan, started_micros_, to_->clock_->WallMicros());
    AppendAttribute(&out, "http.method", method_);
    if (!route_.empty()) AppendAttribute(&out, "http.route", route_);
    AppendAttribute(&out, "url.path", path_);
    AppendAttribute(&out, "http.status_code", std::to_string(status), "intValue");
    constexpr int kError = 2;
    out += fmt::format("],\"status\":{{\"code\":{}}}}}", status == 0 || status >= 500 ? kError : 0);
    to_->Add(kSpans, out);
  } catch (const std::exception&) {
    // Out of memory: the span is dropped.
  }
}

void Telemetry::AddLine(LogLevel level, std::string_view target, std::string_view message) {
  std::string out = fmt::format(R"({{"timeUnixNano":"{}000","severityNumber":{},"body":)",
                                clock_->WallMicros(), SeverityOf(level));
  out += "{\"stringValue\":";
  AppendJsonString(&out, ToValidUtf8(message));
  out += "},\"attributes\":[";
  AppendAttribute(&out, "target", target);
  out += "]}";
  Add(kLines, out);
}

void Telemetry::Add(Kind kind, std::string_view item) {
  const std::lock_guard lock(mutex_);
  Batch& batch = waiting_[kind];
  if (batch.items == kMostItems || batch.text.size() + item.size() > kMostBytes) {
    ++batch.dropped;
    return;
  }
  if (batch.items++ > 0) batch.text += ',';
  batch.text += item;
  if (waiting_[kSpans].items + waiting_[kLines].items == 1) wake_.notify_all();
}

void Telemetry::Run() {
  pthread_setname_np(pthread_self(), "kdb-telemetry");
  std::unique_lock lock(mutex_);
  const auto empty = [this] { return waiting_[kSpans].items + waiting_[kLines].items == 0; };
  while (!stopping_ || !empty()) {
    wake_.wait(lock, [&] { return stopping_ || !empty(); });
    // More may come together.
    wake_.wait_for(lock, kBetweenBatches, [this] { return stopping_; });
    const std::array<Batch, 2> batches = std::exchange(waiting_, {});
    lock.unlock();
    for (const Kind kind : {kSpans, kLines}) {
      if (batches[kind].items == 0 || given_up_) continue;
      try {
        Send(kind, batches[kind]);
      } catch (const std::exception&) {
        // No memory: they are lost, and the next may fit.
      }
    }
    lock.lock();
  }
  done_ = true;
  wake_.notify_all();
}

void Telemetry::Send(Kind kind, const Batch& batch) {
  const bool spans = kind == kSpans;
  WebRequest request;
  request.url = options_.endpoint + (options_.endpoint.ends_with('/') ? "" : "/") +
                (spans ? "v1/traces" : "v1/logs");
  request.content_type = "application/json";
  request.body = fmt::format(
      R"({{"resource{0}":[{{"resource":{1},"scope{0}":[{{"scope":{{"name":"kalamdb"}},"{2}":[{3}]}}]}}]}})",
      spans ? "Spans" : "Logs", resource_, spans ? "spans" : "logRecords", batch.text);
  request.timeout_millis = std::max<uint64_t>(1, options_.timeout_ms);
  request.stopping = &given_up_;
  const Result<WebAnswer> answer = Ask(request);
  const bool taken = answer.ok() && answer->status / 100 == 2;
  unreported_[kind] += batch.dropped + (taken ? 0 : batch.items);
  if (unreported_[kind] == 0) return;
  const int64_t now = clock_->MonotonicMicros();
  if (now < next_complaint_micros_) return;
  next_complaint_micros_ = now + kBetweenComplaints;
  const std::string why = taken && batch.dropped == 0 ? std::string("it takes them again")
                          : taken                     ? std::string("more came than can be sent")
                          : answer.ok() ? fmt::format("it answered {}", answer->status)
                                        : std::string(answer.status().message());
  log_->Warn("telemetry", "{} {} did not reach {}: {}", std::exchange(unreported_[kind], 0),
             spans ? "spans" : "lines of the log", WithoutUserInfo(request.url), why);
}

}  // namespace kalamdb::server
