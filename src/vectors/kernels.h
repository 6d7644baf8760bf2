// The loops in which a search and a build spend their time. Each is compiled for several kinds of
// processors.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kalamdb::vectors {

// The largest magnitude allowed in `b`, so that the sum of 8192 products fits into 32 bits.
inline constexpr int kMaxFineNumber = 2047;
int32_t Dot(const int8_t* a, const int16_t* b, size_t n);
// `n` is a multiple of 64.
float Dot(const float* a, const float* b, size_t n);

// Rotates a vector of `n` floats, a multiple of 64, to spread its length over all components.
// Preserves lengths and angles. Index files depend on this exact rotation. `scratch` has room for n
// floats.
void Rotate(float* vector, float* scratch, size_t n);

// Quantizes each component to two bits, which stand for scale × -3, -1, 1 or 3. Each of the two
// planes has n / 64 words. Returns the scale.
float QuantizeToTwoBits(const float* vector, size_t n, uint64_t* high, uint64_t* low);

// What a list of an index file has of a vector, before its signs (index_file.h).
struct Sketch {
  uint32_t record;  // its number
  float bias;       // -r · centroid; for L2 plus half the square of the vector's length
  float factor;     // |r|² / the sum of the magnitudes of r
};

// A query, as the sketches of one list are compared with it.
struct SketchQuery {
  const uint64_t* high;  // of QuantizeToTwoBits, as `low` and `scale` are
  const uint64_t* low;
  size_t words;
  float scale;
};
struct Estimate {
  uint32_t record;
  float key;  // bias - factor × the inner product of signs and query
};
// Estimates `count` sketches, writes the estimates that are below `border`, and returns their
// number.
size_t EstimateSketches(const char* sketches, size_t count, const SketchQuery& query, float border,
                        Estimate* estimates);

}  // namespace kalamdb::vectors
