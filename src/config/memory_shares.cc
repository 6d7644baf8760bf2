// memory.budget: one figure from which all others that bound memory follow.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/memory_budget.h"
#include "config/raw_config.h"

namespace kalamdb::config {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr uint64_t kLeastBudget = 32 * kMiB;
// The memory of the idle server and of its working threads.
constexpr uint64_t kAtRest = 4 * kMiB;

}  // namespace

Result<uint64_t> ParseSize(std::string_view text) {
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const std::string_view unit = Trim(text.substr(static_cast<size_t>(end - text.data())));
  uint64_t factor = 0;
  if (unit.empty() || unit == "B") factor = 1;
  if (unit == "KiB" || unit == "KB" || unit == "K") factor = 1 << 10;
  if (unit == "MiB" || unit == "MB" || unit == "M") factor = kMiB;
  if (unit == "GiB" || unit == "GB" || unit == "G") factor = 1 << 30;
  if (error != std::errc() || factor == 0 || value > UINT64_MAX / factor) {
    return Status(ErrorCode::kInvalidInput, fmt::format("'{}' is no size such as \"64MiB\"", text));
  }
  return value * factor;
}

Status ShareOutMemory(RawConfig* raw) {
  ServerConfig& c = raw->server;
  if (c.memory.budget == 0) return {};
  if (c.memory.budget < kLeastBudget) {
    return {ErrorCode::kInvalidInput,
            fmt::format("memory.budget must be at least {} MiB", kLeastBudget / kMiB)};
  }
  const uint64_t rest = c.memory.budget - kAtRest;
  // A value that the file sets is kept; the operator must make it fit the budget.
  const auto share = [raw](std::string_view key, uint64_t bytes, uint64_t* value) {
    if (!raw->notes.given.contains(std::string(key))) *value = std::min(*value, bytes);
  };
  share("datafusion.memory_limit", rest / 4, &c.datafusion.memory_limit);
  // Each of DuckDB's threads keeps blocks of its own, even for two groups. With less than this for
  // each, queries fail that one thread answers.
  constexpr uint64_t kBytesPerQueryThread = 16 * kMiB;
  if (!raw->notes.given.contains("datafusion.query_parallelism")) {
    c.datafusion.query_parallelism = static_cast<unsigned>(std::clamp<uint64_t>(
        c.datafusion.memory_limit / kBytesPerQueryThread, 1, c.datafusion.query_parallelism));
  }
  share("execution.memory_limit", rest / 8, &c.execution.memory_limit);
  // An entry of a cluster's log has the old rows too, and the leader holds several copies of it.
  const uint64_t write = c.cluster.enabled ? rest / 32 : rest / 8;
  share("execution.max_write_bytes", write, &c.execution.max_write_bytes);
  c.memory.write_batch_bytes = std::min(c.memory.write_batch_bytes, write);
  c.memory.log_command_bytes =
      std::min(c.memory.log_command_bytes, 3 * std::max(write, c.execution.max_write_bytes));
  c.memory.log_cache_bytes = std::min(c.memory.log_cache_bytes, rest / 32);
  share("max_transaction_buffer_bytes", rest / 8, &c.max_transaction_buffer_bytes);
  share("storage.rocksdb.block_cache_size", rest / 16, &c.storage.rocksdb.block_cache_size);
  share("storage.key_cache_bytes", rest / 16, &c.storage.key_cache_bytes);
  share("performance.max_request_memory_bytes", rest / 4 / kParsedSizeFactor,
        &c.performance.max_request_memory_bytes);
  share("postgres.max_session_memory_bytes", rest / 8, &c.postgres.max_session_memory_bytes);
  share("websocket.max_unsent_bytes", rest / 8, &c.websocket.max_unsent_bytes);
  // One body has to fit while its buffer grows.
  const uint64_t body = c.performance.max_request_memory_bytes / 2;
  share("security.max_request_body_size", body, &c.security.max_request_body_size);
  share("rate_limit.request_body_limit_bytes", body, &c.rate_limit.request_body_limit_bytes);
  for (uint64_t& bytes : c.memory.write_buffer_bytes) bytes = std::min(bytes, rest / 32);
  // All workers may use their full memory allowance at the same time.
  c.memory.most_workers = static_cast<unsigned>(std::clamp<uint64_t>(rest / (24 * kMiB), 1, 64));
  // A download whose client does not read holds some 150 KiB, and may have a thread of its own.
  c.memory.download_threads =
      static_cast<unsigned>(std::clamp<uint64_t>(rest / (2 * kMiB), 16, c.memory.download_threads));
  c.memory.write_queue_bytes = std::min(c.memory.write_queue_bytes, rest / 8);
  c.memory.live_inbox_bytes = std::min(c.memory.live_inbox_bytes, rest / 16);
  c.memory.live_filter_bytes = std::min(c.memory.live_filter_bytes, rest / 8);
  c.memory.table_cache_bytes = std::min(c.memory.table_cache_bytes, rest / 16);
  c.memory.definitions_of_account_bytes = std::min(c.memory.definitions_of_account_bytes, rest / 8);
  c.memory.account_cache_bytes = std::min(c.memory.account_cache_bytes, rest / 32);
  c.memory.topic_cursor_bytes = std::min(c.memory.topic_cursor_bytes, rest / 8);
  c.memory.beside_analytics_bytes = std::min(c.memory.beside_analytics_bytes, rest / 8);
  return {};
}

}  // namespace kalamdb::config
