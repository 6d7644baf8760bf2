#include "vectors/kernels.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <numeric>

#include "base/bytes.h"

// The loader chooses between the versions before a sanitizer is ready for that.
#if defined(__x86_64__) && !defined(__clang__) && !defined(KDB_FAULT_POINTS)
#define KDB_FOR_EACH_PROCESSOR __attribute__((target_clones("avx2", "default")))
#else
#define KDB_FOR_EACH_PROCESSOR
#endif

namespace kalamdb::vectors {
namespace {

constexpr size_t kBlock = 64;
// Float sums are split into this many partial sums; otherwise the compiler may not vectorize them.
constexpr size_t kLanes = 16;

// The Walsh-Hadamard transform of one block, behind a change of the signs that `flips` names.
inline void MixBlock(float* block, uint64_t flips) {
  for (size_t i = 0; i < kBlock; ++i) block[i] *= (flips >> i & 1) != 0 ? -0.125F : 0.125F;
  float next[kBlock];
  for (size_t round = 1; round < kBlock; round *= 2) {
    for (size_t i = 0; i < kBlock / 2; ++i) {
      next[i] = block[2 * i] + block[2 * i + 1];
      next[i + kBlock / 2] = block[2 * i] - block[2 * i + 1];
    }
    std::copy_n(next, kBlock, block);
  }
}

// One bit of each of 64 bytes, which are 0 or 1.
inline uint64_t PackBits(const char* bytes) {
  uint64_t word = 0;
  for (size_t i = 0; i < kBlock; i += 8) {
    word |= (LoadFixed<uint64_t>(bytes + i) * 0x0102040810204080 >> 56) << i;
  }
  return word;
}

[[gnu::always_inline]] inline size_t EstimateWords(const char* at, size_t count,
                                                   const SketchQuery query, size_t words,
                                                   float border, Estimate* __restrict estimates) {
  constexpr size_t kAhead = 2048;  // bytes; the processor does not read ahead over a page's end
  size_t found = 0;
  for (; count > 0; --count, at += sizeof(Sketch) + words * sizeof(uint64_t)) {
    __builtin_prefetch(at + kAhead);
    int against_high = 0, against_low = 0;
#pragma GCC unroll 6
    for (size_t word = 0; word < words; ++word) {
      const auto signs = LoadFixed<uint64_t>(at + sizeof(Sketch) + word * sizeof(uint64_t));
      against_high += std::popcount(signs ^ query.high[word]);
      against_low += std::popcount(signs ^ query.low[word]);
    }
    const int dot = static_cast<int>(3 * kBlock * words) - 4 * against_high - 2 * against_low;
    const float key =
        LoadFixed<float>(at + offsetof(Sketch, bias)) -
        LoadFixed<float>(at + offsetof(Sketch, factor)) * query.scale * static_cast<float>(dot);
    if (key < border)
      estimates[found++] = {LoadFixed<uint32_t>(at + offsetof(Sketch, record)), key};
  }
  return found;
}

}  // namespace

KDB_FOR_EACH_PROCESSOR int32_t Dot(const int8_t* a, const int16_t* b, size_t n) {
  int32_t sum = 0;
  for (size_t i = 0; i < n; ++i) sum += a[i] * b[i];
  return sum;
}

KDB_FOR_EACH_PROCESSOR float Dot(const float* a, const float* b, size_t n) {
  float sums[kLanes] = {};
  for (size_t i = 0; i < n; i += kLanes) {
    for (size_t lane = 0; lane < kLanes; ++lane) sums[lane] += a[i + lane] * b[i + lane];
  }
  return std::accumulate(sums, sums + kLanes, 0.0F);
}

KDB_FOR_EACH_PROCESSOR void Rotate(float* vector, float* scratch, size_t n) {
  const size_t blocks = n / kBlock;
  uint64_t state = 0;
  const auto flips = [&state] {
    state += 0x9E3779B97F4A7C15;
    const uint64_t mixed = (state ^ state >> 31) * 0xD6E8FEB86659FD93;
    return mixed ^ mixed >> 32;
  };
  for (size_t b = 0; b < blocks; ++b) MixBlock(vector + b * kBlock, flips());
  // Each block of the second round takes from as many of the first as it can.
  for (size_t b = 0; b < blocks; ++b) {
    for (size_t i = 0; i < kBlock; ++i) scratch[i * blocks + b] = vector[b * kBlock + i];
  }
  for (size_t b = 0; b < blocks; ++b) MixBlock(scratch + b * kBlock, flips());
  std::copy_n(scratch, n, vector);
}

KDB_FOR_EACH_PROCESSOR float QuantizeToTwoBits(const float* vector, size_t n, uint64_t* high,
                                               uint64_t* low) {
  const float squares = Dot(vector, vector, n);
  // For components of a normal distribution the best border is one standard deviation.
  const float border = std::sqrt(squares / static_cast<float>(n));
  float sums[kBlock] = {};
  for (size_t word = 0; word < n / kBlock; ++word) {
    char highs[kBlock], lows[kBlock];
    for (size_t i = 0; i < kBlock; ++i) {
      const float x = vector[word * kBlock + i];
      const int positive = x > 0, large = std::abs(x) > border;
      highs[i] = static_cast<char>(positive);
      lows[i] = static_cast<char>(positive ^ large ^ 1);
      sums[i] += std::abs(x) * static_cast<float>(1 + 2 * large);
    }
    high[word] = PackBits(highs);
    low[word] = PackBits(lows);
  }
  const float product = std::accumulate(sums, sums + kBlock, 0.0F);
  return product > 0 ? squares / product : 0;
}

KDB_FOR_EACH_PROCESSOR size_t EstimateSketches(const char* sketches, size_t count,
                                               const SketchQuery& query, float border,
                                               Estimate* estimates) {
  // With a fixed number of words the query stays in registers. These are 256, 384 and 768
  // dimensions.
  switch (query.words) {
    case 4:
      return EstimateWords(sketches, count, query, 4, border, estimates);
    case 6:
      return EstimateWords(sketches, count, query, 6, border, estimates);
    case 12:
      return EstimateWords(sketches, count, query, 12, border, estimates);
    default:
      return EstimateWords(sketches, count, query, query.words, border, estimates);
  }
}

}  // namespace kalamdb::vectors
