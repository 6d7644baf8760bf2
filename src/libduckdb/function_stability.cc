#include "libduckdb/function_stability.h"

#include <algorithm>
#include <array>
#include <cstring>

namespace kalamdb::analytics {

// The C API can set only the stability VOLATILE, which would forbid most optimisations. So this
// finds the byte that the API changes, and gives it the third value. If a library keeps it
// elsewhere, the function stays volatile: slower, but correct.
void MarkConsistentWithinQuery(const DuckDbApi& api, duckdb_scalar_function function) {
  constexpr unsigned char kConsistent = 0, kVolatile = 1, kConsistentWithinQuery = 2;
  // Fewer bytes than a duckdb::ScalarFunction has.
  std::array<unsigned char, 256> before;
  auto* const bytes = reinterpret_cast<unsigned char*>(function);
  std::memcpy(before.data(), bytes, before.size());
  api.scalar_function_set_volatile(function);
  const auto [old, changed] = std::mismatch(before.begin(), before.end(), bytes);
  if (old != before.end() && *old == kConsistent && *changed == kVolatile) {
    *changed = kConsistentWithinQuery;
  }
}

}  // namespace kalamdb::analytics
