// 128-bit integers, a compiler extension that both compilers have.
#pragma once

#include <array>
#include <cstddef>

namespace kalamdb {

__extension__ typedef __int128 Int128;            // NOLINT(modernize-use-using)
__extension__ typedef unsigned __int128 UInt128;  // NOLINT(modernize-use-using)

// `n`: 0 to 38.
inline Int128 PowerOfTen(int n) {
  static constexpr auto kPowers = [] {
    std::array<Int128, 39> powers{};
    powers[0] = 1;
    for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
    return powers;
  }();
  return kPowers[static_cast<size_t>(n)];
}

}  // namespace kalamdb
