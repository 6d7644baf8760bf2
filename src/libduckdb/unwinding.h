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

  // Whether the library has all functions that the walk knows by name.
  [[nodiscard]] bool IsComplete() const;
  // False if an exception from the caller may end the process: it would leave a destructor or
  // another noexcept function, or a function of DuckDB that is known to break its object. Outside
  // of DuckDB, this recognizes noexcept only in code that gcc compiled. It walks the whole stack, in
  // some microseconds, and allocates nothing.
  [[nodiscard]] bool IsSafe() const;

 private:
  // `table`: the function's exception table, or null. `call`: an offset in the function.
  [[nodiscard]] bool MayLeave(uintptr_t function, const uint8_t* table, uintptr_t call) const;

  uintptr_t library_begin_ = 0, library_end_ = 0;
  // Addresses of functions; 0: not in the library.
  std::array<uintptr_t, 3> fragile_functions_{};
  std::array<uintptr_t, 12> catching_functions_{};
};

}  // namespace kalamdb::analytics
