// system.settings: the configuration that holds, without secrets.
#include <fmt/format.h>

#include "system/table_families.h"

namespace kalamdb::system {

namespace {

constexpr ColumnSpec kSettings[] = {{"name", T}, {"value", T}, {"description", T}, {"category", T}};

class Settings {
 public:
  explicit Settings(RowWriter* rows) : rows_(rows) {}
  template <typename V>
  void Add(std::string_view name, const V& value, std::string_view description) {
    if (!more_) return;
    more_ = rows_->Text(name)
                .Owned(fmt::format("{}", value))
                .Text(description)
                .Text(name.substr(0, name.find('.')))
                .Emit();
  }

 private:
  RowWriter* rows_;
  bool more_ = true;
};

void AddServer(const ServerSection& c, Settings* s) {
  s->Add("server.host", c.host, "Address that HTTP listens on");
  s->Add("server.port", c.port, "Port that HTTP listens on");
  s->Add("server.workers", c.workers, "I/O threads; 0: cores - 1, from 1 to 4");
  s->Add("server.enable_http2", c.enable_http2, "Has no effect: HTTP/1.1 only");
  const std::string_view scheme = c.tls_cert.empty() ? "http" : "https";
  s->Add("server.tls_cert", c.tls_cert, "Certificate, with those of its issuers; empty: no TLS");
  s->Add("server.tls_key", c.tls_key, "File of the certificate's key");
  s->Add(
      "server.public_origin",
      c.public_origin.empty() ? fmt::format("{}://localhost:{}", scheme, c.port) : c.public_origin,
      "Origin under which browsers reach the server");
  s->Add("server.api_version", c.api_version, "Has no effect: routes begin with /v1");
}

template <typename Profile>
void AddProfile(const std::string& name, const Profile& profile, Settings* s) {
  const std::string prefix = "storage.rocksdb.cf_profiles." + name;
  s->Add(prefix + ".write_buffer_size", profile.write_buffer_size, "Has no effect");
  s->Add(prefix + ".max_write_buffers", profile.max_write_buffers, "Has no effect");
}

void AddStorage(const StorageSection& c, Settings* s) {
  s->Add("storage.data_path", c.data_path, "Directory of all data");
  AddProfile("system_meta", c.rocksdb.system_meta, s);
  AddProfile("system_index", c.rocksdb.system_index, s);
  AddProfile("hot_data", c.rocksdb.hot_data, s);
  AddProfile("hot_index", c.rocksdb.hot_index, s);
  AddProfile("raft", c.rocksdb.raft, s);
  s->Add("storage.rocksdb.block_cache_size", c.rocksdb.block_cache_size,
         "Bytes of the block cache");
}

void AddQueries(const ServerConfig& c, Settings* s) {
  s->Add("datafusion.memory_limit", c.datafusion.memory_limit,
         "Bytes that analytical queries may hold before they spill");
  s->Add("datafusion.batch_size", c.datafusion.batch_size, "Has no effect");
  s->Add("datafusion.query_parallelism", c.datafusion.query_parallelism,
         "Threads of one analytical query");
  s->Add("datafusion.max_partitions", c.datafusion.max_partitions, "Has no effect");
  s->Add("limits.max_message_size", c.limits.max_message_size, "Has no effect");
  s->Add("limits.max_query_limit", c.limits.max_query_limit,
         "Most rows of one result; 0: no limit");
  s->Add("limits.default_query_limit", c.limits.default_query_limit,
         "Rows of a result without LIMIT; 0: no limit");
  s->Add("limits.max_tables_per_namespace", c.limits.max_tables_per_namespace,
         "Beyond it only administrators create tables; 0: no limit");
}

void AddLogging(const LoggingSection& c, Settings* s) {
  s->Add("logging.level", c.level, "Least level that is logged");
  s->Add("logging.format", c.format, "Form of the log's lines");
  s->Add("logging.logs_path", c.logs_path, "Directory of log files");
}

void AddMaintenance(const ServerConfig& c, Settings* s) {
  s->Add("storage.key_cache_bytes", c.storage.key_cache_bytes,
         "Bytes of rows that are kept for reads by key");
  s->Add("storage.remote_cache_bytes", c.storage.remote_cache_bytes,
         "Bytes of files of object stores that are kept on this machine");
  s->Add("flush.default_row_limit", c.flush.default_row_limit, "Has no effect");
  s->Add("flush.default_time_interval", c.flush.default_time_interval, "Has no effect");
  s->Add("flush.check_interval_seconds", c.flush.check_interval_seconds,
         "Seconds between looks for scopes to flush");
  s->Add("flush.max_segments", c.flush.max_segments,
         "Segments of a scope beyond which they are merged");
  s->Add("manifest_cache.max_entries", c.manifest_cache.max_entries, "Has no effect");
  s->Add("manifest_cache.eviction_ttl_days", c.manifest_cache.eviction_ttl_days, "Has no effect");
  s->Add("retention.default_deleted_retention_hours", c.retention.default_deleted_retention_hours,
         "Hours that tombstones are kept");
  s->Add("stream.default_ttl_seconds", c.stream.default_ttl_seconds, "Has no effect");
  s->Add("stream.default_max_buffer", c.stream.default_max_buffer, "Has no effect");
  s->Add("stream.eviction_interval_seconds", c.stream.eviction_interval_seconds,
         "Seconds between removals of expired STREAM rows");
  s->Add("topics.visibility_timeout_secs", c.topics.visibility_timeout_secs,
         "Seconds after which unacknowledged messages are delivered again");
  s->Add("topics.retention_check_seconds", c.topics.retention_check_seconds,
         "Seconds between removals of old messages");
  s->Add("websocket.client_timeout_secs", c.websocket.client_timeout_secs,
         "Seconds of silence before the server sends a Ping");
  s->Add("websocket.heartbeat_interval_secs", c.websocket.heartbeat_interval_secs,
         "Seconds that a Ping may stay unanswered");
  s->Add("websocket.slow_client_secs", c.websocket.slow_client_secs,
         "Seconds that a client may read nothing of what is sent to it");
  s->Add("websocket.auth_timeout_secs", c.websocket.auth_timeout_secs,
         "Seconds until a client has to say who it is");
  s->Add("websocket.max_queued_bytes", c.websocket.max_queued_bytes,
         "Bytes that may wait for a client before it lags");
}

void AddRateLimit(const RateLimitSection& c, Settings* s) {
  s->Add("rate_limit.max_queries_per_sec", c.max_queries_per_sec, "SQL requests per user");
  s->Add("rate_limit.max_messages_per_sec", c.max_messages_per_sec,
         "WebSocket messages per connection");
  s->Add("rate_limit.max_subscriptions_per_user", c.max_subscriptions_per_user,
         "Live queries per user");
  s->Add("rate_limit.max_signups_per_ip_per_hour", c.max_signups_per_ip_per_hour,
         "New accounts per address");
  s->Add("rate_limit.max_auth_requests_per_ip_per_sec", c.max_auth_requests_per_ip_per_sec,
         "Logins, refreshes and setups per address");
  s->Add("rate_limit.max_connections_per_ip", c.max_connections_per_ip, "WebSockets per address");
  s->Add("rate_limit.max_http_connections_per_ip", c.max_http_connections_per_ip,
         "Other connections per address");
  s->Add("rate_limit.limit_loopback_connections", c.limit_loopback_connections,
         "Whether that holds for this machine too");
  s->Add("rate_limit.max_requests_per_ip_per_sec", c.max_requests_per_ip_per_sec,
         "Requests per address before authentication");
  s->Add("rate_limit.request_body_limit_bytes", c.request_body_limit_bytes,
         "Bytes of a request body");
  s->Add("rate_limit.ban_duration_seconds", c.ban_duration_seconds,
         "Seconds that an address is banned for, at first");
  s->Add("rate_limit.enable_connection_protection", c.enable_connection_protection,
         "Whether limits per address hold");
  s->Add("rate_limit.cache_max_entries", c.cache_max_entries, "Addresses that are remembered");
  s->Add("rate_limit.cache_ttl_seconds", c.cache_ttl_seconds,
         "Seconds that an idle address is remembered");
}

void AddRest(const ServerConfig& c, Settings* s) {
  s->Add("auth.bcrypt_cost", c.auth.bcrypt_cost, "Cost of password hashes, a power of two");
  s->Add("auth.min_password_length", c.auth.min_password_length, "Has no effect: 8");
  s->Add("jobs.max_concurrent", c.jobs.max_concurrent, "Jobs that run at one time");
  s->Add("jobs.max_retries", c.jobs.max_retries, "Tries of a job");
  s->Add("jobs.wal_cleanup_interval_seconds", c.jobs.wal_cleanup_interval_seconds, "Has no effect");
  s->Add("execution.handler_timeout_seconds", c.execution.handler_timeout_seconds,
         "Seconds that one statement may run (0: no limit)");
  s->Add("execution.max_parameters", c.execution.max_parameters,
         "Parameters of a request over HTTP");
  s->Add("execution.max_write_bytes", c.execution.max_write_bytes,
         "Bytes of rows that one statement may write");
  s->Add("execution.max_user_writes", c.execution.max_user_writes,
         "Rows and index entries that an ordinary account may change at once (0: any number)");
  s->Add("execution.memory_limit", c.execution.memory_limit,
         "Bytes of texts, sorts and writes of all statements at work");
  s->Add("security.max_request_body_size", c.security.max_request_body_size,
         "Bytes of one message on PostgreSQL's wire");
  s->Add("security.max_ws_message_size", c.security.max_ws_message_size,
         "Bytes of a WebSocket message");
  s->Add("shutdown.flush.timeout", c.shutdown.flush_timeout, "Has no effect");
}

Status FillSettings(const ScanContext& context, RowWriter& rows) {
  if (context.sources.config == nullptr) return {};
  const ServerConfig& config = *context.sources.config;
  Settings settings(&rows);
  AddServer(config.server, &settings);
  AddStorage(config.storage, &settings);
  AddQueries(config, &settings);
  AddLogging(config.logging, &settings);
  AddMaintenance(config, &settings);
  AddRateLimit(config.rate_limit, &settings);
  AddRest(config, &settings);
  for (const auto& [part, present] : context.sources.build.parts) {
    settings.Add("build." + part, present, "Whether this build has the part");
  }
  return {};
}

constexpr TableSpec kSettingsTables[] = {{"system", "settings", false, kSettings, FillSettings}};

}  // namespace

std::span<const TableSpec> SettingsTables() { return kSettingsTables; }

}  // namespace kalamdb::system
