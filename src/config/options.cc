#include "config/options.h"

#include <fmt/format.h>

#include <type_traits>

#include "base/snowflake.h"

namespace kalamdb::config {

std::vector<Option> OptionsOf(ServerConfig* config) {
  using Form = OptionTraits::Form;
  constexpr OptionTraits kDuration{.most = kMaxDuration};
  constexpr std::string_view kAtApiAddress =
      "nodes reach each other at cluster.api_addr, with the TLS of the server";
  constexpr std::string_view kOneGroup = "one group orders all writes";
  constexpr std::string_view kStoreIsSnapshot = "the store is the snapshot";
  constexpr std::string_view kKeepTrying = "nodes keep trying to reach each other";
  constexpr std::string_view kFixedMemtables = "memtables have fixed bounds";
  constexpr std::string_view kFlushByCommand =
      "a table without a flush policy is flushed by command";
  constexpr std::string_view kNoManifestCache =
      "the store lists the segments, and has its own cache";
  ServerConfig& c = *config;
  // clang-format off
  return {
      {"server.host", &c.server.host, "Address that HTTP listens on",
       {.variables = "KALAMDB_SERVER_HOST"}},
      {"server.port", &c.server.port, "Port that HTTP listens on",
       {.variables = "KALAMDB_SERVER_PORT"}},
      {"server.workers", &c.server.workers, "I/O threads; 0: cores - 1, from 1 to 4",
       {.most = kMostIoThreads, .variables = "KALAMDB_SERVER_WORKERS"}},
      {"server.enable_http2", Ignored{"false"}, "only HTTP/1.1 is served"},
      {"server.public_origin", &c.server.public_origin,
       "Origin under which browsers reach the server",
       {.variables = "KALAMDB_SERVER_PUBLIC_ORIGIN"}},
      {"server.api_version", Ignored{"v1"}, "routes always begin with /v1"},
      {"server.tls_cert", &c.server.tls_cert,
       "Certificate, with those of its issuers; empty: no TLS",
       {.variables = "KALAMDB_SERVER_TLS_CERT"}},
      {"server.tls_key", &c.server.tls_key, "File of the certificate's key",
       {.variables = "KALAMDB_SERVER_TLS_KEY"}},
      {"server.ui_path", Ignored{}, "the page is part of the program, at /ui"},

      {"cluster.cluster_id", &c.cluster.cluster_id, "Nodes with another one are no members"},
      {"cluster.node_id", &c.cluster.node_id, "Number of this node", {.least = 1, .most = kMaxNodeId}},
      {"cluster.api_addr", &c.cluster.api_addr, "URL at which other nodes reach this one"},
      {"cluster.allow_http", &c.cluster.allow_http,
       "Whether nodes on other machines may have http:// addresses"},
      {"cluster.erasure_delay_secs", &c.cluster.erasure_delay_secs, "How long the log keeps the entries of an erased account"},
      {"cluster.catch_up_mb_per_sec", &c.cluster.catch_up_mb_per_sec,
       "How fast a leader that serves clients brings another node up to date", {.least = 16, .most = 100'000}},
      {"cluster.voters", &c.cluster.voters, "Nodes that vote", {.least = 3, .most = 7}},
      {"cluster.zone", &c.cluster.zone, "Nodes that can fail together have the same one"},
      {"cluster.shared_directories", &c.cluster.shared_directories,
       "Whether all nodes mount the storages of the type filesystem"},
      {"cluster.heartbeat_interval_ms", &c.cluster.heartbeat_interval_ms,
       "Milliseconds between heartbeats of the leader", {.least = 10, .most = 200}},
      {"cluster.rpc_addr", Ignored{}, kAtApiAddress},
      {"cluster.user_shards", Ignored{}, kOneGroup},
      {"cluster.shared_shards", Ignored{}, kOneGroup},
      {"cluster.election_timeout_ms", Ignored{}, "an election begins after 500 to 1000 ms"},
      {"cluster.snapshot_policy", Ignored{}, kStoreIsSnapshot},
      {"cluster.max_snapshots_to_keep", Ignored{}, kStoreIsSnapshot},
      {"cluster.replication_timeout_ms", Ignored{}, kKeepTrying},
      {"cluster.reconnect_interval_ms", Ignored{}, kKeepTrying},
      {"cluster.peer_wait_max_retries", Ignored{}, kKeepTrying},
      {"cluster.peer_wait_initial_delay_ms", Ignored{}, kKeepTrying},
      {"cluster.peer_wait_max_delay_ms", Ignored{}, kKeepTrying},
      {"rpc_tls.enabled", Ignored{"false"}, kAtApiAddress,
       {.variables = "KALAMDB_RPC_TLS_ENABLED"}},
      {"rpc_tls.ca_cert", Ignored{}, kAtApiAddress, {.variables = "KALAMDB_RPC_TLS_CA_CERT"}},
      {"rpc_tls.server_cert", Ignored{}, kAtApiAddress,
       {.variables = "KALAMDB_RPC_TLS_SERVER_CERT"}},
      {"rpc_tls.server_key", Ignored{}, kAtApiAddress, {.variables = "KALAMDB_RPC_TLS_SERVER_KEY"}},
      {"rpc_tls.require_client_cert", Ignored{"true"}, kAtApiAddress,
       {.variables = "KALAMDB_RPC_TLS_REQUIRE_CLIENT_CERT"}},

      {"storage.data_path", &c.storage.data_path, "Directory of all data",
       {.variables = "KALAMDB_DATA_DIR"}},
      {"storage.shared_tables_template", &c.storage.shared_tables_template,
       "Where segments of SHARED tables lie"},
      {"storage.user_tables_template", &c.storage.user_tables_template,
       "Where segments of USER tables lie"},
      {"storage.key_cache_bytes", &c.storage.key_cache_bytes,
       "Bytes of rows that are kept for reads by key"},
      {"storage.remote_cache_bytes", &c.storage.remote_cache_bytes,
       "Bytes of files of object stores that are kept on this machine"},
      {"storage.remote_timeouts.request_timeout_secs", &c.storage.request_timeout_secs,
       "Seconds that a transfer of an object store may stand still", kDuration},
      {"storage.remote_timeouts.connect_timeout_secs", &c.storage.connect_timeout_secs,
       "Seconds to connect to an object store", kDuration},
      {"storage.rocksdb.cf_profiles.system_meta.write_buffer_size", Ignored{"32768"},
       kFixedMemtables},
      {"storage.rocksdb.cf_profiles.system_meta.max_write_buffers", Ignored{"2"}, kFixedMemtables},
      {"storage.rocksdb.cf_profiles.system_index.write_buffer_size", Ignored{"32768"},
       kFixedMemtables},
      {"storage.rocksdb.cf_profiles.system_index.max_write_buffers", Ignored{"2"}, kFixedMemtables},
      {"storage.rocksdb.cf_profiles.hot_data.write_buffer_size", Ignored{"131072"},
       kFixedMemtables},
      {"storage.rocksdb.cf_profiles.hot_data.max_write_buffers", Ignored{"2"}, kFixedMemtables},
      {"storage.rocksdb.cf_profiles.hot_index.write_buffer_size", Ignored{"65536"},
       kFixedMemtables},
      {"storage.rocksdb.cf_profiles.hot_index.max_write_buffers", Ignored{"2"}, kFixedMemtables},
      {"storage.rocksdb.cf_profiles.raft.write_buffer_size", Ignored{"262144"}, kFixedMemtables},
      {"storage.rocksdb.cf_profiles.raft.max_write_buffers", Ignored{"2"}, kFixedMemtables},
      {"storage.rocksdb.block_cache_size", &c.storage.rocksdb.block_cache_size,
       "Bytes of the block cache"},
      {"storage.rocksdb.max_open_files", &c.storage.rocksdb.max_open_files,
       "Files that the store keeps open", {.least = -1, .most = 1 << 20}},
      {"storage.rocksdb.max_background_jobs", &c.storage.rocksdb.max_background_jobs,
       "Flushes and compactions at one time", {.least = 1, .most = 64}},
      {"storage.rocksdb.sync_writes", &c.storage.rocksdb.sync_writes,
       "Whether an answered write survives a loss of power"},
      {"storage.rocksdb.disable_wal", Ignored{"false"}, "the write-ahead log is always on"},
      {"storage.rocksdb.compact_on_startup", Ignored{"false"}, "compaction runs by itself"},

      {"memory.budget", &c.memory.budget,
       "Bytes of anonymous memory that the process may take; 0: no limit", {.form = Form::kSize}},
      {"datafusion.memory_limit", &c.datafusion.memory_limit,
       "Bytes that analytical queries may hold before they spill"},
      {"datafusion.batch_size", Ignored{"1024"}, "the analytical engine chooses its own batches"},
      {"datafusion.query_parallelism", &c.datafusion.query_parallelism,
       "Threads of one analytical query", {.least = 1, .most = 256}},
      {"datafusion.max_partitions", Ignored{"4"},
       "datafusion.query_parallelism bounds the threads of a query"},
      {"limits.max_message_size", Ignored{"1048576"},
       "security.max_ws_message_size bounds messages"},
      {"limits.max_query_limit", &c.limits.max_query_limit, "Most rows of one result; 0: no limit"},
      {"limits.default_query_limit", &c.limits.default_query_limit,
       "Rows of a result without LIMIT; 0: no limit"},
      {"limits.max_tables_per_namespace", &c.limits.max_tables_per_namespace,
       "Beyond it only administrators create tables; 0: no limit"},

      {"logging.level", &c.logging.level, "Least level that is logged",
       {.variables = "KALAMDB_LOG_LEVEL"}},
      {"logging.format", &c.logging.format, "Form of the log's lines"},
      {"logging.logs_path", &c.logging.logs_path, "Directory of log files",
       {.variables = "KALAMDB_LOGS_DIR"}},
      {"logging.log_to_console", &c.logging.log_to_console,
       "Whether the log also goes to standard error", {.variables = "KALAMDB_LOG_TO_CONSOLE"}},
      {"logging.slow_query_threshold_ms", &c.logging.slow_query_threshold_ms,
       "Milliseconds from which a request is logged as slow", kDuration},
      {"logging.max_file_bytes", &c.logging.max_file_bytes,
       "Bytes of a log file before another begins; 0: no limit"},
      {"logging.max_files", &c.logging.max_files, "Former log files that are kept",
       {.most = 100}},
      {"logging.targets", Ignored{}, "logging.level is the level of every target"},
      {"logging.otlp.enabled", &c.logging.otlp.enabled,
       "Whether spans and log lines go to a collector", {.variables = "KALAMDB_OTLP_ENABLED"}},
      {"logging.otlp.endpoint", &c.logging.otlp.endpoint,
       "Address of the collector, perhaps with a password",
       {.variables = "KALAMDB_OTLP_ENDPOINT", .secret = true}},
      {"logging.otlp.protocol", &c.logging.otlp.protocol, "Protocol of the collector",
       {.variables = "KALAMDB_OTLP_PROTOCOL"}},
      {"logging.otlp.service_name", &c.logging.otlp.service_name,
       "Name of this server at the collector", {.variables = "KALAMDB_OTLP_SERVICE_NAME"}},
      {"logging.otlp.timeout_ms", &c.logging.otlp.timeout_ms, "Milliseconds to send a batch",
       {.most = kMaxDuration, .variables = "KALAMDB_OTLP_TIMEOUT_MS"}},

      {"flush.default_row_limit", Ignored{"10000"}, kFlushByCommand},
      {"flush.default_time_interval", Ignored{"300"}, kFlushByCommand},
      {"flush.flush_batch_size", Ignored{"10000"}, "rows are moved in small commits of fixed size"},
      {"flush.check_interval_seconds", &c.flush.check_interval_seconds,
       "Seconds between looks for scopes to flush", kDuration},
      {"flush.max_segments", &c.flush.max_segments,
       "Segments of a scope beyond which they are merged"},
      {"manifest_cache.max_entries", Ignored{"500"}, kNoManifestCache},
      {"manifest_cache.eviction_ttl_days", Ignored{"7"}, kNoManifestCache},
      {"manifest_cache.eviction_interval_seconds", Ignored{"300"}, kNoManifestCache},
      {"manifest_cache.user_table_weight_factor", Ignored{"10"}, kNoManifestCache},
      {"retention.default_deleted_retention_hours", &c.retention.default_deleted_retention_hours,
       "Hours that tombstones are kept", kDuration},
      {"retention.enable_dba_stats", &c.retention.enable_dba_stats,
       "Whether system.stats is sampled into dba.stats"},
      {"retention.dba_stats_retention_days", &c.retention.dba_stats_retention_days,
       "Days that dba.stats keeps samples; 0: for ever", kDuration},
      {"retention.audit_log_retention_days", &c.retention.audit_log_retention_days,
       "Days that the audit log keeps entries; 0: for ever", kDuration},
      {"stream.default_ttl_seconds", Ignored{"10"}, "a STREAM table names its own time to live"},
      {"stream.default_max_buffer", Ignored{"10000"},
       "subscribers have a queue of bytes, not of events"},
      {"stream.eviction_interval_seconds", &c.stream.eviction_interval_seconds,
       "Seconds between removals of expired STREAM rows", kDuration},
      {"topics.visibility_timeout_secs", &c.topics.visibility_timeout_secs,
       "Seconds after which unacknowledged messages are delivered again",
       {.most = kMaxDuration,
        .variables = "KALAMDB_VISIBILITY_TIMEOUT_SECS,KALAMDB_TOPIC_VISIBILITY_TIMEOUT_SECS"}},
      {"topics.retention_check_seconds", &c.topics.retention_check_seconds,
       "Seconds between removals of old messages", kDuration},

      {"websocket.client_timeout_secs", &c.websocket.client_timeout_secs,
       "Seconds of silence before the server sends a Ping",
       {.least = 1, .most = kMaxDuration, .variables = "KALAMDB_WEBSOCKET_CLIENT_TIMEOUT_SECS"}},
      {"websocket.heartbeat_interval_secs", &c.websocket.heartbeat_interval_secs,
       "Seconds that a Ping may stay unanswered",
       {.least = 1, .most = kMaxDuration, .variables = "KALAMDB_WEBSOCKET_HEARTBEAT_INTERVAL_SECS"}},
      {"websocket.auth_timeout_secs", &c.websocket.auth_timeout_secs,
       "Seconds until a client has to say who it is",
       {.least = 1, .most = kMaxDuration, .variables = "KALAMDB_WEBSOCKET_AUTH_TIMEOUT_SECS"}},
      {"websocket.slow_client_secs", &c.websocket.slow_client_secs,
       "Seconds that a client may read nothing of what is sent to it", kDuration},
      {"websocket.max_queued_bytes", &c.websocket.max_queued_bytes,
       "Bytes that may wait for a client before it lags"},
      {"websocket.max_snapshot_buffer_bytes", &c.websocket.max_snapshot_buffer_bytes,
       "Bytes of changes that a subscription holds during its snapshot"},
      {"websocket.max_unsent_bytes",
       &c.websocket.max_unsent_bytes,
       "Bytes that may wait for all clients of live queries together",
       {.least = 64 << 10}},

      {"rate_limit.max_queries_per_sec", &c.rate_limit.max_queries_per_sec,
       "SQL requests per user"},
      {"rate_limit.max_messages_per_sec", &c.rate_limit.max_messages_per_sec,
       "WebSocket messages per connection"},
      {"rate_limit.max_subscriptions_per_user", &c.rate_limit.max_subscriptions_per_user,
       "Live queries per user"},
      {"rate_limit.max_signups_per_ip_per_hour", &c.rate_limit.max_signups_per_ip_per_hour,
       "New accounts per address"},
      {"rate_limit.max_auth_requests_per_ip_per_sec",
       &c.rate_limit.max_auth_requests_per_ip_per_sec, "Logins, refreshes and setups per address",
       {.variables = "KALAMDB_RATE_LIMIT_AUTH_REQUESTS_PER_IP_PER_SEC"}},
      {"rate_limit.max_connections_per_ip", &c.rate_limit.max_connections_per_ip,
       "WebSockets per address"},
      {"rate_limit.max_http_connections_per_ip", &c.rate_limit.max_http_connections_per_ip,
       "Other connections per address"},
      {"rate_limit.limit_loopback_connections", &c.rate_limit.limit_loopback_connections,
       "Whether that holds for this machine too"},
      {"rate_limit.max_requests_per_ip_per_sec", &c.rate_limit.max_requests_per_ip_per_sec,
       "Requests per address before authentication"},
      {"rate_limit.request_body_limit_bytes", &c.rate_limit.request_body_limit_bytes,
       "Bytes of a request body"},
      {"rate_limit.ban_duration_seconds", &c.rate_limit.ban_duration_seconds,
       "Seconds that an address is banned for, at first", kDuration},
      {"rate_limit.enable_connection_protection", &c.rate_limit.enable_connection_protection,
       "Whether limits per address hold"},
      {"rate_limit.cache_max_entries", &c.rate_limit.cache_max_entries,
       "Addresses that are remembered"},
      {"rate_limit.cache_ttl_seconds", &c.rate_limit.cache_ttl_seconds,
       "Seconds that an idle address is remembered", kDuration},

      {"auth.bcrypt_cost", &c.auth.bcrypt_cost, "Cost of password hashes, a power of two"},
      {"auth.min_password_length", Ignored{"8"}, "the least length is 8"},
      {"auth.max_password_length", Ignored{"1024"}, "bcrypt reads 72 bytes of a password"},
      {"auth.enforce_password_complexity", &c.auth.enforce_password_complexity,
       "Whether new passwords need four kinds of characters"},
      {"auth.root_password", &c.auth.root_password, "Password of root, if it has none yet",
       {.variables = "KALAMDB_ROOT_PASSWORD", .secret = true, .form = Form::kNotEmptied}},
      {"auth.jwt_secret", &c.auth.jwt_secret, "Signs tokens",
       {.variables = "KALAMDB_JWT_SECRET", .secret = true}},
      {"auth.jwt_expiry_hours", &c.auth.jwt_expiry_hours, "Hours that an access token lives",
       {.most = kMaxDuration / 3600, .variables = "KALAMDB_JWT_EXPIRY_HOURS"}},
      {"auth.jwt_trusted_issuers", &c.auth.jwt_trusted_issuers,
       "Other issuers whose tokens are accepted",
       {.variables = "KALAMDB_JWT_TRUSTED_ISSUERS", .form = Form::kCommaList}},
      {"auth.signup", &c.auth.signup, "Who may make an account: off, invite or open",
       {.variables = "KALAMDB_AUTH_SIGNUP"}},
      {"auth.cookie_secure", &c.auth.cookie_secure,
       "Whether cookies that were set over https are Secure",
       {.variables = "KALAMDB_COOKIE_SECURE", .form = Form::kOnUnlessNo}},
      {"auth.allow_remote_setup", &c.auth.allow_remote_setup,
       "Whether other machines may do the first setup",
       {.variables = "KALAMDB_ALLOW_REMOTE_SETUP"}},
      {"auth.pg_auth_token", Ignored{}, "there is no bridge for the pg_kalam extension",
       {.variables = "KALAMDB_PG_AUTH_TOKEN"}},
      {"auth.local.enabled", Ignored{"true"}, "login by password is always on"},
      {"auth.oidc.enabled", &c.auth.oidc.enabled, "Whether people log in at an OpenID issuer"},
      {"auth.oidc.display_name", &c.auth.oidc.display_name, "Name of the issuer on the page"},
      {"auth.oidc.issuer", &c.auth.oidc.issuer, "Address of the issuer"},
      {"auth.oidc.client_id", &c.auth.oidc.client_id, "Name of this server at the issuer"},
      {"auth.oidc.client_secret", &c.auth.oidc.client_secret,
       "Secret of this server at the issuer",
       {.variables = "KALAMDB_OIDC_CLIENT_SECRET", .secret = true}},
      {"auth.oidc.scopes", &c.auth.oidc.scopes, "What the page asks the issuer for"},
      {"auth.oidc.auto_provision", &c.auth.auto_provision,
       "Whether a user of the issuer gets an account at the first login"},
      {"auth.oidc.default_role", &c.auth.default_role, "Role of such accounts"},
      {"user_management.deletion_grace_period_days", Ignored{"30"}, "dropped users are kept"},
      {"user_management.cleanup_job_schedule", Ignored{"0 2 * * *"}, "dropped users are kept"},

      {"jobs.max_concurrent", &c.jobs.max_concurrent, "Jobs that run at one time",
       {.least = 1, .most = 64}},
      {"jobs.max_retries", &c.jobs.max_retries, "Tries of a job"},
      {"jobs.retry_backoff_ms", &c.jobs.retry_backoff_ms,
       "Milliseconds before the first retry of a job", kDuration},
      {"jobs.wal_cleanup_interval_seconds", Ignored{"300"},
       "logs go with the memtables that they are for"},
      {"execution.handler_timeout_seconds", &c.execution.handler_timeout_seconds,
       "Seconds that one statement may run (0: no limit)", kDuration},
      {"execution.max_parameters", &c.execution.max_parameters,
       "Parameters of a request over HTTP"},
      {"execution.max_parameter_size_bytes", &c.execution.max_parameter_size_bytes,
       "Bytes of one parameter"},
      {"execution.max_write_bytes", &c.execution.max_write_bytes,
       "Bytes of rows that one statement may write"},
      {"execution.max_user_writes", &c.execution.max_user_writes,
       "Rows and index entries that an ordinary account may change at once (0: any number)"},
      {"execution.memory_limit", &c.execution.memory_limit,
       "Bytes of texts, sorts and writes of all statements at work"},
      {"execution.sql_plan_cache_max_entries", &c.execution.sql_plan_cache_max_entries,
       "Prepared statements that are kept"},
      {"execution.sql_plan_cache_max_bytes", &c.execution.sql_plan_cache_max_bytes,
       "Bytes of those statements"},
      {"execution.sql_plan_cache_ttl_seconds", &c.execution.sql_plan_cache_ttl_seconds,
       "Seconds that an unused one is kept", kDuration},
      {"transaction_timeout_secs", &c.transaction_timeout_secs,
       "Seconds after which an idle transaction is rolled back", kDuration},
      {"max_transaction_buffer_bytes", &c.max_transaction_buffer_bytes,
       "Bytes that one transaction may write"},

      {"performance.max_connections", &c.performance.max_connections, "WebSockets of the process"},
      {"performance.backlog", &c.performance.backlog, "Connections that wait to be accepted",
       {.least = 1, .most = 1 << 20}},
      {"performance.keepalive_timeout", &c.performance.keepalive_timeout,
       "Seconds that an idle HTTP connection is kept", kDuration},
      {"performance.client_request_timeout", &c.performance.client_request_timeout,
       "Seconds for the head of a request, and between parts of its body", kDuration},
      {"performance.client_disconnect_timeout", &c.performance.client_disconnect_timeout,
       "Seconds that a closed connection may linger", kDuration},
      {"performance.worker_max_blocking_threads", &c.performance.worker_max_blocking_threads,
       "Threads for long statements of ordinary accounts", {.least = 1, .most = 4096}},
      {"performance.max_request_memory_bytes", &c.performance.max_request_memory_bytes,
       "Bytes of the bodies of all requests", {.least = 16 << 20, .most = int64_t{1} << 40}},
      {"performance.request_timeout", Ignored{"30"},
       "execution.handler_timeout_seconds bounds statements"},
      {"performance.tokio_worker_threads", Ignored{"0"},
       "server.workers sets the number of I/O threads",
       {.variables = "KALAMDB_TOKIO_WORKER_THREADS"}},
      {"performance.max_header_size", Ignored{"16384"}, "a request head may have 32 KiB"},

      {"security.max_request_body_size", &c.security.max_request_body_size,
       "Bytes of one message on PostgreSQL's wire"},
      {"security.max_ws_message_size", &c.security.max_ws_message_size,
       "Bytes of a WebSocket message"},
      {"security.strict_ws_origin_check", &c.security.strict_ws_origin_check,
       "Whether WebSockets without an Origin are refused"},
      {"security.trusted_proxy_ranges", &c.security.trusted_proxy_ranges,
       "Proxies whose X-Forwarded headers are believed",
       {.variables = "KALAMDB_TRUSTED_PROXY_RANGES,KALAMDB_SECURITY_TRUSTED_PROXY_RANGES"}},
      {"security.cors.allowed_origins", &c.security.cors.allowed_origins,
       "Origins whose pages may use the server; empty: all",
       {.variables = "KALAMDB_SECURITY_CORS_ALLOWED_ORIGINS"}},
      {"security.cors.allowed_methods", &c.security.cors.allowed_methods,
       "Methods that a preflight allows"},
      {"security.cors.allowed_headers", &c.security.cors.allowed_headers,
       "Headers that a preflight allows"},
      {"security.cors.expose_headers", &c.security.cors.expose_headers,
       "Headers that such pages may read"},
      {"security.cors.allow_credentials", &c.security.cors.allow_credentials,
       "Whether such pages may send cookies"},
      {"security.cors.max_age", &c.security.cors.max_age, "Seconds that browsers keep a preflight",
       kDuration},
      {"security.cors.allow_private_network", Ignored{"false"}, "that header is never sent"},

      {"files.max_size_bytes", &c.files.max_size_bytes, "Bytes of one uploaded file"},
      {"files.max_files_per_request", &c.files.max_files_per_request, "Files of one request"},
      {"files.max_files_per_folder", &c.files.max_files_per_folder, "Uploads that share a folder"},
      {"files.allowed_mime_types", &c.files.allowed_mime_types,
       "Types that may be uploaded; empty: all"},
      {"files.staging_path", Ignored{"./data/tmp"}, "uploads wait in tmp/ of storage.data_path"},
      {"postgres.port", &c.postgres.port, "Port of PostgreSQL's wire; 0: none"},
      {"postgres.max_session_memory_bytes", &c.postgres.max_session_memory_bytes,
       "Bytes that all sessions keep between statements"},
      {"shutdown.flush.timeout", Ignored{"300"},
       "jobs end with the server, and go on when it starts again"},
  };
  // clang-format on
}

void NoteIgnored(const Option& option, std::string_view name, std::string value,
                 ServerConfig* config) {
  const std::string_view usual = std::get<Ignored>(option.value).usual;
  if (value == usual) return;
  config->warnings.push_back(fmt::format("{} has no effect: {}", name, option.description));
  // The others may be secrets.
  if (!usual.empty()) config->ignored[std::string(option.key)] = std::move(value);
}

}  // namespace kalamdb::config

namespace kalamdb {

std::vector<Setting> ListSettings(ServerConfig config) {
  if (config.server.public_origin.empty()) {
    config.server.public_origin = fmt::format(
        "{}://localhost:{}", config.server.tls_cert.empty() ? "http" : "https", config.server.port);
  }
  std::vector<Setting> settings;
  for (const config::Option& option : config::OptionsOf(&config)) {
    if (option.traits.secret || (option.key.starts_with("cluster.") && !config.cluster.enabled)) {
      continue;
    }
    const auto add = [&]<typename T>(T value) {
      Setting setting{option.key, {}, std::string(option.description)};
      if constexpr (std::is_same_v<T, config::Ignored>) {
        if (value.usual.empty()) return;
        const auto given = config.ignored.find(std::string(option.key));
        setting.value = given == config.ignored.end() ? value.usual : given->second;
        setting.description.insert(0, "Has no effect: ");
      } else if constexpr (std::is_same_v<T, std::vector<std::string>*>) {
        setting.value = fmt::format("{}", fmt::join(*value, ", "));
      } else {
        setting.value = fmt::format("{}", *value);
      }
      settings.push_back(std::move(setting));
    };
    std::visit(add, option.value);
  }
  return settings;
}

}  // namespace kalamdb
