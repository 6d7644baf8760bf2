// One in-memory DuckDB and what it can call of ours: kdb_scan and the scalar functions. Internal to
// the analytical engine.
//
// It can access only the directories of segments: no other files, no network, no extensions, and no
// statement can give it access to more files. The statements of one run find their tables by the id
// of their connection.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "analytics/run_inputs.h"
#include "libduckdb/duckdb_library.h"

namespace kalamdb::analytics {

// What the callbacks of one run work on. Lives on the stack of AnalyticalPlan::Run; nothing of
// DuckDB uses it once the run's connection is closed.
class AnalyticalRun {
 public:
  AnalyticalRun(const query::Sources& sources, const RunInputs& inputs,
                const query::RunContext& context, size_t buffer_limit)
      : sources(sources), inputs(inputs), context(context), buffer_limit(buffer_limit) {}

  const query::Sources& sources;
  const RunInputs& inputs;
  const query::RunContext& context;
  const size_t buffer_limit;  // bytes that the rows of all virtual tables may take

  // Counts `n` more values of aggregates that keep every value, in memory that DuckDB does not
  // count. False: there are too many.
  bool KeepValues(uint64_t n) {
    return values_kept_.fetch_add(n, std::memory_order_relaxed) + n <=
           buffer_limit / kLimitBytesPerKeptValue;
  }

  // A function result for a single row may become a constant of the plan. It then stays until the
  // run ends, in memory that DuckDB does not count. False: such texts are too long in total, and
  // the planner leaves the call in the plan.
  bool KeepText(size_t bytes) {
    if (bytes < kShortText) return true;
    if (inputs.only_explains) bytes *= kCopiesInExplanation;
    return texts_kept_.fetch_add(bytes, std::memory_order_relaxed) + bytes <= buffer_limit / 4;
  }

  // The bytes that the rows of virtual tables take now. DuckDB decides when a scan is destroyed, so
  // the scans share the counter.
  const std::shared_ptr<std::atomic<size_t>> buffered_bytes =
      std::make_shared<std::atomic<size_t>>(0);

  // The first of `n` consecutive values of kdb_position().
  int64_t TakePositions(int64_t n) { return positions_.fetch_add(n, std::memory_order_relaxed); }

  // The first failure of a scan, as it was before DuckDB wrapped it.
  void Fail(const Status& status) {
    std::lock_guard lock(mutex_);
    if (error_.ok()) error_ = status;
  }
  [[nodiscard]] Status error() const {
    std::lock_guard lock(mutex_);
    return error_;
  }
  // Records the last failure of a function. DuckDB may try a function and ignore its failure, so
  // only DuckDB's own error tells whether this failure ended the run.
  void Explain(const Status& status) {
    std::lock_guard lock(mutex_);
    explanation_ = status;
  }
  // The failure of a function that DuckDB reports in `text`; OK when it is none.
  [[nodiscard]] Status Explanation(std::string_view text) const {
    std::lock_guard lock(mutex_);
    const bool meant = !explanation_.ok() && text.contains(explanation_.message());
    return meant ? explanation_ : Status::Ok();
  }

 private:
  // Two million values within 128 MiB: each takes 8 or 16 bytes, and their array doubles.
  static constexpr size_t kLimitBytesPerKeptValue = 64;

  static constexpr size_t kShortText = 64 << 10;
  // DuckDB holds so many copies of a constant while it writes out a plan.
  static constexpr size_t kCopiesInExplanation = 8;

  std::atomic<uint64_t> values_kept_{0}, texts_kept_{0};
  std::atomic<int64_t> positions_{0};
  mutable std::mutex mutex_;
  Status error_;
  Status explanation_;
};

struct DuckDbSettings {
  size_t memory_limit_bytes = 0;
  std::string temp_directory;  // empty: no spilling
  int threads = 1;
  std::vector<std::string> directories;  // DuckDB may access these and everything in them
};

class DuckDbDatabase {
 public:
  static Result<std::unique_ptr<DuckDbDatabase>> Open(const DuckDbApi& api,
                                                      const DuckDbSettings& settings,
                                                      IdSource* ids);
  // All connections must be closed first.
  ~DuckDbDatabase();
  DuckDbDatabase(const DuckDbDatabase&) = delete;
  DuckDbDatabase& operator=(const DuckDbDatabase&) = delete;

  [[nodiscard]] const DuckDbApi& api() const { return api_; }
  [[nodiscard]] IdSource* ids() const { return ids_; }

  // A connection whose kdb_scan calls mean `run`. Thread-safe.
  class Connection {
   public:
    Connection(DuckDbDatabase* database, AnalyticalRun* run);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;
    [[nodiscard]] Status status() const;
    // A streamed result then computes only a few chunks ahead of its reader.
    Status LimitReadAhead();
    [[nodiscard]] duckdb_connection get() const { return connection_; }

   private:
    DuckDbDatabase* database_;
    duckdb_connection connection_ = nullptr;
    uint64_t id_ = 0;
  };
  // The run of a connection; null when there is none (only registered connections run our SQL).
  [[nodiscard]] AnalyticalRun* FindRun(uint64_t connection_id) const;

 private:
  DuckDbDatabase(const DuckDbApi& api, IdSource* ids) : api_(api), ids_(ids) {}
  Status Configure(const DuckDbSettings& settings);
  Status SetUp(const std::vector<std::string>& directories);
  Status Execute(duckdb_connection connection, const char* sql);
  uint64_t ConnectionId(duckdb_connection connection) const;

  const DuckDbApi& api_;
  IdSource* ids_;
  duckdb_database database_ = nullptr;
  mutable std::mutex mutex_;
  std::unordered_map<uint64_t, AnalyticalRun*> runs_;
};

// duckdb_scan.cc: kdb_scan(n), the rows of the n-th table of a run.
Status RegisterScan(DuckDbDatabase* database, duckdb_connection connection);
// duckdb_functions.cc: the kdb_* scalar functions.
Status RegisterFunctions(DuckDbDatabase* database, duckdb_connection connection);

}  // namespace kalamdb::analytics
