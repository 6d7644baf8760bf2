// Counts SQL requests by kind, duration and error.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "base/status.h"
#include "http/prometheus_text.h"

namespace kalamdb::engine {

enum class StatementKind : uint8_t { kSelect, kInsert, kUpdate, kDelete, kOther };

// Thread-safe.
class StatementMetrics {
 public:
  void Record(StatementKind kind, int64_t micros, ErrorCode code);
  void AppendTo(PrometheusText* text) const;

 private:
  static constexpr std::array<int64_t, 13> kBoundsMicros = {
      100,    250,     500,     1000,      2500,      5000,      10'000,
      25'000, 100'000, 250'000, 1'000'000, 5'000'000, 30'000'000};
  static constexpr size_t kKinds = 5;

  struct Durations {
    std::array<std::atomic<uint64_t>, kBoundsMicros.size() + 1> buckets{};
    std::atomic<uint64_t> total_micros{0};
  };
  std::array<Durations, kKinds> durations_;
  std::array<std::atomic<uint64_t>, kErrorCodes> errors_{};
};

}  // namespace kalamdb::engine
