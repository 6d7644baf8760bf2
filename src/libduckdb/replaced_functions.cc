// See replaced_functions.h.
#include "libduckdb/replaced_functions.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "libduckdb/duckdb_library.h"
#include "libduckdb/planning_guard.h"
#include "libduckdb/unwinding.h"

#define KDB_NEW_OPERATOR "_ZN6duckdb20TemporaryMemoryStateC1ERNS_22TemporaryMemoryManagerEm"
#define KDB_END_OPERATOR \
  "_ZN6duckdb22TemporaryMemoryManager10UnregisterERNS_20TemporaryMemoryStateE"
#define KDB_RESERVATION \
  "_ZNK6duckdb22TemporaryMemoryManager18ComputeReservationERKNS_20TemporaryMemoryStateE"
#define KDB_PUSH_FILTERS                                                     \
  "_ZN6duckdb14FilterPushdown7RewriteENS_10unique_ptrINS_15LogicalOperatorE" \
  "St14default_deleteIS2_ELb1EEE"
#define KDB_EVICT                                                          \
  "_ZN6duckdb10BufferPool11EvictBlocksENS_12QueryContextENS_9MemoryTagEmm" \
  "PNS_10unique_ptrINS_10FileBufferESt14default_deleteIS4_ELb1EEE"
#define KDB_PROBE                                                                       \
  "_ZNK6duckdb23CachingPhysicalOperator7ExecuteERNS_16ExecutionContextERNS_9DataChunkE" \
  "S4_RNS_19GlobalOperatorStateERNS_13OperatorStateE"
#define KDB_GET_DATA \
  "15GetDataInternalERNS_16ExecutionContextERNS_9DataChunkERNS_19OperatorSourceInputE"
#define KDB_HASH_JOIN_ROWS "_ZNK6duckdb16PhysicalHashJoin" KDB_GET_DATA
#define KDB_IE_JOIN_ROWS "_ZNK6duckdb14PhysicalIEJoin" KDB_GET_DATA
#define KDB_MATCH_ROWS                                                                   \
  "_ZN6duckdb10RowMatcher5MatchERNS_9DataChunkERKNS_6vectorINS_21TupleDataVectorFormatE" \
  "Lb1ESaIS4_EEERNS_15SelectionVectorEmRNS_6VectorEPS9_Rm"
#define KDB_SLICE_RANGE                                                                        \
  "_ZN6duckdb17PhysicalRangeJoin18SliceSortedPayloadERNS_9DataChunkERNS0_17GlobalSortedTableE" \
  "RNS_18BlockIteratorStateILNS_22BlockIteratorStateTypeE1EEERNS_19TupleDataChunkStateEm"      \
  "RKNS_6vectorImLb0ESaImEEERNS_18SortedRunScanStateE"
#define KDB_SELECT_ROWS                                              \
  "_ZN6duckdb18ExpressionExecutor16SelectExpressionERNS_9DataChunkE" \
  "NS_12optional_ptrINS_15SelectionVectorELb1EEES5_S5_m"
#define KDB_REPEAT_ROW "_ZN6duckdb14ConstantVector9ReferenceERNS_6VectorENS_7count_tERKS1_mm"
#define KDB_REWRITE_CHILD                                                                 \
  "_ZN6duckdb20ColumnBindingRewrite12RewriteChildERNS_10unique_ptrINS_15LogicalOperatorE" \
  "St14default_deleteIS2_ELb1EEEmRKSt8functionIFvS6_RNS_23BindingReplacementGraphEEE"
#define KDB_PLAN_FOR_PAIRS                                                                       \
  "_ZN6duckdb29RecursiveDependentJoinPlanner36TryRewritePairDependentJoinConditionERNS_6BinderE" \
  "RNS_10unique_ptrINS_15LogicalOperatorESt14default_deleteIS4_ELb1EEERNS_"                      \
  "23BindingReplacementGraphE"
#define KDB_INSERT_HASHES                                                          \
  "_ZN6duckdb13JoinHashTable12InsertHashesERNS_6VectorERNS_19TupleDataChunkStateE" \
  "RNS0_11InsertStateEb"
#define KDB_NEXT_CHUNK \
  "_ZNK6duckdb20ColumnDataCollection4ScanERNS_19ColumnDataScanStateERNS_9DataChunkE"
#define KDB_MAY_ACCESS                                                                        \
  "_ZN6duckdb8DBConfig13CanAccessFileERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE" \
  "NS_8FileTypeENS_12optional_ptrINS_10FileOpenerELb1EEE"
#define KDB_BIND_WINDOW \
  "_ZN6duckdb16BaseSelectBinder20BindWindowExpressionERNS_16WindowExpressionEm"
#define KDB_PLAN_SUBQUERY                                          \
  "_ZN6duckdb6Binder12PlanSubqueryERNS_23BoundSubqueryExpressionE" \
  "RNS_10unique_ptrINS_15LogicalOperatorESt14default_deleteIS4_ELb1EEE"
#define KDB_PLAN_LATERAL                                                                           \
  "_ZN6duckdb6Binder15PlanLateralJoinENS_10unique_ptrINS_15LogicalOperatorESt14default_deleteIS2_" \
  "E"                                                                                              \
  "Lb1EEES5_RNS_17CorrelatedColumnsENS_8JoinTypeENS1_INS_10ExpressionES3_IS9_ELb1EEE"
#define KDB_IS_VOLATILE "_ZNK6duckdb23BoundFunctionExpression10IsVolatileEv"
#define KDB_CALL_FUNCTION                                                                        \
  "_ZN6duckdb18ExpressionExecutor7ExecuteERKNS_23BoundFunctionExpressionEPNS_15ExpressionStateE" \
  "PKNS_15SelectionVectorEmRNS_6VectorE"

namespace kalamdb::analytics::replaced {

// BufferPool::EvictionResult. It owns nothing after a failure. The destructor makes it travel in
// memory, as the original does.
struct Eviction {
  ~Eviction() {}  // NOLINT(modernize-use-equals-default)
  bool success;
  uint64_t reservation[4];  // table of virtual functions, tag, size, pool
};

// A result of any size that this file only passes on. It travels in memory too, and is never copied.
struct Opaque {
  Opaque(const Opaque&) = delete;
  ~Opaque() {}  // NOLINT(modernize-use-equals-default)
  void* first_word;
};

// The beginning of DuckDB's ExecutionContext, and of its JoinHashTable.
struct OfClient {
  const void* client;  // ClientContext
};

Opaque PushFilters(void* pushdown, void* plan) KDB_REPLACES(KDB_PUSH_FILTERS);
uint64_t WindowThreads(void* state)
    KDB_REPLACES("_ZN6duckdb23WindowGlobalSourceState10MaxThreadsEv");
void NewOperator(void* state, void* manager, uint64_t minimum) KDB_REPLACES(KDB_NEW_OPERATOR);
void EndOperator(void* manager, void* state) KDB_REPLACES(KDB_END_OPERATOR);
uint64_t Reservation(const void* manager, const void* state) KDB_REPLACES(KDB_RESERVATION);
Eviction Evict(void* pool, void* query, uint8_t tag, uint64_t bytes, uint64_t limit, void* buffer)
    KDB_REPLACES(KDB_EVICT);
uint8_t Probe(const void* join, OfClient* context, void* input, void* output, void* shared,
              void* state) KDB_REPLACES(KDB_PROBE);
uint8_t HashJoinRows(const void* join, OfClient* context, void* output, void* states)
    KDB_REPLACES(KDB_HASH_JOIN_ROWS);
uint8_t IeJoinRows(const void* join, OfClient* context, void* output, void* states)
    KDB_REPLACES(KDB_IE_JOIN_ROWS);
uint64_t MatchRows(void* matcher, void* keys, const void* formats, void* chosen, uint64_t count,
                   void* rows, void* others, void* other_count) KDB_REPLACES(KDB_MATCH_ROWS);
void SliceRange(void* chunk, void* table, void* blocks, void* chunk_state, uint64_t number,
                const void* rows, void* scan) KDB_REPLACES(KDB_SLICE_RANGE);
uint64_t SelectRows(void* executor, void* input, void* passed, void* failed, void* chosen,
                    uint64_t count) KDB_REPLACES(KDB_SELECT_ROWS);
void RepeatRow(void* vector, uint64_t times, const void* source, uint64_t row, uint64_t rows)
    KDB_REPLACES(KDB_REPEAT_ROW);
void RewriteChild(void** parent, uint64_t child, const void* rewrite)
    KDB_REPLACES(KDB_REWRITE_CHILD);
bool PlanForPairs(void* binder, void* join, void* replacements) KDB_REPLACES(KDB_PLAN_FOR_PAIRS);
bool NextChunk(const void* rows, void* state, void* chunk) KDB_REPLACES(KDB_NEXT_CHUNK);
void InsertHashes(OfClient* table, void* hashes, void* chunk, void* state, bool parallel)
    KDB_REPLACES(KDB_INSERT_HASHES);
bool MayAccess(void* config, const std::string& path, int type, void* opener)
    KDB_REPLACES(KDB_MAY_ACCESS);
Opaque BindWindow(void* binder, void* window, uint64_t depth) KDB_REPLACES(KDB_BIND_WINDOW);
Opaque PlanSubquery(void* binder, void* subquery, void* root) KDB_REPLACES(KDB_PLAN_SUBQUERY);
Opaque PlanLateral(void* binder, void* left, void* right, void* columns, uint8_t type, void* on)
    KDB_REPLACES(KDB_PLAN_LATERAL);
bool IsVolatile(const void* call) KDB_REPLACES(KDB_IS_VOLATILE);
void CallFunction(void* executor, const void* call, void* state, const void* chosen, uint64_t rows,
                  void* result) KDB_REPLACES(KDB_CALL_FUNCTION);

namespace {

// With more, each gets hardly more than its minimum anyway.
constexpr int kMostOperatorsToWeigh = 15;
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
  decltype(&Probe) probe = nullptr;
  decltype(&HashJoinRows) hash_join_rows = nullptr, ie_join_rows = nullptr;
  decltype(&MatchRows) match_rows = nullptr;
  decltype(&SliceRange) slice_range = nullptr;
  decltype(&SelectRows) select_rows = nullptr;
  decltype(&RepeatRow) repeat_row = nullptr;
  decltype(&RewriteChild) rewrite_child = nullptr;
  // The columns of a child that an operator passes on; empty: all. Null: it cannot choose.
  std::vector<uint64_t>* (*projection_map)(void* parent, uint64_t child) = nullptr;
  decltype(&NextChunk) next_chunk = nullptr;
  decltype(&InsertHashes) insert_hashes = nullptr;
  decltype(&MayAccess) may_access = nullptr;
  decltype(&BindWindow) bind_window = nullptr;
  decltype(&PlanSubquery) plan_subquery = nullptr;
  decltype(&PlanLateral) plan_lateral = nullptr;
  decltype(&IsVolatile) is_volatile = nullptr;
  decltype(&CallFunction) call_function = nullptr;
  bool (*is_interrupted)(const void* client) = nullptr;
  Getter wanted = nullptr, minimum = nullptr, reserved = nullptr;
  Unwinding unwinding;
};
constinit Originals originals;
// The joins, groupings and sorts that share DuckDB's memory, in all databases of the process.
constinit std::atomic<int> operators{0};
// The ClientContext of the query whose join this thread computes; null: none.
constinit thread_local const void* joining_client = nullptr;
constinit thread_local bool hides_volatility = false;
constinit thread_local uint64_t rows_of_call = 0;

// Gives a variable a value until the end of a call. Calls nest: DuckDB may run a query of its own,
// through a function of ours.
template <typename T>
class ScopedValue {
 public:
  ScopedValue(T* variable, std::type_identity_t<T> value)
      : variable_(variable), outer_(std::exchange(*variable, value)) {}
  ~ScopedValue() { *variable_ = outer_; }
  ScopedValue(const ScopedValue&) = delete;

 private:
  T* const variable_;
  const T outer_;
};

void EndJoinIfInterrupted() {
  if (joining_client != nullptr && originals.is_interrupted(joining_client)) [[unlikely]]
    PlanningGuard::ThrowIfSafe();
}

}  // namespace

// The original visits the input of each grouping twice, so nested groupings take exponential time,
// and it allocates nothing meanwhile.
Opaque PushFilters(void* pushdown, void* plan) {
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
Eviction Evict(void* pool, void* query, uint8_t tag, uint64_t bytes, uint64_t limit, void* buffer) {
  try {
    const Eviction eviction = originals.evict(pool, query, tag, bytes, limit, buffer);
    if (eviction.success || originals.unwinding.IsSafe()) return eviction;
  } catch (...) {
    if (originals.unwinding.IsSafe()) throw;
    CountCaught();
  }
  return originals.evict(pool, query, tag, bytes, UINT64_MAX, buffer);
}

// DuckDB looks for an interrupt only between two calls of an operator, and a join returns only when
// it has found a pair. The next three functions are the calls of joins, and the five after them
// are the steps of their loops. A step must be one that the compiler has not inlined there.
uint8_t Probe(const void* join, OfClient* context, void* input, void* output, void* shared,
              void* state) {
  const ScopedValue call(&joining_client, context->client);
  return originals.probe(join, context, input, output, shared, state);
}

uint8_t HashJoinRows(const void* join, OfClient* context, void* output, void* states) {
  const ScopedValue call(&joining_client, context->client);
  return originals.hash_join_rows(join, context, output, states);
}

uint8_t IeJoinRows(const void* join, OfClient* context, void* output, void* states) {
  const ScopedValue call(&joining_client, context->client);
  return originals.ie_join_rows(join, context, output, states);
}

uint64_t MatchRows(void* matcher, void* keys, const void* formats, void* chosen, uint64_t count,
                   void* rows, void* others, void* other_count) {
  EndJoinIfInterrupted();
  return originals.match_rows(matcher, keys, formats, chosen, count, rows, others, other_count);
}

void SliceRange(void* chunk, void* table, void* blocks, void* chunk_state, uint64_t number,
                const void* rows, void* scan) {
  EndJoinIfInterrupted();
  originals.slice_range(chunk, table, blocks, chunk_state, number, rows, scan);
}

uint64_t SelectRows(void* executor, void* input, void* passed, void* failed, void* chosen,
                    uint64_t count) {
  EndJoinIfInterrupted();
  return originals.select_rows(executor, input, passed, failed, chosen, count);
}

void RepeatRow(void* vector, uint64_t times, const void* source, uint64_t row, uint64_t rows) {
  EndJoinIfInterrupted();
  originals.repeat_row(vector, times, source, row, rows);
}

bool NextChunk(const void* rows, void* state, void* chunk) {
  EndJoinIfInterrupted();
  return originals.next_chunk(rows, state, chunk);
}

// A client can choose keys with one hash. Building the table then takes quadratic time.
void InsertHashes(OfClient* table, void* hashes, void* chunk, void* state, bool parallel) {
  const ScopedValue call(&joining_client, table->client);
  EndJoinIfInterrupted();
  originals.insert_hashes(table, hashes, chunk, state, parallel);
}

// A subquery in ON adds columns to its join. The original tells the parent to leave them out, but a
// nested-loop join ignores that, and then takes one column for another. Passing them on is harmless:
// a projection follows every FROM.
void RewriteChild(void** parent, uint64_t child, const void* rewrite) {
  std::vector<uint64_t>* const chosen = originals.projection_map(*parent, child);
  const bool passes_all = chosen != nullptr && chosen->empty();
  originals.rewrite_child(parent, child, rewrite);
  if (passes_all) chosen->clear();
}

// For a subquery in ON that needs both sides of an outer join, the original makes plans that take
// one column for another. Without them, DuckDB refuses such a join.
bool PlanForPairs(void*, void*, void*) { return false; }

// The original resolves links before it compares a path with the allowed directories, and that list
// is fixed while a database is open. But storages come and go, and the server reaches them through
// links in an allowed directory. So whatever is named below such a directory is allowed too.
bool MayAccess(void* config, const std::string& path, int type, void* opener) {
  std::string named = path;
  // The original would take `link/..` for the directory that holds the link.
  if (const size_t up = (path + '/').rfind("/../"); up != std::string::npos) {
    std::error_code missing;
    named.replace(0, up + 3, std::filesystem::canonical(path.substr(0, up + 3), missing).string());
    if (missing) return false;
  }
  if (originals.may_access(config, named, type, opener)) return true;
  while (named.contains('/')) {
    named.resize(named.rfind('/'));
    if (!named.empty() && originals.may_access(config, named, kDirectoryType, opener)) return true;
  }
  return false;
}

// The original refuses volatile keys, although it can compute them. PostgreSQL allows
// `OVER (ORDER BY random())`, and write_window.cc adds such keys.
Opaque BindWindow(void* binder, void* window, uint64_t depth) {
  const ScopedValue binding(&hides_volatility, true);
  return originals.bind_window(binder, window, depth);
}

// With a volatile function anywhere in a correlated subquery, the original of the next two pairs each
// outer row with each inner one. Several of our own functions are volatile.
Opaque PlanSubquery(void* binder, void* subquery, void* root) {
  const ScopedValue planning(&hides_volatility, true);
  return originals.plan_subquery(binder, subquery, root);
}

Opaque PlanLateral(void* binder, void* left, void* right, void* columns, uint8_t type, void* on) {
  const ScopedValue planning(&hides_volatility, true);
  return originals.plan_lateral(binder, left, right, columns, type, on);
}

bool IsVolatile(const void* call) { return !hides_volatility && originals.is_volatile(call); }

// A function in the condition of a join is a step of its loop too.
void CallFunction(void* executor, const void* call, void* state, const void* chosen, uint64_t rows,
                  void* result) {
  EndJoinIfInterrupted();
  const ScopedValue calling(&rows_of_call, rows);
  originals.call_function(executor, call, state, chosen, rows, result);
}

}  // namespace kalamdb::analytics::replaced

namespace kalamdb::analytics {

uint64_t RowsOfCall() { return replaced::rows_of_call; }

bool FindReplacedFunctions(void* library) {
  const auto find = [library](auto* function, const char* name) {
    return FindFunction(library, function, name);
  };
  replaced::Originals& o = replaced::originals;
  o.unwinding = Unwinding(library);
  return o.unwinding.IsComplete() &&
         find(&o.is_interrupted, "_ZNK6duckdb13ClientContext13IsInterruptedEv") &&
         find(&o.probe, KDB_PROBE) && find(&o.hash_join_rows, KDB_HASH_JOIN_ROWS) &&
         find(&o.ie_join_rows, KDB_IE_JOIN_ROWS) && find(&o.match_rows, KDB_MATCH_ROWS) &&
         find(&o.slice_range, KDB_SLICE_RANGE) && find(&o.select_rows, KDB_SELECT_ROWS) &&
         find(&o.repeat_row, KDB_REPEAT_ROW) && find(&o.rewrite_child, KDB_REWRITE_CHILD) &&
         find(&o.projection_map,
              "_ZN6duckdb22LogicalOperatorVisitor16GetProjectionMapERNS_15LogicalOperatorEm") &&
         find(&o.next_chunk, KDB_NEXT_CHUNK) && find(&o.insert_hashes, KDB_INSERT_HASHES) &&
         find(&o.new_operator, KDB_NEW_OPERATOR) && find(&o.end_operator, KDB_END_OPERATOR) &&
         find(&o.reservation, KDB_RESERVATION) && find(&o.evict, KDB_EVICT) &&
         find(&o.push_filters, KDB_PUSH_FILTERS) && find(&o.may_access, KDB_MAY_ACCESS) &&
         find(&o.bind_window, KDB_BIND_WINDOW) && find(&o.is_volatile, KDB_IS_VOLATILE) &&
         find(&o.plan_subquery, KDB_PLAN_SUBQUERY) && find(&o.plan_lateral, KDB_PLAN_LATERAL) &&
         find(&o.call_function, KDB_CALL_FUNCTION) &&
         find(&o.wanted, "_ZNK6duckdb20TemporaryMemoryState16GetRemainingSizeEv") &&
         find(&o.minimum, "_ZNK6duckdb20TemporaryMemoryState21GetMinimumReservationEv") &&
         find(&o.reserved, "_ZNK6duckdb20TemporaryMemoryState14GetReservationEv");
}

}  // namespace kalamdb::analytics
