// Loading, opening and letting go of DuckDB.
#include "analytics/duckdb_engine.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "analytics/plan.h"
#include "base/process_memory.h"
#include "duckdb_sql/sql_writer.h"
#include "libduckdb/duckdb_callback.h"
#include "libduckdb/duckdb_errors.h"
#include "libduckdb/parser_memory.h"
#include "libduckdb/planning_guard.h"

namespace kalamdb::analytics {
namespace {

// What its allocator may keep between runs.
constexpr size_t kMemoryKept = 32 << 20;
// A database keeps the records of blocks that it has freed, some 30 KiB for each run and up to
// 35 MiB in all, until it is closed.
constexpr uint64_t kRunsOfDatabase = 256;
// A run that is to be repeated waits so many times as long as it has run, within these bounds.
constexpr int kWaitForOthers = 4;
constexpr std::chrono::nanoseconds kShortestWaitForOthers = std::chrono::milliseconds(100),
                                   kLongestWaitForOthers = std::chrono::seconds(8);

}  // namespace

DuckDbEngine::DuckDbEngine(const query::Sources& sources, AnalyticsOptions options)
    : impl_(std::make_unique<Impl>(sources, std::move(options))) {}

DuckDbEngine::~DuckDbEngine() = default;

Result<query::SelectPlanPtr> DuckDbEngine::Plan(const sql::Select& select,
                                                const query::Sources& sources,
                                                const query::PlanOptions& options) {
  KDB_ASSIGN_OR_RETURN(AnalyticalStatement statement, SqlWriter::Write(select, sources, options));
  return query::SelectPlanPtr(
      std::make_shared<AnalyticalPlan>(impl_.get(), std::move(statement), options));
}

bool DuckDbEngine::loaded() const {
  std::lock_guard lock(impl_->mutex);
  return impl_->database != nullptr;
}

size_t DuckDbEngine::memory_bytes() const {
  const std::lock_guard lock(impl_->mutex);
  const DuckDbMemory* const memory = impl_->library ? impl_->library->memory() : nullptr;
  return memory == nullptr ? 0 : memory->held();
}

int64_t DuckDbEngine::ReleaseIfIdle(int64_t monotonic_micros) {
  const int64_t patience = impl_->options.idle_seconds * 1'000'000;
  std::lock_guard lock(impl_->mutex);
  if (impl_->library == nullptr) return 0;
  const bool was_awake = impl_->awake;
  if (was_awake) {
    if (impl_->active > 0) return std::max<int64_t>(patience, 1);
    if (std::exchange(impl_->used, false)) impl_->idle_since_micros = monotonic_micros;
    const int64_t left = impl_->idle_since_micros + patience - monotonic_micros;
    if (left > 0) return left;
    impl_->awake = false;
    impl_->database.reset();
    ReleaseGrammar();
  }
  // Also later: a worker that outlives the database returns its cached memory only when it ends.
  if (impl_->library->memory() != nullptr) impl_->library->memory()->ReturnFree();
  if (was_awake) ReturnFreeHeap();
  impl_->library->ReleasePages();
  return 0;
}

Result<std::shared_ptr<DuckDbDatabase>> DuckDbEngine::Impl::Acquire() {
  std::lock_guard lock(mutex);
  // The library and its first database allocate hundreds of small things that they never free.
  std::optional<DenseAllocation> dense;
  if (library == nullptr) {
    if (!std::exchange(load_tried, true)) dense.emplace();
    DuckDbMemory::Configure(options.threads);
    KDB_ASSIGN_OR_RETURN(library,
                         DuckDbLibrary::Load(options.library_path, options.temp_directory));
  }
  awake = true;
  if (database == nullptr) {
    DuckDbSettings settings;
    settings.memory_limit_bytes = options.memory_limit_bytes / 8 * 7;
    if (library->memory() != nullptr) {
      library->memory()->SetLimit(options.memory_limit_bytes + options.beside_limit_bytes);
    }
    PlanningGuard::RefuseFrom(options.memory_limit_bytes);
    watch.LimitMemory(library->memory(),
                      // Plans, and values between DuckDB and us, are in our heap.
                      options.memory_limit_bytes + options.beside_limit_bytes / 4 * 5,
                      options.memory_elsewhere);
    // A broken database may still be at work, and each names its files in the same way.
    if (!options.temp_directory.empty()) {
      settings.temp_directory =
          fmt::format("{}/spill-{}", options.temp_directory, ++databases_opened);
    }
    settings.threads = options.threads;
    settings.directories = options.directories;
    Result<std::unique_ptr<DuckDbDatabase>> opened =
        DuckDbDatabase::Open(library->api(), settings, sources.ids);
    if (!opened.ok() && library->memory() != nullptr && library->memory()->TakeRefusal()) {
      library->memory()->ReturnFree();
      return QueryMemoryExceeded();
    }
    KDB_ASSIGN_OR_RETURN(database, std::move(opened));
    runs_of_database = 0;
  }
  ++runs_of_database;
  ++active;
  used = true;
  return database;
}

void DuckDbEngine::Impl::Release(std::shared_ptr<DuckDbDatabase> released, bool broken) {
  std::lock_guard lock(mutex);
  --active;
  ++runs_ended;
  used = true;
  // Runs that still use a broken database keep it until they end.
  if (broken && database == released) database.reset();
  released.reset();
  DuckDbMemory* memory = library->memory();
  if (active > 0) return;
  none_active.notify_all();
  // A database goes on counting each block that the allocator refused, so its limit shrinks. It is
  // replaced only when no run uses it: two databases cannot make room for each other.
  if (memory != nullptr && memory->TakeRefusal()) database.reset();
  const bool is_old = runs_of_database >= kRunsOfDatabase;
  if (is_old) database.reset();
  const size_t held = memory == nullptr ? 0 : memory->held();
  if (held > std::min(kMemoryKept, options.memory_limit_bytes / 4)) memory->ReturnFree();
  // Plans and states of aggregates are on the heap.
  if (is_old || ReadAnonymousBytes() > held + kMemoryKept) ReturnFreeHeap();
}

bool DuckDbEngine::Impl::AwaitOthers(uint64_t ended_before, std::chrono::nanoseconds took,
                                     const StopToken* stop) {
  std::unique_lock lock(mutex);
  if (active == 0 && runs_ended - ended_before <= 1) return false;
  const auto end = std::chrono::steady_clock::now() +
                   std::clamp(kWaitForOthers * took, kShortestWaitForOthers, kLongestWaitForOthers);
  const auto is_free = [this] { return active == 0 && repeated_after != runs_ended; };
  // The token wakes nobody, so the wait comes in parts.
  while (!none_active.wait_for(lock, kShortestWaitForOthers, is_free)) {
    const bool stopped = stop != nullptr && !stop->Check().ok();
    if (stopped || std::chrono::steady_clock::now() >= end) return true;
  }
  repeated_after = runs_ended;
  return true;
}

}  // namespace kalamdb::analytics
