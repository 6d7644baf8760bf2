// Requests as spans, and the lines of the log, on their way to a collector: OTLP over HTTP, as
// JSON. They are sent in batches by a thread that exists only when this is configured. What a
// collector does not take is dropped.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/logging.h"
#include "config/config.h"

namespace kalamdb::server {

// Thread-safe.
class Telemetry {
 public:
  // `clock` and `log` outlive it.
  Telemetry(const OtlpSection& options, const Clock* clock, Logger* log);
  // Sends what is left, and gives up after a few seconds.
  ~Telemetry();
  Telemetry(const Telemetry&) = delete;
  Telemetry& operator=(const Telemetry&) = delete;

  // A request from its head to its answer; it ends with this object.
  class Span {
   public:
    Span(Telemetry* to, std::string_view method, std::string_view route, std::string path,
         std::string_view parent);
    ~Span();
    Span(const Span&) = delete;
    Span& operator=(const Span&) = delete;
    int status = 0;            // of HTTP; 0: it was not answered
    bool is_replaced = false;  // its request begins again with another span, so it is not sent

   private:
    Telemetry* const to_;
    const std::string_view method_;  // static text
    const std::string route_, path_;
    const int64_t started_micros_;  // Unix
    std::string trace_, parent_;    // hexadecimal; no parent: empty
  };
  // `method` is static text. It and `route`, which may be empty, make the name. Collectors keep a
  // list of all names, so `route` must be no text of the client. `parent`: the header `traceparent`
  // (W3C Trace Context), which may be anything.
  std::unique_ptr<Span> Begin(std::string_view method, std::string_view route,
                              std::string_view path, std::string_view parent);
  void AddLine(LogLevel level, std::string_view target, std::string_view message);

 private:
  // JSON of spans or of log records, separated by commas.
  struct Batch {
    std::string text;
    size_t items = 0, dropped = 0;
  };
  enum Kind : uint8_t { kSpans, kLines };

  void Add(Kind kind, std::string_view item);
  void Run();
  void Send(Kind kind, const Batch& batch);

  const OtlpSection options_;
  const Clock* const clock_;
  Logger* const log_;
  std::string resource_;  // JSON of who sends
  std::mutex mutex_;
  std::condition_variable wake_;
  std::array<Batch, 2> waiting_;           // under mutex_
  bool stopping_ = false;                  // under mutex_
  bool done_ = false;                      // under mutex_: the thread has sent all
  std::atomic<bool> given_up_ = false;     // ends the thread's requests
  int64_t next_complaint_micros_ = 0;      // the thread's own
  std::array<size_t, 2> unreported_ = {};  // the thread's own: items that were lost
  std::thread thread_;                     // last: it uses the rest
};

}  // namespace kalamdb::server
