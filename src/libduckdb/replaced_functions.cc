// See replaced_functions.h.
#include "libduckdb/replaced_functions.h"

#include <dlfcn.h>

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "libduckdb/duckdb_library.h"
#include "libduckdb/planning_guard.h"
#include "libduckdb/unwinding.h"

// Declares a member function of DuckDB by its mangled name, with the object as first parameter.
#define KDB_REPLACES(name) asm(name) __attribute__((visibility("default")))
#define KDB_NEW_OPERATOR "_ZN6duckdb20TemporaryMemoryStateC1ERNS_22TemporaryMemoryManagerEm"
#define KDB_END_OPERATOR \
  "_ZN6duckdb22TemporaryMemoryManager10UnregisterERNS_20TemporaryMemoryStateE"
#define KDB_RESERVATION \
  "_ZNK6duckdb22TemporaryMemoryManager18ComputeReservationERKNS_20TemporaryMemoryStateE"
#define KDB_NEW_VECTOR "_ZN6duckdb6VectorC1ENS_11LogicalTypeEm"
#define KDB_PUSH_FILTERS                                                     \
  "_ZN6duckdb14FilterPushdown7RewriteENS_10unique_ptrINS_15LogicalOperatorE" \
  "St14default_deleteIS2_ELb1EEE"
#define KDB_EVICT                                                                         \
  "_ZN6duckdb10BufferPool11EvictBlocksENS_9MemoryTagEmmPNS_10unique_ptrINS_10FileBufferE" \
  "St14default_deleteIS3_ELb1EEE"
#define KDB_PREPARE_MERGE "_ZN6duckdb15GlobalSortState17PrepareMergePhaseEv"
#define KDB_QUERY_MEMORY "_ZNK6duckdb21StandardBufferManager17GetQueryMaxMemoryEv"

namespace kalamdb::analytics::replaced {

// BufferPool::EvictionResult. It owns nothing after a failure. The destructor makes it travel in
// memory, as the original does.
struct Eviction {
  ~Eviction() {}  // NOLINT(modernize-use-equals-default)
  bool success;
  uint64_t reservation[3];
};

// A unique_ptr to a plan, which this file only passes on. It travels in memory too.
struct PlanPointer {
  ~PlanPointer() {}  // NOLINT(modernize-use-equals-default)
  void* plan;
};

PlanPointer PushFilters(void* pushdown, void* plan) KDB_REPLACES(KDB_PUSH_FILTERS);
uint64_t WindowThreads(void* state)
    KDB_REPLACES("_ZN6duckdb23WindowGlobalSourceState10MaxThreadsEv");
uint64_t IeJoinThreads(void* state)
    KDB_REPLACES("_ZN6duckdb23IEJoinGlobalSourceState10MaxThreadsEv");
void NewOperator(void* state, void* manager, uint64_t minimum) KDB_REPLACES(KDB_NEW_OPERATOR);
void EndOperator(void* manager, void* state) KDB_REPLACES(KDB_END_OPERATOR);
uint64_t Reservation(const void* manager, const void* state) KDB_REPLACES(KDB_RESERVATION);
void NewVector(duckdb_vector vector, uint8_t* type, uint64_t rows) KDB_REPLACES(KDB_NEW_VECTOR);
Eviction Evict(void* pool, uint8_t tag, uint64_t bytes, uint64_t limit, void* buffer)
    KDB_REPLACES(KDB_EVICT);
void PrepareMerge(void* sort) KDB_REPLACES(KDB_PREPARE_MERGE);
uint64_t QueryMemory(const void* buffers) KDB_REPLACES(KDB_QUERY_MEMORY);

namespace {

// A double holds the product of this many sizes.
constexpr int kMostOperatorsToWeigh = 15;
// LogicalTypeId::POINTER. A LogicalType begins with its id.
constexpr uint8_t kPointerType = 51;

// Written by FindReplacedFunctions.
struct Originals {
  using Getter = uint64_t (*)(const void* state);
  decltype(&NewOperator) new_operator = nullptr;
  decltype(&EndOperator) end_operator = nullptr;
  decltype(&Reservation) reservation = nullptr;
  decltype(&PushFilters) push_filters = nullptr;
  decltype(&Evict) evict = nullptr;
  decltype(&NewVector) new_vector = nullptr;
  decltype(&PrepareMerge) prepare_merge = nullptr;
  decltype(&QueryMemory) query_memory = nullptr;
  decltype(&duckdb_vector_get_data) vector_data = nullptr;
  Getter wanted = nullptr, minimum = nullptr, reserved = nullptr;
  Unwinding unwinding;
};
constinit Originals originals;
// The joins, groupings and sorts that share DuckDB's memory, in all databases of the process.
constinit std::atomic<int> operators{0};
// An aggregate's state of all zeros owns nothing, so it can be destroyed any number of times.
alignas(16) constinit char empty_state[256] = {};
constinit thread_local bool prepares_merge = false;

}  // namespace

// The original visits the input of each grouping twice, so nested groupings take exponential time,
// and it allocates nothing meanwhile.
PlanPointer PushFilters(void* pushdown, void* plan) {
  PlanningGuard::Step();
  return originals.push_filters(pushdown, plan);
}

// The threads of these two operators wait for each other in loops that never end if one of them
// fails or is interrupted.
uint64_t WindowThreads(void*) { return 1; }
uint64_t IeJoinThreads(void*) { return 1; }

void NewOperator(void* state, void* manager, uint64_t minimum) {
  originals.new_operator(state, manager, minimum);
  ++operators;
}

void EndOperator(void* manager, void* state) {
  originals.end_operator(manager, state);
  --operators;
}

// The original multiplies the sizes of all operators, and never returns if the product overflows.
// An operator's minimum is up to a sixteenth of the memory, so it is a fair share among so many.
uint64_t Reservation(const void* manager, const void* state) {
  if (operators <= kMostOperatorsToWeigh) return originals.reservation(manager, state);
  return std::min(originals.wanted(state),
                  std::max(originals.minimum(state), originals.reserved(state)));
}

// The destructor of a grouping reads its spilled blocks again, one after the other. It may exceed
// the limit if the pool has no room for them, or the disk has none for what it would evict.
Eviction Evict(void* pool, uint8_t tag, uint64_t bytes, uint64_t limit, void* buffer) {
  try {
    const Eviction eviction = originals.evict(pool, tag, bytes, limit, buffer);
    if (eviction.success || originals.unwinding.IsSafe()) return eviction;
  } catch (...) {
    if (originals.unwinding.IsSafe()) throw;
    CountCaught();
  }
  return originals.evict(pool, tag, bytes, UINT64_MAX, buffer);
}

// The aggregates over lists fill a vector with the addresses of their states, one row after the
// other. After a failure they destroy the states of all rows, also of those that they have not
// reached.
void NewVector(duckdb_vector vector, uint8_t* type, uint64_t rows) {
  const bool holds_pointers = *type == kPointerType;
  originals.new_vector(vector, type, rows);
  if (holds_pointers)
    std::fill_n(static_cast<void**>(originals.vector_data(vector)), rows, &empty_state[0]);
}

// A join by an inequality sorts each side. A side whose texts and lists take a quarter of the
// memory changes their addresses to offsets, so that it can spill. The join then reads both sides
// in the form of one. So no side may spill: the original is told that the memory has no end.
void PrepareMerge(void* sort) {
  struct Mark {
    Mark() { prepares_merge = true; }
    ~Mark() { prepares_merge = false; }
  } const mark;
  originals.prepare_merge(sort);
}

uint64_t QueryMemory(const void* buffers) {
  return prepares_merge ? UINT64_MAX : originals.query_memory(buffers);
}

}  // namespace kalamdb::analytics::replaced

namespace kalamdb::analytics {

bool FindReplacedFunctions(void* library) {
  const auto find = [library]<typename F>(F* function, const char* name) {
    *function = reinterpret_cast<F>(dlsym(library, name));
    return *function != nullptr;
  };
  replaced::Originals& o = replaced::originals;
  o.unwinding = Unwinding(library);
  return find(&o.new_operator, KDB_NEW_OPERATOR) && find(&o.end_operator, KDB_END_OPERATOR) &&
         find(&o.reservation, KDB_RESERVATION) && find(&o.evict, KDB_EVICT) &&
         find(&o.push_filters, KDB_PUSH_FILTERS) && find(&o.new_vector, KDB_NEW_VECTOR) &&
         find(&o.prepare_merge, KDB_PREPARE_MERGE) && find(&o.query_memory, KDB_QUERY_MEMORY) &&
         find(&o.vector_data, "duckdb_vector_get_data") &&
         find(&o.wanted, "_ZNK6duckdb20TemporaryMemoryState16GetRemainingSizeEv") &&
         find(&o.minimum, "_ZNK6duckdb20TemporaryMemoryState21GetMinimumReservationEv") &&
         find(&o.reserved, "_ZNK6duckdb20TemporaryMemoryState14GetReservationEv");
}

}  // namespace kalamdb::analytics
