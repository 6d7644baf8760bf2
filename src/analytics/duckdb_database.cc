// Opens DuckDB with every feature except computing turned off.
#include "analytics/duckdb_database.h"

#include <unistd.h>

#include <system_error>
#include <thread>
#include <utility>

#include "base/thread_priority.h"
#include "duckdb_sql/scope.h"
#include "libduckdb/duckdb_callback.h"
#include "libduckdb/file_patterns.h"

namespace kalamdb::analytics {
namespace {

// Out of 19: DuckDB's threads mostly run when no other thread wants the processor.
constexpr int kNiceness = 10;

// Threads inherit the priority of the one that makes them, which cannot raise its own again.
template <typename Body>
void RunAtLowPriority(const Body& body) {
  std::thread([&] {
    LowerThreadPriority(kNiceness);
    body();
  }).join();
}

// A client has no part in these steps, so only a lack of memory is not our own fault.
Status SetUpError(const char* text) {
  if (IsOutOfMemory(text)) return QueryMemoryExceeded();
  return InternalError(fmt::format("DuckDB: {}", text));
}

}  // namespace

Result<std::unique_ptr<DuckDbDatabase>> DuckDbDatabase::Open(const DuckDbApi& api,
                                                             const DuckDbSettings& settings,
                                                             IdSource* ids) {
  auto database = std::unique_ptr<DuckDbDatabase>(new DuckDbDatabase(api, ids));
  try {
    KDB_RETURN_IF_ERROR(database->Configure(settings));
    KDB_RETURN_IF_ERROR(database->SetUp(settings.directories));
  } catch (const DuckDbFailure& e) {
    return InternalError(fmt::format("DuckDB: {}", e.what()));
  }
  return database;
}

DuckDbDatabase::~DuckDbDatabase() {
  if (database_ != nullptr) api_.close(&database_);
}

Status DuckDbDatabase::Configure(const DuckDbSettings& settings) {
  const std::pair<const char*, std::string> options[] = {
      {"memory_limit",
       fmt::format("{}KiB", std::max<size_t>(settings.memory_limit_bytes >> 10, 1))},
      {"temp_directory", settings.temp_directory},
      {"threads", std::to_string(std::max(settings.threads, 1))},
      // These would only read files ahead, and there would be four for each core.
      {"async_threads", "0"},
      // A parameter or a function may be written as a literal.
      {"order_by_non_integer_literal", "true"},
      {"preserve_insertion_order", "true"},
      {"default_null_order", "nulls_last_on_asc_first_on_desc"},
      {"integer_division", "true"},
      // Overflow and impossible arguments are errors, as in PostgreSQL, not infinities and NaN.
      {"ieee_floating_point_ops", "false"},
      {"autoinstall_known_extensions", "false"},
      {"autoload_known_extensions", "false"},
      {"allow_community_extensions", "false"},
      {"allow_persistent_secrets", "false"},
      // No "did you mean": it would name what is in the catalog.
      {"catalog_error_max_schemas", "0"},
  };
  DuckDbHandle<duckdb_config> config(api_.destroy_config);
  if (api_.create_config(config.out()) != DuckDBSuccess)
    return InternalError("DuckDB: no configuration");
  for (const auto& [name, value] : options) {
    if (api_.set_config(config.get(), name, value.c_str()) != DuckDBSuccess) {
      return InternalError(fmt::format("DuckDB does not accept {} = '{}'", name, value));
    }
  }
  char* error = nullptr;
  duckdb_state opened = DuckDBError;
  Status status;
  const auto open = [&] {
    AnswerDuckDb(
        [&] {
          opened = api_.open_ext(nullptr, &database_, config.get(), &error);
          return Status::Ok();
        },
        [&](const char* text) { status = InternalError(text); });
  };
  try {
    RunAtLowPriority(open);  // opening makes its threads
  } catch (const std::system_error&) {
    return {ErrorCode::kUnavailable, "no thread for an analytical query; retry"};
  }
  KDB_RETURN_IF_ERROR(status);
  if (opened != DuckDBSuccess) {
    status = SetUpError(error);
    if (error != nullptr) api_.free(error);
    database_ = nullptr;
    return status;
  }
  return Status::Ok();
}

Status DuckDbDatabase::SetUp(const std::vector<std::string>& directories) {
  DuckDbHandle<duckdb_connection> connection(api_.disconnect);
  if (api_.connect(database_, connection.out()) != DuckDBSuccess) {
    return InternalError("DuckDB: cannot connect");
  }
  KDB_RETURN_IF_ERROR(RegisterScan(this, connection.get()));
  KDB_RETURN_IF_ERROR(RegisterFunctions(this, connection.get()));
  KDB_RETURN_IF_ERROR(Execute(connection.get(), "SET GLOBAL TimeZone = 'UTC'"));
  // A scan that waits for its prefetch lets the next one begin. All sides of a union would then
  // hold their hash tables at once.
  KDB_RETURN_IF_ERROR(Execute(connection.get(), "SET GLOBAL disable_parquet_prefetching = true"));
  // Below so many rows on one side DuckDB would join by BETWEEN with a merge, which takes two or
  // three times as long as comparing all pairs.
  KDB_RETURN_IF_ERROR(Execute(connection.get(), "SET GLOBAL nested_loop_join_threshold = 1000"));
  // The first loses conditions of correlated subqueries: NOT EXISTS with inequalities finds every
  // row. For the others see docs/decisions/059-forms-that-duckdb-survives.md.
  KDB_RETURN_IF_ERROR(Execute(connection.get(),
                              "SET GLOBAL disabled_optimizers = 'deliminator, window_self_join, "
                              "top_n_window_elimination, common_subplan, join_elimination, "
                              "self_join_aggregate, aggregate_reuse, distinct_aggregate_rewrite, "
                              "partial_aggregate_pushdown, grouping_sets, projection_placement, "
                              "projection_pullup, type_pushdown, scalar_fn_pushdown, "
                              "partitioned_execution, outer_join_simplification, "
                              "redundant_order_keys, window_rewriter, aggregate_function_rewriter, "
                              "remote_pushdown'"));
  if (!directories.empty()) {
    std::string list;
    for (const std::string& directory : directories) {
      list += (list.empty() ? "" : ", ") + QuoteText(directory + "/");
      // DuckDB checks the pattern of a read, and then the file that it matches.
      if (const std::string pattern = PatternOfPath(directory); pattern != directory)
        list += ", " + QuoteText(pattern + "/");
    }
    const std::string sql = fmt::format("SET GLOBAL allowed_directories = [{}]", list);
    KDB_RETURN_IF_ERROR(Execute(connection.get(), sql.c_str()));
  }
  // Only a database that is open already counts its temporary directory among what stays reachable.
  // From here on DuckDB refuses to change this setting and those of directories.
  return Execute(connection.get(), "SET GLOBAL enable_external_access = false");
}

Status DuckDbDatabase::Execute(duckdb_connection connection, const char* sql) {
  DuckDbResult result(api_);
  if (api_.query(connection, sql, result.get()) == DuckDBSuccess) return Status::Ok();
  return SetUpError(api_.result_error(result.get()));
}

uint64_t DuckDbDatabase::ConnectionId(duckdb_connection connection) const {
  DuckDbHandle<duckdb_client_context> context(api_.destroy_client_context);
  api_.connection_get_client_context(connection, context.out());
  return api_.client_context_get_connection_id(context.get());
}

AnalyticalRun* DuckDbDatabase::FindRun(uint64_t connection_id) const {
  std::lock_guard lock(mutex_);
  auto it = runs_.find(connection_id);
  return it == runs_.end() ? nullptr : it->second;
}

DuckDbDatabase::Connection::Connection(DuckDbDatabase* database, AnalyticalRun* run)
    : database_(database) {
  if (database->api_.connect(database->database_, &connection_) != DuckDBSuccess) {
    connection_ = nullptr;
    return;
  }
  id_ = database->ConnectionId(connection_);
  std::lock_guard lock(database->mutex_);
  database->runs_[id_] = run;
}

DuckDbDatabase::Connection::~Connection() {
  if (connection_ == nullptr) return;
  database_->api_.disconnect(&connection_);
  std::lock_guard lock(database_->mutex_);
  database_->runs_.erase(id_);
}

Status DuckDbDatabase::Connection::LimitReadAhead() {
  // DuckDB counts 16 bytes for a text of any length, so its default of 10 MiB holds 650 000 of them.
  return database_->Execute(connection_, "SET max_streaming_buffer_size = '64KB'");
}

Status DuckDbDatabase::Connection::status() const {
  return connection_ != nullptr ? Status::Ok() : InternalError("DuckDB: cannot connect");
}

}  // namespace kalamdb::analytics
