#include "analytics/duckdb_runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/process_memory.h"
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
// A run that is to be repeated waits this many times as long as it has run, within these bounds.
constexpr int kWaitForOthers = 4;
constexpr std::chrono::nanoseconds kShortestWaitForOthers = std::chrono::milliseconds(100),
                                   kLongestWaitForOthers = std::chrono::seconds(8);

}  // namespace

bool DuckDbRunner::loaded() const {
  std::lock_guard lock(mutex_);
  return database_ != nullptr;
}

size_t DuckDbRunner::memory_bytes() const {
  const std::lock_guard lock(mutex_);
  const DuckDbMemory* const memory = library_ ? library_->memory() : nullptr;
  return memory == nullptr ? 0 : memory->held();
}

int64_t DuckDbRunner::ReleaseIfIdle(int64_t monotonic_micros) {
  const int64_t patience = options_.idle_seconds * 1'000'000;
  std::lock_guard lock(mutex_);
  if (library_ == nullptr) return 0;
  const bool was_awake = awake_;
  if (was_awake) {
    if (active_ > 0) return std::max<int64_t>(patience, 1);
    if (std::exchange(used_, false)) idle_since_micros_ = monotonic_micros;
    const int64_t left = idle_since_micros_ + patience - monotonic_micros;
    if (left > 0) return left;
    awake_ = false;
    database_.reset();
    ReleaseGrammar();
  }
  // Also later: a worker that outlives the database returns its cached memory only when it ends.
  if (library_->memory() != nullptr) library_->memory()->ReturnFree();
  if (was_awake) ReturnFreeHeap();
  library_->ReleasePages();
  return 0;
}

Result<std::shared_ptr<DuckDbDatabase>> DuckDbRunner::Acquire() {
  std::lock_guard lock(mutex_);
  // The library and its first database allocate hundreds of small things that they never free.
  std::optional<DenseAllocation> dense;
  if (library_ == nullptr) {
    if (!std::exchange(load_tried_, true)) dense.emplace();
    DuckDbMemory::Configure(options_.threads);
    KDB_ASSIGN_OR_RETURN(library_,
                         DuckDbLibrary::Load(options_.library_path, options_.temp_directory));
  }
  awake_ = true;
  if (database_ == nullptr) {
    DuckDbSettings settings;
    settings.memory_limit_bytes = options_.memory_limit_bytes / 8 * 7;
    if (library_->memory() != nullptr) {
      library_->memory()->SetLimit(options_.memory_limit_bytes + options_.beside_limit_bytes);
    }
    PlanningGuard::RefuseFrom(options_.memory_limit_bytes);
    watch_.LimitMemory(library_->memory(),
                       // Plans, and values between DuckDB and us, are in our heap.
                       options_.memory_limit_bytes + options_.beside_limit_bytes / 4 * 5,
                       options_.memory_elsewhere);
    // A broken database may still be at work, and each names its files in the same way.
    if (!options_.temp_directory.empty()) {
      settings.temp_directory = fmt::format("{}/{}{}", options_.temp_directory,
                                            RunWatch::kSpillPrefix, ++databases_opened_);
    }
    settings.threads = options_.threads;
    settings.directories = options_.directories;
    Result<std::unique_ptr<DuckDbDatabase>> opened =
        DuckDbDatabase::Open(library_->api(), settings, sources_.ids);
    if (!opened.ok() && library_->memory() != nullptr && library_->memory()->TakeRefusal()) {
      library_->memory()->ReturnFree();
      return QueryMemoryExceeded();
    }
    KDB_ASSIGN_OR_RETURN(database_, std::move(opened));
    runs_of_database_ = 0;
  }
  ++runs_of_database_;
  ++active_;
  used_ = true;
  return database_;
}

void DuckDbRunner::Release(std::shared_ptr<DuckDbDatabase> released, bool broken) {
  std::lock_guard lock(mutex_);
  --active_;
  ++runs_ended_;
  used_ = true;
  // Runs that still use a broken database keep it until they end.
  if (broken && database_ == released) database_.reset();
  released.reset();
  DuckDbMemory* memory = library_->memory();
  if (active_ > 0) return;
  none_active_.notify_all();
  // A database goes on counting each block that the allocator refused, so its limit shrinks. It is
  // replaced only when no run uses it: two databases cannot make room for each other.
  if (memory != nullptr && memory->TakeRefusal()) database_.reset();
  const bool is_old = runs_of_database_ >= kRunsOfDatabase;
  if (is_old) database_.reset();
  const size_t held = memory == nullptr ? 0 : memory->held();
  if (held > std::min(kMemoryKept, options_.memory_limit_bytes / 4)) memory->ReturnFree();
  // Plans and states of aggregates are on the heap.
  if (is_old || ReadAnonymousBytes() > held + kMemoryKept) ReturnFreeHeap();
}

bool DuckDbRunner::AwaitOthers(uint64_t ended_before, std::chrono::nanoseconds took,
                               const StopToken* stop) {
  std::unique_lock lock(mutex_);
  if (active_ == 0 && runs_ended_ - ended_before <= 1) return false;
  const auto end = std::chrono::steady_clock::now() +
                   std::clamp(kWaitForOthers * took, kShortestWaitForOthers, kLongestWaitForOthers);
  const auto is_free = [this] { return active_ == 0 && repeated_after_ != runs_ended_; };
  // The token wakes nobody, so the wait comes in parts.
  while (!none_active_.wait_for(lock, kShortestWaitForOthers, is_free)) {
    const bool stopped = stop != nullptr && !stop->Check().ok();
    if (stopped || std::chrono::steady_clock::now() >= end) return true;
  }
  repeated_after_ = runs_ended_;
  return true;
}

Status DuckDbRunner::Run(const std::string& sql, const RunInputs& inputs,
                         const query::RunContext& context, const Bind& bind, const Take& take) {
  KDB_ASSIGN_OR_RETURN(std::shared_ptr<DuckDbDatabase> opened, Acquire());
  Use use(this, std::move(opened));
  query::RunContext many_threads = context;
  many_threads.work = nullptr;  // it is one thread's: each scan has its own
  try {
    return Execute(use.database(), sql, inputs, many_threads, bind, take, &use.broken);
  } catch (const DuckDbFailure& e) {
    return TranslateError(e.what(), sql, &use.broken);
  } catch (const std::bad_alloc&) {
    return QueryMemoryExceeded();
  }
}

Status DuckDbRunner::Execute(DuckDbDatabase& of, const std::string& sql, const RunInputs& inputs,
                             const query::RunContext& context, const Bind& bind, const Take& take,
                             bool* broken) {
  const DuckDbApi& api = of.api();
  AnalyticalRun run(sources_, inputs, context, options_.memory_limit_bytes);
  DuckDbDatabase::Connection connection(&of, &run);
  KDB_RETURN_IF_ERROR(connection.status());
  if (bind != nullptr) KDB_RETURN_IF_ERROR(connection.LimitReadAhead());
  const StopToken* stop = query::StopOf(sources_, context);
  const RunWatch::Run watched(&watch_, api, connection.get(), stop, /*is_query=*/bind != nullptr);
  KDB_RETURN_IF_ERROR(watched.status());
  // What a scan reported is the cause; DuckDB's words around it are not.
  const auto failure = [&](const char* text) {
    // An interrupted run reports whatever it was interrupted in.
    if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
    if (watched.exceeded_memory()) return QueryMemoryExceeded();
    if (watched.filled_disk()) {
      return Status(ErrorCode::kUnavailable,
                    "the disk is nearly full, and analytical queries need it for temporary files");
    }
    if (Status cause = run.error(); !cause.ok()) return cause;
    Status cause = text == nullptr ? Status() : run.Explanation(text);
    return cause.ok() ? TranslateError(text, sql, broken) : cause;
  };
  // The handles are destroyed outside of the guard.
  DuckDbResult result(api);
  DuckDbHandle<duckdb_prepared_statement> prepared(api.destroy_prepare);
  try {
    {
      const PlanningGuard guard(watched.interrupted(), broken);
      if (bind == nullptr) {
        // DuckDB plans a prepared statement over files once more when it runs.
        if (api.query(connection.get(), sql.c_str(), result.get()) != DuckDBSuccess) {
          return failure(api.result_error(result.get()));
        }
      } else {
        if (api.prepare(connection.get(), sql.c_str(), prepared.out()) != DuckDBSuccess) {
          return failure(api.prepare_error(prepared.get()));
        }
        KDB_RETURN_IF_ERROR(bind(api, prepared.get()));
        if (api.execute_prepared_streaming(prepared.get(), result.get()) != DuckDBSuccess) {
          return failure(api.result_error(result.get()));
        }
      }
    }
    KDB_RETURN_IF_ERROR(take(api, result.get()));
  } catch (const DuckDbFailure& e) {
    return failure(e.what());
  }
  if (bind == nullptr) return {};
  if (const char* error = api.result_error(result.get()); error != nullptr) return failure(error);
  return run.error();
}

}  // namespace kalamdb::analytics
