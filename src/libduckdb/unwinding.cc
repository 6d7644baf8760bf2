// Reads the exception table (LSDA) of each function on the stack:
//
//   byte     encoding of the base of landing pads; both compilers omit the base
//   byte     encoding of the types; unless it is omitted, a number follows: the offset of their end
//   byte     encoding of the ranges
//   number   bytes of the ranges
//   ranges   four numbers each: offset in the function, length, landing pad, 1 + offset of an action
//   actions  two signed numbers each: a type, counted from the end of the types; the next action
//   types    four bytes each; zeros stand for all exceptions
//
// gcc shows noexcept by leaving the call out of the ranges. clang, which compiled DuckDB, shows it
// as a handler of all exceptions, just as it shows `catch (...)`.
#include "libduckdb/unwinding.h"

#include <dlfcn.h>
#include <unwind.h>

#include <algorithm>
#include <cstring>

namespace kalamdb::analytics {
namespace {

constexpr std::array kFragileFunctions = {
    // After a failure, the destructor of its object throws.
    "_ZN6duckdb21WindowAggregateStates10InitializeEm",
    // After a failure, the rollback crashes.
    "_ZN6duckdb15MetaTransaction14GetTransactionERNS_16AttachedDatabaseE",
    // After a failure, it waits for a mutex that it holds.
    "_ZN6duckdb22TemporaryMemoryManager8RegisterERNS_13ClientContextE"};

// These have nothing but a `catch (...)` around work of any size. Every other function that looks
// like them counts as a destructor.
constexpr std::array kCatchingFunctions = {
    "duckdb_create_vector",
    "duckdb_execute_prepared_streaming",
    "duckdb_prepare",
    "duckdb_query",
    "_ZN6duckdb10MatchStack7ExecuteENS_10MatchInputE",
    "_ZN6duckdb10MatchStack9PushFrameENS_10MatchInputE",
    "_ZN6duckdb13TaskScheduler14ExecuteForeverEPSt6atomicIbENS_17TaskSchedulerTypeE",
    "_ZN6duckdb16WindowCollection7CombineERKSt13unordered_setImSt4hashImESt8equal_toImESaImEE",
    ("_ZN6duckdb17MultiFileFunctionINS_29TableFunctionMultiFileWrapperEE14OpenMarkedFileE"
     "RNS_13ClientContextERKNS_17MultiFileBindDataERNS_20MultiFileGlobalStateE"
     "RNS_19MultiFileReaderDataEmRSt11unique_lockISt5mutexE"),
    "_ZN6duckdb25PipelineBroadcastExchange17FlushReadyBatchesEmRKNS_14InterruptStateE",
    "_ZN6duckdb25PipelineBroadcastExchange6AppendERNS_9DataChunkEmmRKNS_14InterruptStateE",
    ("_ZNK6duckdb14PhysicalWindow15GetDataInternalERNS_16ExecutionContextERNS_9DataChunkE"
     "RNS_19OperatorSourceInputE")};

constexpr uint8_t kOmitted = 0xff, kLeb128 = 0x01;        // DW_EH_PE_omit, DW_EH_PE_uleb128
constexpr uint8_t kFormatBits = 0x0f, kFourBytes = 0x0b;  // DW_EH_PE_sdata4

uintptr_t ReadLeb128(const uint8_t** at) {
  uintptr_t number = 0;
  for (int shift = 0;; shift += 7) {
    const uint8_t byte = *(*at)++;
    number |= uintptr_t{byte & 0x7fU} << shift;
    if ((byte & 0x80) == 0) return number;
  }
}

// What a function does with an exception of one of its calls.
enum class Handling : uint8_t { kEndsProcess, kCatchesAll, kOther };

// The first action decides. Behind the handler of a type, one of all exceptions is a `catch (...)`,
// or is reached only by what DuckDB does not throw.
bool CatchesAllFirst(const uint8_t* action, const uint8_t* end_of_types) {
  const uintptr_t type = ReadLeb128(&action);
  const bool is_negative = (action[-1] & 0x40) != 0;
  if (type == 0 || is_negative) return false;
  int32_t entry = 0;
  std::memcpy(&entry, end_of_types - type * sizeof(entry), sizeof(entry));
  return entry == 0;
}

// `call`: an offset in the function. A table in another encoding gives kOther.
Handling HandlingOf(const uint8_t* table, uintptr_t call) {
  if (*table++ != kOmitted) return Handling::kOther;
  const uint8_t* end_of_types = nullptr;
  if (const uint8_t encoding = *table++; encoding != kOmitted) {
    const uintptr_t offset = ReadLeb128(&table);
    if ((encoding & kFormatBits) == kFourBytes) end_of_types = table + offset;
  }
  if (*table++ != kLeb128) return Handling::kOther;
  const uintptr_t bytes = ReadLeb128(&table);
  for (const uint8_t* const actions = table + bytes; table < actions;) {
    const uintptr_t begin = ReadLeb128(&table);
    const uintptr_t length = ReadLeb128(&table);
    ReadLeb128(&table);
    const uintptr_t action = ReadLeb128(&table);
    if (call < begin || call >= begin + length) continue;
    const bool catches_all = action != 0 && end_of_types != nullptr &&
                             CatchesAllFirst(actions + action - 1, end_of_types);
    return catches_all ? Handling::kCatchesAll : Handling::kOther;
  }
  return Handling::kEndsProcess;
}

}  // namespace

Unwinding::Unwinding(void* library) {
  const auto find = [library](const char* name) {
    return reinterpret_cast<uintptr_t>(dlsym(library, name));
  };
  if (dl_find_object object; _dl_find_object(dlsym(library, "duckdb_open"), &object) == 0) {
    library_begin_ = reinterpret_cast<uintptr_t>(object.dlfo_map_start);
    library_end_ = reinterpret_cast<uintptr_t>(object.dlfo_map_end);
  }
  std::ranges::transform(kFragileFunctions, fragile_functions_.begin(), find);
  std::ranges::transform(kCatchingFunctions, catching_functions_.begin(), find);
  static_assert(kFragileFunctions.size() == std::tuple_size_v<decltype(fragile_functions_)> &&
                kCatchingFunctions.size() == std::tuple_size_v<decltype(catching_functions_)>);
}

bool Unwinding::IsComplete() const {
  return library_end_ != 0 && !std::ranges::contains(fragile_functions_, 0U) &&
         !std::ranges::contains(catching_functions_, 0U);
}

bool Unwinding::MayLeave(uintptr_t function, const uint8_t* table, uintptr_t call) const {
  const bool in_library = function >= library_begin_ && function < library_end_;
  if (in_library && std::ranges::contains(fragile_functions_, function)) return false;
  const Handling handling = table == nullptr ? Handling::kOther : HandlingOf(table, call);
  if (handling == Handling::kCatchesAll)
    return !in_library || std::ranges::contains(catching_functions_, function);
  return handling != Handling::kEndsProcess;
}

bool Unwinding::IsSafe() const {
  struct Walk {
    const Unwinding* unwinding;
    bool safe = true;
  } walk{this};
  const auto visit = [](_Unwind_Context* frame, void* argument) {
    Walk& walk = *static_cast<Walk*>(argument);
    const uintptr_t function = _Unwind_GetRegionStart(frame);
    const auto* table = static_cast<const uint8_t*>(_Unwind_GetLanguageSpecificData(frame));
    // The frame knows the address behind its call.
    walk.safe = walk.unwinding->MayLeave(function, table, _Unwind_GetIP(frame) - 1 - function);
    return walk.safe ? _URC_NO_REASON : _URC_NORMAL_STOP;
  };
  _Unwind_Backtrace(visit, &walk);
  return walk.safe;
}

}  // namespace kalamdb::analytics
