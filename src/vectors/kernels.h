// The loops in which a search and a build spend their time. Each is compiled for several kinds of
// processors.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kalamdb::vectors {

// Numbers of `b` may be this large, so that the sum of 8192 products fits.
inline constexpr int kMaxFineNumber = 2047;
int32_t Dot(const int8_t* a, const int16_t* b, size_t n);
// `n` is a multiple of 64.
float Dot(const float* a, const float* b, size_t n);

// Turns `n` floats, a multiple of 64, so that no few components hold most of the length. Lengths
// and angles stay. Files depend on it. `scratch` has room for n floats.
void Rotate(float* vector, float* scratch, size_t n);

// A vector in two bits for each component, which then is scale × -3, -1, 1 or 3. Each of the two
// planes has n / 64 words. Returns the scale.
float QuantizeToTwoBits(const float* vector, size_t n, uint64_t* high, uint64_t* low);

// For each of `count` vectors of signs, `stride` bytes apart: its inner product with the vector of
// the two planes, without the scale.
void DotsOfSigns(const char* signs, size_t stride, size_t count, const uint64_t* high,
                 const uint64_t* low, size_t words, int32_t* dots);

}  // namespace kalamdb::vectors
