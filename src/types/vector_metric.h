// The ways to measure how far two vectors are from each other.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace kalamdb {

// The numbers are stored.
enum class VectorMetric : uint8_t {
  kCosine = 0,  // 1 - the cosine of the angle; 1 when a vector has no length
  kL2 = 1,      // Euclidean distance
  kDot = 2      // 1 - the inner product
};

struct VectorMetricNames {
  VectorMetric metric;
  std::string_view keyword;   // behind USING
  std::string_view title;     // in messages
  std::string_view function;  // that computes the distance
};
inline constexpr std::array<VectorMetricNames, 3> kVectorMetrics = {{
    {VectorMetric::kCosine, "COSINE", "Cosine", "cosine_distance"},
    {VectorMetric::kL2, "L2", "L2", "l2_distance"},
    {VectorMetric::kDot, "DOT", "Dot", "dot_distance"},
}};

constexpr const VectorMetricNames& NamesOf(VectorMetric metric) {
  return kVectorMetrics[static_cast<size_t>(metric)];
}

// Returns null when `function` is not a vector distance.
constexpr const VectorMetricNames* FindDistanceFunction(std::string_view function) {
  for (const VectorMetricNames& names : kVectorMetrics) {
    if (names.function == function) return &names;
  }
  return nullptr;
}

}  // namespace kalamdb
