// The vector that a search is for, in the form in which it is compared with codes
// (types/vector_code.h).
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "types/vector_code.h"
#include "types/vector_metric.h"

namespace kalamdb::vectors {

class QueryVector {
 public:
  // The components are finite.
  QueryVector(std::span<const float> components, VectorMetric metric);

  [[nodiscard]] VectorMetric metric() const { return metric_; }
  [[nodiscard]] double length() const { return length_; }
  // Of length 1, or 0.
  [[nodiscard]] const std::vector<float>& direction() const { return direction_; }

  // The approximate cosine of the angle to the vector of `code`.
  [[nodiscard]] float Cosine(VectorCode code) const;
  // A lower bound on the distance to the vector of `code`. With `certain` it holds for any rounding
  // of the components. Otherwise the bound is five standard deviations of that rounding below the
  // estimate.
  [[nodiscard]] double LowerBound(VectorCode code, bool certain) const;

 private:
  VectorMetric metric_;
  double length_ = 0;
  std::vector<float> direction_;
  std::vector<int16_t> numbers_;  // the direction in steps
  float step_ = 0;
  double magnitudes_ = 0;  // the sum of the absolute values of direction_
};

}  // namespace kalamdb::vectors
