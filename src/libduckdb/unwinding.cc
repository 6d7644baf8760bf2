// Reads the exception table (LSDA) of each function on the stack. The table lists the ranges of
// code that an exception may leave. The C++ runtime ends the process for a call outside of them.
//
//   byte     encoding of the base of landing pads; gcc omits the base
//   byte     encoding of the types; unless it is omitted, a number with their offset follows
//   byte     encoding of the ranges
//   number   bytes of the ranges
//   ranges   four numbers each: offset in the function, length, landing pad, action
#include "libduckdb/unwinding.h"

#include <dlfcn.h>
#include <unwind.h>

#include <algorithm>
#include <span>

namespace kalamdb::analytics {
namespace {

constexpr uint8_t kOmitted = 0xff, kLeb128 = 0x01;  // DW_EH_PE_omit, DW_EH_PE_uleb128

uintptr_t ReadLeb128(const uint8_t** at) {
  uintptr_t number = 0;
  for (int shift = 0;; shift += 7) {
    const uint8_t byte = *(*at)++;
    number |= uintptr_t{byte & 0x7fU} << shift;
    if ((byte & 0x80) == 0) return number;
  }
}

// `call`: an offset in the function. A table in another encoding forbids nothing.
bool ForbidsExceptions(const uint8_t* table, uintptr_t call) {
  if (*table++ != kOmitted) return false;
  if (*table++ != kOmitted) ReadLeb128(&table);
  if (*table++ != kLeb128) return false;
  const uintptr_t bytes = ReadLeb128(&table);
  for (const uint8_t* const end = table + bytes; table < end;) {
    const uintptr_t begin = ReadLeb128(&table);
    const uintptr_t length = ReadLeb128(&table);
    if (call >= begin && call < begin + length) return false;
    ReadLeb128(&table);
    ReadLeb128(&table);
  }
  return true;
}

struct Walk {
  std::span<const uintptr_t> fragile_functions;
  bool safe = true;
};

_Unwind_Reason_Code VisitFrame(_Unwind_Context* frame, void* argument) {
  Walk& walk = *static_cast<Walk*>(argument);
  const uintptr_t function = _Unwind_GetRegionStart(frame);
  const auto* table = static_cast<const uint8_t*>(_Unwind_GetLanguageSpecificData(frame));
  // The frame knows the address behind its call.
  const uintptr_t call = _Unwind_GetIP(frame) - 1 - function;
  walk.safe = (function == 0 || !std::ranges::contains(walk.fragile_functions, function)) &&
              (table == nullptr || !ForbidsExceptions(table, call));
  return walk.safe ? _URC_NO_REASON : _URC_NORMAL_STOP;
}

}  // namespace

Unwinding::Unwinding(void* library) {
  const auto find = [library](const char* name) {
    return reinterpret_cast<uintptr_t>(dlsym(library, name));
  };
  fragile_functions_ = {// After a failure, the destructor of its object throws.
                        find("_ZN6duckdb21WindowAggregateStates10InitializeEm"),
                        // After a failure, the rollback crashes.
                        find("_ZN6duckdb15MetaTransaction14GetTransactionERNS_16AttachedDatabaseE"),
                        // After a failure, it waits for a mutex that it holds.
                        find("_ZN6duckdb22TemporaryMemoryManager8RegisterERNS_13ClientContextE")};
}

bool Unwinding::IsSafe() const {
  Walk walk{fragile_functions_};
  _Unwind_Backtrace(VisitFrame, &walk);
  return walk.safe;
}

}  // namespace kalamdb::analytics
