// A vector in a quarter of its bytes, as a vector index keeps it.
//
//   float      its length
//   float      step
//   n × int8   its direction: component i of the unit vector is step × number i, give or take half
//              a step
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace kalamdb {

// A view of the bytes.
class VectorCode {
 public:
  static constexpr size_t BytesFor(size_t dimension) { return 2 * sizeof(float) + dimension; }

  explicit VectorCode(const char* bytes) : bytes_(bytes) {}
  [[nodiscard]] float length() const { return LoadFixed<float>(bytes_); }
  [[nodiscard]] float step() const { return LoadFixed<float>(bytes_ + sizeof(float)); }
  [[nodiscard]] const int8_t* numbers() const {
    return reinterpret_cast<const int8_t*>(bytes_ + BytesFor(0));
  }

 private:
  const char* bytes_;
};

// `embedding`: the bytes of an EMBEDDING, which are finite floats.
std::string EncodeVectorCode(std::string_view embedding);

}  // namespace kalamdb
