#include "vectors/query_vector.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "vectors/kernels.h"

namespace kalamdb::vectors {

QueryVector::QueryVector(std::span<const float> components, VectorMetric metric)
    : metric_(metric), direction_(components.size()), numbers_(components.size()) {
  double largest = 0;
  for (const double x : components) {
    length_ += x * x;
    largest = std::max(largest, std::abs(x));
  }
  length_ = std::sqrt(length_);
  if (largest == 0) return;
  step_ = static_cast<float>(largest / length_ / kMaxFineNumber);
  for (size_t i = 0; i < components.size(); ++i) {
    direction_[i] = static_cast<float>(components[i] / length_);
    numbers_[i] = static_cast<int16_t>(std::lround(components[i] / largest * kMaxFineNumber));
    magnitudes_ += std::abs(direction_[i]);
  }
}

float QueryVector::Cosine(VectorCode code) const {
  return code.step() * step_ *
         static_cast<float>(Dot(code.numbers(), numbers_.data(), numbers_.size()));
}

double QueryVector::LowerBound(VectorCode code, bool certain) const {
  // A rounding is spread evenly over one step: its standard deviation is 0.29 steps.
  constexpr double kLikelySteps = 1.5;
  // Lengths and distances are floats.
  constexpr double kFloatError = 1e-6, kSubnormalError = std::numeric_limits<float>::min();
  const auto error = [&](double step, double magnitudes_of_other) {
    return step *
           (certain ? magnitudes_of_other / 2 : std::min(magnitudes_of_other / 2, kLikelySteps));
  };
  const auto dimension = static_cast<double>(numbers_.size());
  const double cosine = Cosine(code) + error(code.step(), magnitudes_) +
                        error(step_, std::sqrt(dimension) + dimension * code.step() / 2) +
                        kFloatError;
  const double length = code.length();
  double bound = 1 - cosine;
  if (metric_ != VectorMetric::kCosine) {
    const double product = length * length_ * cosine;
    bound = metric_ == VectorMetric::kDot
                ? 1 - product
                : std::sqrt(std::max(0.0, length * length + length_ * length_ - 2 * product));
    // Greater distances are returned as this one, and tie.
    bound = std::min(bound, double{std::numeric_limits<float>::max()});
    // Its true length is not known.
    if (length == std::numeric_limits<float>::max()) bound = -HUGE_VAL;
  }
  // NaN comes from a damaged file.
  return std::isnan(bound) ? -HUGE_VAL : bound - std::abs(bound) * kFloatError - kSubnormalError;
}

}  // namespace kalamdb::vectors
