#include "types/vector_code.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace kalamdb {

std::string EncodeVectorCode(std::string_view embedding) {
  const size_t dimension = embedding.size() / sizeof(float);
  const auto at = [&](size_t i) -> double {
    return LoadFixed<float>(embedding.data() + i * sizeof(float));
  };
  double squares = 0, largest = 0;
  for (size_t i = 0; i < dimension; ++i) {
    squares += at(i) * at(i);
    largest = std::max(largest, std::abs(at(i)));
  }
  std::string code(VectorCode::BytesFor(dimension), '\0');
  if (largest == 0) return code;
  const double length = std::sqrt(squares);
  StoreFixed(code.data(),
             static_cast<float>(std::min<double>(length, std::numeric_limits<float>::max())));
  StoreFixed(code.data() + sizeof(float), static_cast<float>(largest / length / INT8_MAX));
  const double scale = INT8_MAX / largest;
  char* const numbers = code.data() + VectorCode::BytesFor(0);
  for (size_t i = 0; i < dimension; ++i) {
    numbers[i] = static_cast<char>(static_cast<int>(at(i) * scale + std::copysign(0.5, at(i))));
  }
  return code;
}

}  // namespace kalamdb
