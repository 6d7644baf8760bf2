// The one list of options that this build accepts and that change nothing in it. Whoever sets one
// is told so when the server starts. A room that learns to obey an option takes it off the list.
#include <fmt/format.h>

#include <string_view>

#include "config/raw_config.h"

namespace kalamdb::config {

namespace {

struct NoEffect {
  std::string_view key;  // a whole section when it ends with a dot
  std::string_view why;
};

constexpr NoEffect kNoEffect[] = {
    {"server.api_version", "routes always begin with /v1"},
    {"server.enable_http2", "only HTTP/1.1 is served"},
    {"server.ui_path", "the page is part of the program, at /ui"},
    {"storage.rocksdb.disable_wal", "the write-ahead log is always on"},
    {"storage.rocksdb.compact_on_startup", "compaction runs by itself"},
    {"storage.rocksdb.cf_profiles.", "memtables have fixed bounds"},
    {"datafusion.max_partitions", "datafusion.query_parallelism bounds the threads of a query"},
    {"datafusion.batch_size", "the analytical engine chooses its own batches"},
    {"flush.default_row_limit", "a table without a flush policy is flushed by command"},
    {"flush.default_time_interval", "a table without a flush policy is flushed by command"},
    {"flush.flush_batch_size", "rows are moved in small commits of fixed size"},
    {"manifest_cache.",
     "what segments there are is read from the store, which has a cache of its own"},
    {"stream.default_ttl_seconds", "a STREAM table names its own time to live"},
    {"stream.default_max_buffer", "subscribers have a queue of bytes, not of events"},
    {"auth.min_password_length", "the least length is 8"},
    {"auth.max_password_length", "bcrypt reads 72 bytes of a password"},
    {"auth.pg_auth_token", "there is no bridge for the pg_kalam extension"},
    {"auth.local.enabled", "login by password is always on"},
    {"user_management.", "dropped users are kept"},
    {"jobs.wal_cleanup_interval_seconds", "logs go with the memtables that they are for"},
    {"limits.max_message_size", "security.max_ws_message_size bounds messages"},
    {"performance.request_timeout", "execution.handler_timeout_seconds bounds statements"},
    {"performance.tokio_worker_threads", "server.workers sets the number of I/O threads"},
    {"performance.max_header_size", "a request head may have 32 KiB"},
    {"security.cors.allow_private_network", "no answer asks for it"},
    {"files.staging_path", "uploads wait in tmp/ of storage.data_path"},
    {"logging.targets.", "logging.level is the level of every target"},
    {"rpc_tls.enabled", "nodes reach each other at cluster.api_addr, with the TLS of the server"},
    {"shutdown.flush.timeout", "jobs end with the server, and go on when it starts again"},
};

const NoEffect* Find(std::string_view key) {
  for (const NoEffect& entry : kNoEffect) {
    if (entry.key == key || (entry.key.ends_with('.') && key.starts_with(entry.key))) return &entry;
  }
  return nullptr;
}

}  // namespace

void WarnAboutOptionsWithoutEffect(RawConfig* raw) {
  std::vector<std::string>* warnings = &raw->server.warnings;
  for (std::string key : raw->notes.changed) {
    if (key.starts_with("authentication.")) key.replace(0, 14, "auth");
    const NoEffect* entry = Find(key);
    if (entry == nullptr) continue;
    warnings->push_back(fmt::format("{} has no effect: {}", key, entry->why));
  }
  constexpr size_t kMostUnknown = 50;
  size_t shown = 0;
  for (const std::string& key : raw->notes.unknown) {
    if (shown++ == kMostUnknown) {
      warnings->push_back(fmt::format("{} more unknown options are ignored",
                                      raw->notes.unknown.size() - kMostUnknown));
      break;
    }
    warnings->push_back(fmt::format("unknown option {} is ignored", key));
  }
}

}  // namespace kalamdb::config
