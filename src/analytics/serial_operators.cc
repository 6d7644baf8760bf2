// Limits two operators of DuckDB to one thread (docs/decisions/070-two-operators-are-serial.md).
//
// Their threads wait for each other in loops that never end if one of them fails or is interrupted.
// The program exports these functions (src/CMakeLists.txt), and the dynamic linker prefers them to
// the library's own.
#include <cstdint>

namespace duckdb {

struct WindowGlobalSourceState {
  [[gnu::visibility("default")]] uint64_t MaxThreads();
};
uint64_t WindowGlobalSourceState::MaxThreads() { return 1; }

// The join by two inequalities.
struct IEJoinGlobalSourceState {
  [[gnu::visibility("default")]] uint64_t MaxThreads();
};
uint64_t IEJoinGlobalSourceState::MaxThreads() { return 1; }

}  // namespace duckdb
