// See replaced_functions.h.
#include "libduckdb/replaced_functions.h"

#include <dlfcn.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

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
#define KDB_PROBE                                                                       \
  "_ZNK6duckdb23CachingPhysicalOperator7ExecuteERNS_16ExecutionContextERNS_9DataChunkE" \
  "S4_RNS_19GlobalOperatorStateERNS_13OperatorStateE"
#define KDB_GET_DATA \
  "15GetDataInternalERNS_16ExecutionContextERNS_9DataChunkERNS_19OperatorSourceInputE"
#define KDB_HASH_JOIN_ROWS "_ZNK6duckdb16PhysicalHashJoin" KDB_GET_DATA
#define KDB_IE_JOIN_ROWS "_ZNK6duckdb14PhysicalIEJoin" KDB_GET_DATA
#define KDB_MATCH_CHAIN                                                         \
  "_ZN6duckdb13JoinHashTable13ScanStructure17ResolvePredicatesERNS_9DataChunkE" \
  "RNS_15SelectionVectorEPS4_"
#define KDB_MATCH_RANGE                                                              \
  "_ZN6duckdb17PhysicalRangeJoin14SelectJoinTailERKNS_14ExpressionTypeERNS_6VectorE" \
  "S5_PKNS_15SelectionVectorEmPS6_"
#define KDB_INSERT_HASHES                                                           \
  "_ZN6duckdb13JoinHashTable12InsertHashesERNS_6VectorEmRNS_19TupleDataChunkStateE" \
  "RNS0_11InsertStateEb"
#define KDB_NEXT_CHUNK \
  "_ZNK6duckdb20ColumnDataCollection4ScanERNS_19ColumnDataScanStateERNS_9DataChunkE"
#define KDB_MAY_ACCESS                                                                        \
  "_ZN6duckdb8DBConfig13CanAccessFileERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE" \
  "NS_8FileTypeE"

namespace kalamdb::analytics::replaced {

// BufferPool::EvictionResult. It owns nothing after a failure. The destructor makes it travel in
// memory, as the original does.
struct Eviction {
  ~Eviction() {}  // NOLINT(modernize-use-equals-default)
  bool success;
  uint64_t reservation[4];  // table of virtual functions, tag, size, pool
};

// A unique_ptr to a plan, which this file only passes on. It travels in memory too.
struct PlanPointer {
  ~PlanPointer() {}  // NOLINT(modernize-use-equals-default)
  void* plan;
};

// The beginning of DuckDB's ExecutionContext, and of its JoinHashTable.
struct OfClient {
  const char* client;  // ClientContext
};

PlanPointer PushFilters(void* pushdown, void* plan) KDB_REPLACES(KDB_PUSH_FILTERS);
uint64_t WindowThreads(void* state)
    KDB_REPLACES("_ZN6duckdb23WindowGlobalSourceState10MaxThreadsEv");
void NewOperator(void* state, void* manager, uint64_t minimum) KDB_REPLACES(KDB_NEW_OPERATOR);
void EndOperator(void* manager, void* state) KDB_REPLACES(KDB_END_OPERATOR);
uint64_t Reservation(const void* manager, const void* state) KDB_REPLACES(KDB_RESERVATION);
void NewVector(duckdb_vector vector, uint8_t* type, uint64_t rows) KDB_REPLACES(KDB_NEW_VECTOR);
Eviction Evict(void* pool, uint8_t tag, uint64_t bytes, uint64_t limit, void* buffer)
    KDB_REPLACES(KDB_EVICT);
uint8_t Probe(const void* join, OfClient* context, void* input, void* output, void* shared,
              void* state) KDB_REPLACES(KDB_PROBE);
uint8_t HashJoinRows(const void* join, OfClient* context, void* output, void* states)
    KDB_REPLACES(KDB_HASH_JOIN_ROWS);
uint8_t IeJoinRows(const void* join, OfClient* context, void* output, void* states)
    KDB_REPLACES(KDB_IE_JOIN_ROWS);
uint64_t MatchChain(void* scan, void* keys, void* matches, void* others)
    KDB_REPLACES(KDB_MATCH_CHAIN);
uint64_t MatchRange(const void* comparison, void* left, void* right, const void* chosen,
                    uint64_t count, void* matches) KDB_REPLACES(KDB_MATCH_RANGE);
bool NextChunk(const void* rows, void* state, void* chunk) KDB_REPLACES(KDB_NEXT_CHUNK);
void InsertHashes(OfClient* table, void* hashes, uint64_t count, void* chunk, void* state,
                  bool parallel) KDB_REPLACES(KDB_INSERT_HASHES);
bool MayAccess(void* config, const std::string& path, int type) KDB_REPLACES(KDB_MAY_ACCESS);

namespace {

// With more, each gets hardly more than its minimum anyway.
constexpr int kMostOperatorsToWeigh = 15;
// LogicalTypeId::POINTER. A LogicalType begins with its id.
constexpr uint8_t kPointerType = 51;
// FileType::FILE_TYPE_DIR.
constexpr int kDirectoryType = 1;

// Written by FindReplacedFunctions.
struct Originals {
  using Getter = uint64_t (*)(const void* state);
  decltype(&NewOperator) new_operator = nullptr;
  decltype(&EndOperator) end_operator = nullptr;
  decltype(&Reservation) reservation = nullptr;
  decltype(&PushFilters) push_filters = nullptr;
  decltype(&Evict) evict = nullptr;
  decltype(&NewVector) new_vector = nullptr;
  decltype(&Probe) probe = nullptr;
  decltype(&HashJoinRows) hash_join_rows = nullptr, ie_join_rows = nullptr;
  decltype(&MatchChain) match_chain = nullptr;
  decltype(&MatchRange) match_range = nullptr;
  decltype(&NextChunk) next_chunk = nullptr;
  decltype(&InsertHashes) insert_hashes = nullptr;
  decltype(&MayAccess) may_access = nullptr;
  size_t interrupted_at = 0;  // the offset of that flag in a ClientContext
  decltype(&duckdb_vector_get_data) vector_data = nullptr;
  Getter wanted = nullptr, minimum = nullptr, reserved = nullptr;
  Unwinding unwinding;
};
constinit Originals originals;
// The joins, groupings and sorts that share DuckDB's memory, in all databases of the process.
constinit std::atomic<int> operators{0};
// An aggregate's state of all zeros owns nothing, so it can be destroyed any number of times.
alignas(16) constinit char empty_state[256] = {};
// Of the query whose join this thread computes; null: none.
constinit thread_local const std::atomic<bool>* join_interrupted = nullptr;

// Lives while a join is called. The join may run a query of its own, through a function of ours.
class JoinCall {
 public:
  explicit JoinCall(const OfClient& context)
      : outer_(std::exchange(join_interrupted, reinterpret_cast<const std::atomic<bool>*>(
                                                   context.client + originals.interrupted_at))) {}
  ~JoinCall() { join_interrupted = outer_; }
  JoinCall(const JoinCall&) = delete;

 private:
  const std::atomic<bool>* const outer_;
};

void EndJoinIfInterrupted() {
  if (join_interrupted != nullptr && join_interrupted->load(std::memory_order_relaxed)) [[unlikely]]
    PlanningGuard::ThrowIfSafe();
}

// ClientContext::Interrupt only sets the flag, so a call on zeros shows where that is.
bool FindInterruptFlag(void (*interrupt)(void* client), size_t* offset) {
  alignas(16) char client[4096] = {};
  interrupt(client);
  *offset = static_cast<size_t>(std::ranges::find(client, 1) - client);
  return std::ranges::count(client, 1) == 1;
}

}  // namespace

// The original visits the input of each grouping twice, so nested groupings take exponential time,
// and it allocates nothing meanwhile.
PlanPointer PushFilters(void* pushdown, void* plan) {
  PlanningGuard::Step();
  return originals.push_filters(pushdown, plan);
}

// The threads of a window wait for each other in loops that never end if one of them fails or is
// interrupted.
uint64_t WindowThreads(void*) { return 1; }

void NewOperator(void* state, void* manager, uint64_t minimum) {
  originals.new_operator(state, manager, minimum);
  ++operators;
}

void EndOperator(void* manager, void* state) {
  originals.end_operator(manager, state);
  --operators;
}

// The original takes time by the square of the number of operators, under a lock that all need.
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

// DuckDB looks for an interrupt only between two calls of an operator, and a join returns only when
// it has found a pair. The next three functions are the calls of joins, and the three after them
// are the steps of their loops.
uint8_t Probe(const void* join, OfClient* context, void* input, void* output, void* shared,
              void* state) {
  const JoinCall call(*context);
  return originals.probe(join, context, input, output, shared, state);
}

uint8_t HashJoinRows(const void* join, OfClient* context, void* output, void* states) {
  const JoinCall call(*context);
  return originals.hash_join_rows(join, context, output, states);
}

uint8_t IeJoinRows(const void* join, OfClient* context, void* output, void* states) {
  const JoinCall call(*context);
  return originals.ie_join_rows(join, context, output, states);
}

uint64_t MatchChain(void* scan, void* keys, void* matches, void* others) {
  EndJoinIfInterrupted();
  return originals.match_chain(scan, keys, matches, others);
}

uint64_t MatchRange(const void* comparison, void* left, void* right, const void* chosen,
                    uint64_t count, void* matches) {
  EndJoinIfInterrupted();
  return originals.match_range(comparison, left, right, chosen, count, matches);
}

bool NextChunk(const void* rows, void* state, void* chunk) {
  EndJoinIfInterrupted();
  return originals.next_chunk(rows, state, chunk);
}

// A client can choose keys with one hash. Building the table then takes quadratic time.
void InsertHashes(OfClient* table, void* hashes, uint64_t count, void* chunk, void* state,
                  bool parallel) {
  const JoinCall call(*table);
  EndJoinIfInterrupted();
  originals.insert_hashes(table, hashes, count, chunk, state, parallel);
}

// The original resolves links before it compares a path with the allowed directories, and that list
// is fixed while a database is open. But storages come and go, and the server reaches them through
// links in an allowed directory. So whatever is named below such a directory is allowed too.
bool MayAccess(void* config, const std::string& path, int type) {
  if (originals.may_access(config, path, type)) return true;
  for (std::string above = path; above.contains('/') && !above.ends_with("/..");) {
    above.resize(above.rfind('/'));
    if (!above.empty() && originals.may_access(config, above, kDirectoryType)) return true;
  }
  return false;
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
  void (*interrupt)(void*) = nullptr;
  return find(&interrupt, "_ZN6duckdb13ClientContext9InterruptEv") &&
         replaced::FindInterruptFlag(interrupt, &o.interrupted_at) && find(&o.probe, KDB_PROBE) &&
         find(&o.hash_join_rows, KDB_HASH_JOIN_ROWS) && find(&o.ie_join_rows, KDB_IE_JOIN_ROWS) &&
         find(&o.match_chain, KDB_MATCH_CHAIN) && find(&o.match_range, KDB_MATCH_RANGE) &&
         find(&o.next_chunk, KDB_NEXT_CHUNK) && find(&o.insert_hashes, KDB_INSERT_HASHES) &&
         find(&o.new_operator, KDB_NEW_OPERATOR) && find(&o.end_operator, KDB_END_OPERATOR) &&
         find(&o.reservation, KDB_RESERVATION) && find(&o.evict, KDB_EVICT) &&
         find(&o.push_filters, KDB_PUSH_FILTERS) && find(&o.new_vector, KDB_NEW_VECTOR) &&
         find(&o.may_access, KDB_MAY_ACCESS) && find(&o.vector_data, "duckdb_vector_get_data") &&
         find(&o.wanted, "_ZNK6duckdb20TemporaryMemoryState16GetRemainingSizeEv") &&
         find(&o.minimum, "_ZNK6duckdb20TemporaryMemoryState21GetMinimumReservationEv") &&
         find(&o.reserved, "_ZNK6duckdb20TemporaryMemoryState14GetReservationEv");
}

}  // namespace kalamdb::analytics
