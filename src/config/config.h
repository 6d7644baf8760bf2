// server.toml and environment variables as one validated structure. Members carry the names of the
// keys (docs/configuration.md lists every key, its default and its effect). A new option needs a
// member here, with its default, and a row in options.cc.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/status.h"

namespace kalamdb {

struct ServerSection {
  std::string host = "127.0.0.1";
  uint16_t port = 8080;
  std::string public_origin;
  std::string tls_cert, tls_key;  // files; empty: no TLS
  unsigned workers = 0;           // 0: cores - 1, at least 1, at most 4
};

struct RocksDbSection {
  uint64_t block_cache_size = 2097152;
  int max_open_files = 512;
  int max_background_jobs = 4;
  bool sync_writes = true;
  // Not a key of the file: an operator sets it for one start, on the command line.
  bool accept_lost_writes = false;
};

struct StorageSection {
  std::string data_path = "./data";  // absolute after loading
  std::string shared_tables_template = "{namespace}/{tableName}";
  std::string user_tables_template = "{namespace}/{tableName}/{userId}";
  uint64_t request_timeout_secs = 60;
  uint64_t connect_timeout_secs = 10;
  uint64_t key_cache_bytes = 32 << 20;    // of rows that were read by their keys
  uint64_t remote_cache_bytes = 1 << 30;  // of files of object stores on this machine
  RocksDbSection rocksdb;
};

struct DatafusionSection {
  uint64_t memory_limit = 134217728;
  unsigned query_parallelism = 2;
};

struct MemorySection {
  uint64_t budget = 0;  // bytes of anonymous memory that the process may take; 0: no such bound
  // --- these have no keys of their own; a budget lowers them
  // By storage::Family: the catalog, rows, their orders, full-text indexes.
  uint64_t write_buffer_bytes[4] = {1 << 20, 4 << 20, 4 << 20, 4 << 20};
  uint64_t write_queue_bytes = 64 << 20;    // of rows that wait for the writer
  uint64_t live_inbox_bytes = 16 << 20;     // of changes that wait for one I/O thread
  uint64_t account_cache_bytes = 24 << 20;  // enough for 100 000 accounts with UUIDs as ids
  uint64_t live_filter_bytes = 1 << 30;     // of the large filters of all live queries
  uint64_t table_cache_bytes = 8 << 20;     // of table definitions
  uint64_t definitions_of_account_bytes = 32 << 20;  // of an ordinary account's tables in use
  uint64_t topic_cursor_bytes = 32 << 20;            // of consumer groups in their partitions
  unsigned most_workers = 64;                        // for statements that are not short
  uint64_t beside_analytics_bytes = 16 << 20;        // what datafusion.memory_limit does not count
  unsigned download_threads = 64;                    // for users, and as many for services
  uint64_t write_batch_bytes = 4 << 20;              // of the commands that are committed together
  // In a cluster: what one command may add to the log, and the newest entries that stay in memory.
  uint64_t log_command_bytes = 48 << 20;
  uint64_t log_cache_bytes = 4 << 20;
};

struct FlushSection {
  uint64_t check_interval_seconds = 60;
  uint64_t max_segments = 32;  // of an owner's part of a table; 0: any number
};

struct RetentionSection {
  int32_t default_deleted_retention_hours = 168;
  bool enable_dba_stats = true;
  uint64_t dba_stats_retention_days = 7;   // 0: for ever
  uint64_t audit_log_retention_days = 90;  // 0: for ever
};

struct StreamSection {
  uint64_t eviction_interval_seconds = 60;
};

struct TopicsSection {
  uint64_t visibility_timeout_secs = 60;
  uint64_t retention_check_seconds = 60;

  [[nodiscard]] int64_t retention_check_millis() const {
    return static_cast<int64_t>(retention_check_seconds) * 1000;
  }
};

struct WebSocketSection {
  uint64_t client_timeout_secs = 10;
  uint64_t auth_timeout_secs = 3;
  uint64_t heartbeat_interval_secs = 5;
  uint64_t slow_client_secs = 30;  // a full socket is closed with 1013 after this long
  uint64_t max_queued_bytes =
      262144;  // per connection; beyond it subscriptions lag and catch up from storage
  uint64_t max_snapshot_buffer_bytes =
      262144;                            // changes held per subscription while its snapshot is read
  uint64_t max_unsent_bytes = 64 << 20;  // of all clients together (base/send_memory.h)
};

struct RateLimitSection {
  uint32_t max_queries_per_sec = 1000;
  uint32_t max_messages_per_sec = 50;
  uint32_t max_subscriptions_per_user = 100;
  uint32_t max_signups_per_ip_per_hour = 20;
  uint32_t max_auth_requests_per_ip_per_sec = 20;
  uint32_t max_connections_per_ip = 100;        // WebSockets
  uint32_t max_http_connections_per_ip = 1000;  // 0: no limit
  bool limit_loopback_connections = false;
  uint32_t max_requests_per_ip_per_sec = 200;
  uint64_t request_body_limit_bytes = 10485760;
  uint64_t ban_duration_seconds = 300;
  bool enable_connection_protection = true;
  uint64_t cache_max_entries = 1000;
  uint64_t cache_ttl_seconds = 600;
};

// The listener for clients of PostgreSQL.
struct PostgresSection {
  uint16_t port = 0;                              // of server.host; 0: there is none
  uint64_t max_session_memory_bytes = 268435456;  // that all sessions keep between statements
};

// Signs tokens that are trusted beside the server's own (OpenID Connect).
struct TrustedIssuer {
  std::string url;        // `iss` of its tokens
  std::string client_id;  // the audience that tokens must name (`aud`); empty: any
};

// The issuer at which users of the web page log in.
struct OidcSection {
  bool enabled = false;
  std::string display_name = "OpenID Connect";
  std::string issuer, client_id, client_secret;
  std::vector<std::string> scopes = {"openid", "email"};
};

struct AuthConfig {
  std::string root_password;
  std::string jwt_secret;  // empty: the server makes one
  std::vector<std::string> jwt_trusted_issuers;
  OidcSection oidc;
  // Whether a user of a trusted issuer gets an account with the first token, and with which role.
  bool auto_provision = false;
  std::string default_role = "user";
  std::vector<TrustedIssuer> issuers;  // of all the sections; made when the file is read
  int64_t jwt_expiry_hours = 24;
  bool cookie_secure = true;
  uint32_t bcrypt_cost = 12;
  bool enforce_password_complexity = false;
  bool allow_remote_setup = false;
  std::string signup = "off";  // or "invite", "open"
  bool scram_secrets = false;  // are made with new passwords; no key: [postgres] is what needs them
};

struct JobsSection {
  uint32_t max_concurrent = 10;
  uint32_t max_retries = 3;
  uint64_t retry_backoff_ms = 100;
};

struct ExecutionSection {
  uint64_t handler_timeout_seconds = 30;
  uint32_t max_parameters = 50;
  uint64_t max_parameter_size_bytes = 524288;
  uint64_t max_write_bytes = 67108864;
  uint64_t max_user_writes = 2000;
  uint64_t memory_limit = 100663296;
  uint64_t sql_plan_cache_max_entries = 200;
  uint64_t sql_plan_cache_ttl_seconds = 900;
  uint64_t sql_plan_cache_max_bytes = 1048576;
};

struct LimitsSection {
  uint64_t max_query_limit = 0;
  uint64_t default_query_limit = 0;
  uint64_t max_tables_per_namespace =
      1000;  // for accounts that are not administrators; 0: no bound
};

struct PerformanceSection {
  uint64_t keepalive_timeout = 75;
  uint64_t max_connections = 25000;
  int backlog = 4096;
  unsigned worker_max_blocking_threads = 32;
  uint64_t client_request_timeout = 5;
  uint64_t client_disconnect_timeout = 2;
  uint64_t max_request_memory_bytes = 134217728;  // bodies of all requests together
};

struct CorsSection {
  std::vector<std::string> allowed_origins;
  std::vector<std::string> allowed_methods = {"GET", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"};
  std::vector<std::string> allowed_headers = {"Authorization", "Content-Type", "Accept", "Origin",
                                              "X-Requested-With"};
  std::vector<std::string> expose_headers;
  bool allow_credentials = false;
  uint64_t max_age = 3600;
};

struct SecuritySection {
  std::vector<std::string> trusted_proxy_ranges;
  uint64_t max_ws_message_size = 1048576;
  bool strict_ws_origin_check = false;
  uint64_t max_request_body_size = 10485760;
  CorsSection cors;
};

struct FilesSection {
  uint64_t max_size_bytes = 26214400;
  uint64_t max_files_per_request = 20;
  uint64_t max_files_per_folder = 5000;
  std::vector<std::string> allowed_mime_types;
};

struct OtlpSection {
  bool enabled = false;
  std::string endpoint = "http://127.0.0.1:4318";  // "/v1/traces" and "/v1/logs" follow
  std::string protocol = "http";
  std::string service_name = "kalamdb-server";
  uint64_t timeout_ms = 3000;
};

struct LoggingSection {
  std::string level = "info";
  std::string logs_path = "./logs";  // absolute after loading
  bool log_to_console = true;
  std::string format = "compact";
  uint64_t slow_query_threshold_ms = 1200;
  uint64_t max_file_bytes = 64 << 20;  // 0: any
  unsigned max_files = 4;              // former ones, beside the one that is written
  OtlpSection otlp;
};

struct ClusterSection {
  struct Peer {
    uint64_t node_id = 0;
    std::string api_addr;
  };
  bool enabled = false;  // there is a [cluster] section
  std::string cluster_id = "cluster";
  uint64_t node_id = 0;
  std::string api_addr;  // URL at which others reach this node
  bool allow_http = false;
  std::vector<Peer> peers;
  uint32_t heartbeat_interval_ms = 125;
  uint32_t voters = 3;
  uint32_t erasure_delay_secs = 600;
  uint32_t catch_up_mb_per_sec = 32;
  std::string zone;
  bool shared_directories = false;
};

struct ServerConfig {
  uint64_t transaction_timeout_secs = 300;
  uint64_t max_transaction_buffer_bytes = 104857600;
  ServerSection server;
  StorageSection storage;
  MemorySection memory;
  DatafusionSection datafusion;
  FlushSection flush;
  RetentionSection retention;
  StreamSection stream;
  TopicsSection topics;
  WebSocketSection websocket;
  RateLimitSection rate_limit;
  AuthConfig auth;
  JobsSection jobs;
  ExecutionSection execution;
  LimitsSection limits;
  PerformanceSection performance;
  SecuritySection security;
  FilesSection files;
  LoggingSection logging;
  ClusterSection cluster;
  PostgresSection postgres;
  // Warnings to log at start-up, e.g. about options without effect. One line each.
  std::vector<std::string> warnings;
  // Values that were given to options without effect, by key, for ListSettings.
  std::map<std::string, std::string> ignored;

  // cores - 1, within 1 and 4, unless `server.workers` says otherwise.
  [[nodiscard]] unsigned io_threads() const;
  // Whether clients from other machines can reach the HTTP address.
  [[nodiscard]] bool exposed() const;
};

struct Setting {
  std::string_view name;
  std::string value, description;
};
// The value of every option that is no secret.
std::vector<Setting> ListSettings(ServerConfig config);

// The environment of this process, for LoadConfig.
std::map<std::string, std::string> ReadEnvironment();

// Reads the file, applies the environment (`environ` as name=value pairs, so that tests need not
// touch the process), validates. The error's message is the whole FATAL line of
// docs/configuration.md without "FATAL: ".
Result<ServerConfig> LoadConfig(const std::string& path,
                                const std::map<std::string, std::string>& environment);

}  // namespace kalamdb
