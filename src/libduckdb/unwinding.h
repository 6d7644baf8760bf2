// Tells whether an allocation of DuckDB may fail at this point of the stack
// (docs/decisions/069-destructors-are-not-refused.md).
#pragma once

#include <array>
#include <cstdint>

namespace kalamdb::analytics {

class Unwinding {
 public:
  Unwinding() = default;
  // `library`: DuckDB's handle from dlopen.
  explicit Unwinding(void* library);

  // False if an exception from the caller would end the process: it would leave a destructor or
  // another noexcept function, or a function of DuckDB that is known to break its object. This
  // recognizes noexcept only in code that gcc compiled, as DuckDB is. It walks the whole stack, in
  // some microseconds, and allocates nothing.
  [[nodiscard]] bool IsSafe() const;

 private:
  std::array<uintptr_t, 3> fragile_functions_{};  // their addresses; 0: not in the library
};

}  // namespace kalamdb::analytics
