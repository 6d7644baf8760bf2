#include "analytics/run_watch.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/process_memory.h"
#include "storage/spare_space.h"

namespace kalamdb::analytics {

namespace {
constexpr std::chrono::milliseconds kLookPeriod(10);
// The allocator gives back what it keeps when it holds more than this part of its limit.
constexpr size_t kReturnAt = 2;
// How long the thread waits for another run before it ends.
constexpr std::chrono::seconds kIdleLife(5);

// Files come and go meanwhile, and count as far as they can be seen.
uint64_t SpilledBytes(const std::string& temp_directory) {
  uint64_t bytes = 0;
  std::error_code error, gone;
  for (std::filesystem::recursive_directory_iterator it(temp_directory, error), end;
       !error && it != end; it.increment(error)) {
    if (it.depth() > 0) {
      const uint64_t size = it->file_size(gone);
      bytes += gone ? 0 : size;
    } else if (!it->path().filename().native().starts_with(RunWatch::kSpillPrefix)) {
      it.disable_recursion_pending();
    }
  }
  return bytes;
}

}  // namespace

RunWatch::~RunWatch() {
  {
    std::lock_guard lock(mutex_);
    ending_ = true;
    changed_.notify_all();
  }
  if (thread_.joinable()) thread_.join();
}

bool RunWatch::EnsureThread() {
  if (running_) return true;
  // It decided to end and takes no lock after that.
  if (thread_.joinable()) thread_.join();
  try {
    thread_ = std::thread([this] { Loop(); });
  } catch (const std::system_error&) {
    return false;
  }
  running_ = true;
  return true;
}

void RunWatch::LimitMemory(const DuckDbMemory* memory, size_t limit,
                           std::function<uint64_t()> elsewhere) {
  std::lock_guard lock(mutex_);
  elsewhere_ = std::move(elsewhere);
  memory_ = memory;
  memory_limit_ = limit;
}

size_t RunWatch::ReadMemory() const {
  const size_t all = ReadAnonymousBytes();
  return all - std::min<size_t>(all, elsewhere_ ? elsewhere_() : 0);
}

void RunWatch::LookAtMemory() {
  if (memory_ != nullptr && memory_->held() > memory_->limit() / kReturnAt) memory_->ReturnFree();
  const auto too_much = [this] { return ReadMemory() > before_runs_ + memory_limit_; };
  if (!too_much()) return;
  // The heap may still hold memory that others have freed.
  ReturnFreeHeap();
  if (!too_much()) return;
  // Stop one more run at each look: freeing its memory may be enough.
  for (Run* run : runs_) {
    if (run->over_memory_limit_.exchange(true, std::memory_order_relaxed)) continue;
    return;
  }
}

void RunWatch::LookAtDisk() {
  const uint64_t before = std::exchange(
      spilled_bytes_, storage::IsShortOfSpace(temp_directory_) ? SpilledBytes(temp_directory_) : 0);
  if (spilled_bytes_ <= before) return;
  // DuckDB does not tell which query spills.
  for (Run* run : runs_) {
    if (run->is_query_ && !run->filled_disk_.exchange(true, std::memory_order_relaxed)) return;
  }
}

void RunWatch::Loop() {
  std::unique_lock lock(mutex_);
  while (!ending_) {
    if (runs_.empty()) {
      if (!changed_.wait_for(lock, kIdleLife, [this] { return ending_ || !runs_.empty(); })) break;
      continue;
    }
    LookAtMemory();
    LookAtDisk();
    for (Run* run : runs_) {
      // Again on each look: an interrupt that comes before the query begins is forgotten.
      const bool over = run->token_ != nullptr && !run->token_->Check().ok();
      if (!over && !run->exceeded_memory() && !run->filled_disk()) continue;
      run->api_.interrupt(run->connection_);
      run->interrupted_.store(true, std::memory_order_relaxed);
    }
    changed_.wait_for(lock, kLookPeriod, [this] { return ending_; });
  }
  running_ = false;
}

RunWatch::Run::Run(RunWatch* watch, const DuckDbApi& api, duckdb_connection connection,
                   const StopToken* token, bool is_query)
    : watch_(watch), api_(api), connection_(connection), token_(token), is_query_(is_query) {
  std::lock_guard lock(watch_->mutex_);
  if (!watch_->EnsureThread()) return;
  if (watch_->runs_.empty()) {
    const size_t held = watch_->memory_ == nullptr ? 0 : watch_->memory_->held();
    const size_t now = watch_->ReadMemory();
    watch_->before_runs_ = now - std::min(now, held);
  }
  place_ = watch_->runs_.insert(watch_->runs_.end(), this);
  watched_ = true;
  if (watch_->runs_.size() == 1) watch_->changed_.notify_all();
}

RunWatch::Run::~Run() {
  if (!watched_) return;
  std::lock_guard lock(watch_->mutex_);
  watch_->runs_.erase(place_);
}

Status RunWatch::Run::status() const {
  if (watched_) return Status::Ok();
  return {ErrorCode::kUnavailable, "no thread for an analytical query; retry"};
}

}  // namespace kalamdb::analytics
