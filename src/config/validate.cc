// The rules that make the server refuse to start.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/ascii.h"
#include "base/ip_address.h"
#include "config/ip_range.h"
#include "config/raw_config.h"
#include "config/storage_template.h"

namespace kalamdb::config {

namespace {

constexpr std::string_view kLevels[] = {"error", "warn", "info", "debug", "trace"};
constexpr std::string_view kFormats[] = {"compact", "pretty", "json"};
constexpr std::string_view kPlaceholderSecrets[] = {
    "CHANGE_ME_IN_PRODUCTION",
    "kalamdb-dev-secret-key-change-in-production",
    "your-secret-key-at-least-32-chars-change-me-in-production",
    "the same random text on every node",
    "test",
    "secret",
    "password"};
constexpr size_t kMinSecretBytes = 32;

Status Refuse(std::string reason) { return {ErrorCode::kInvalidInput, std::move(reason)}; }

Status CheckServer(ServerSection* server) {
  if (server->port == 0) return Refuse("Server port cannot be 0");
  if (Trim(server->host).empty()) return Refuse("server.host cannot be empty");
  std::string_view origin = Trim(server->public_origin);
  while (origin.ends_with('/')) origin.remove_suffix(1);
  const bool with_scheme = origin.starts_with("http://") || origin.starts_with("https://");
  if (!Trim(server->public_origin).empty() && !with_scheme) {
    return Refuse("server.public_origin must start with http:// or https://");
  }
  server->public_origin = std::string(origin);
  if (server->tls_cert.empty() != server->tls_key.empty()) {
    return Refuse(
        "server.tls_cert and server.tls_key belong together: the server needs both files");
  }
  return {};
}

// Whether a part of a password could be taken for the host: it would go to a name server, and into
// the log.
bool HasAmbiguousUserInfo(std::string_view url) {
  if (const size_t scheme = url.find("://"); scheme != url.npos) url.remove_prefix(scheme + 3);
  const size_t at = url.rfind('@');
  return at != url.npos && url.find_first_of("@/?#") < at;
}

Status CheckPath(std::string_view key, std::string_view path) {
  if (path.empty()) return Refuse(fmt::format("{} cannot be empty", key));
  if (!path.starts_with('~')) return {};
  return Refuse(fmt::format("{}: '~' is not expanded; write the whole path", key));
}

Status CheckLogging(const LoggingSection& logging) {
  const OtlpSection& otlp = logging.otlp;
  if (otlp.enabled && otlp.protocol != "http") {
    return Refuse(
        fmt::format("logging.otlp.protocol '{}' is not supported: set http, and the port "
                    "that the collector has for it (4318)",
                    otlp.protocol));
  }
  if (otlp.enabled && HasAmbiguousUserInfo(otlp.endpoint)) {
    return Refuse(
        "logging.otlp.endpoint: percent-encode @, /, ? and # in the name and the password, and @ "
        "in the path");
  }
  constexpr std::string_view kChoice = "Must be one of: error, warn, info, debug, trace";
  if (!IsOneOf(logging.level, kLevels)) {
    return Refuse(fmt::format("Invalid log level '{}'. {}", logging.level, kChoice));
  }
  if (!IsOneOf(logging.format, kFormats)) {
    return Refuse(fmt::format("Invalid log format '{}'. Must be one of: compact, pretty, json",
                              logging.format));
  }
  KDB_RETURN_IF_ERROR(CheckPath("logging.logs_path", logging.logs_path));
  return {};
}

Status CheckLimits(const LimitsSection& limits) {
  if (limits.max_query_limit != 0 && limits.default_query_limit > limits.max_query_limit) {
    return Refuse(fmt::format("default_query_limit ({}) cannot exceed max_query_limit ({})",
                              limits.default_query_limit, limits.max_query_limit));
  }
  return {};
}

Status CheckStorage(StorageSection* storage) {
  KDB_RETURN_IF_ERROR(CheckPath("storage.data_path", storage->data_path));
  KDB_ASSIGN_OR_RETURN(storage->shared_tables_template,
                       NormalizeSharedTemplate(storage->shared_tables_template));
  KDB_ASSIGN_OR_RETURN(storage->user_tables_template,
                       NormalizeUserTemplate(storage->user_tables_template));
  return {};
}

Status CheckProxyRanges(std::vector<std::string>* ranges) {
  std::vector<std::string> kept;
  for (const std::string& range : *ranges) {
    const std::string_view text = Trim(range);
    if (text.empty()) continue;
    if (!IpRange::Parse(text)) {
      return Refuse(
          fmt::format("Invalid security.trusted_proxy_ranges configuration: '{}' is "
                      "neither an IP address nor a CIDR range",
                      text));
    }
    kept.emplace_back(text);
  }
  *ranges = std::move(kept);
  return {};
}

Status CheckExposure(ServerConfig* config) {
  if (!config->exposed()) return {};
  bool any = false;
  bool everyone = false;
  for (const std::string& origin : config->security.cors.allowed_origins) {
    any = any || !Trim(origin).empty();
    everyone = everyone || Trim(origin) == "*";
  }
  if (!any) {
    return Refuse(
        "Non-localhost HTTP exposure requires security.cors.allowed_origins to be configured "
        "(empty is not allowed)");
  }
  if (everyone) {
    config->warnings.push_back(
        "SECURITY: security.cors.allowed_origins contains '*': pages of any origin may use this "
        "server from the browsers of its users");
  }
  return {};
}

// Builds the list of trusted issuers.
Status CheckIssuers(AuthConfig* auth, std::vector<std::string>* warnings) {
  const OidcSection& oidc = auth->oidc;
  if (oidc.enabled && (oidc.issuer.empty() || oidc.client_id.empty())) {
    return Refuse("auth.oidc.enabled needs auth.oidc.issuer and auth.oidc.client_id");
  }
  if (auth->default_role != "user" && auth->default_role != "service" &&
      auth->default_role != "dba") {
    return Refuse(fmt::format("auth.oidc.default_role ('{}') must be user, service or dba",
                              auth->default_role));
  }
  const std::vector<TrustedIssuer> known = std::move(auth->issuers);
  auth->issuers.clear();
  if (oidc.enabled) auth->issuers.push_back({oidc.issuer, oidc.client_id});
  for (const std::string& url : auth->jwt_trusted_issuers) {
    const auto is_this = [&url](const TrustedIssuer& issuer) { return issuer.url == url; };
    if (url == "kalamdb" || std::ranges::any_of(auth->issuers, is_this)) continue;
    const auto at = std::ranges::find_if(known, is_this);
    auth->issuers.push_back({url, at == known.end() ? std::string() : at->client_id});
  }
  for (const TrustedIssuer& issuer : auth->issuers) {
    if (issuer.client_id.empty()) {
      warnings->push_back(
          fmt::format("SECURITY: tokens of {} are trusted whomever they are for: name the client "
                      "in [auth.oidc]",
                      issuer.url));
    }
    if (issuer.url.starts_with("http://")) {
      warnings->push_back(fmt::format(
          "SECURITY: the keys of {} come unencrypted: whoever is on the way can log in as anybody",
          issuer.url));
    }
  }
  return {};
}

Status CheckAuth(ServerConfig* config) {
  KDB_RETURN_IF_ERROR(CheckIssuers(&config->auth, &config->warnings));
  const AuthConfig& auth = config->auth;
  if (auth.jwt_expiry_hours < 1) return Refuse("auth.jwt_expiry_hours must be at least 1");
  if (auth.bcrypt_cost < 4 || auth.bcrypt_cost > 20) {
    return Refuse(fmt::format("auth.bcrypt_cost ({}) must be between 4 and 20", auth.bcrypt_cost));
  }
  if (auth.signup != "off" && auth.signup != "invite" && auth.signup != "open") {
    return Refuse(fmt::format("auth.signup ('{}') must be off, invite or open", auth.signup));
  }
  if (auth.jwt_secret.empty()) return {};
  const bool placeholder = IsOneOf(auth.jwt_secret, kPlaceholderSecrets);
  if (!placeholder && auth.jwt_secret.size() >= kMinSecretBytes) return {};
  const std::string what =
      placeholder ? std::string("auth.jwt_secret is a known placeholder")
                  : fmt::format("auth.jwt_secret has less than {} characters", kMinSecretBytes);
  if (config->exposed()) {
    return Refuse(
        fmt::format("{}: anybody could sign tokens for a server that other machines reach. Set "
                    "KALAMDB_JWT_SECRET to a random text",
                    what));
  }
  config->warnings.push_back(fmt::format(
      "SECURITY: {}: tokens can be forged. Set KALAMDB_JWT_SECRET to a random text", what));
  return {};
}

// https://host:port, or http:// when the host is this machine or the network is known to be safe.
Status CheckNodeAddress(std::string_view whose, std::string_view address, bool allow_http) {
  const bool tls = address.starts_with("https://");
  if (!tls && !address.starts_with("http://")) {
    return Refuse(
        fmt::format("Invalid cluster configuration: {} has to be a URL, with http:// or "
                    "https://, not '{}'",
                    whose, address));
  }
  const std::string_view name = HostOf(address);
  if (name.empty() || name == "0.0.0.0" || name == "[::]") {
    return Refuse(fmt::format(
        "Invalid cluster configuration: {} has to be an address that other nodes can reach",
        whose));
  }
  if (tls || allow_http || IsLoopbackHost(name)) return {};
  return Refuse(
      fmt::format("Invalid cluster configuration: {} is on another machine, and nodes show each "
                  "other a key: it has to begin with https://",
                  whose));
}

// The limit of one write: while it is sent, the followers get no other message from their leader.
constexpr uint64_t kMostClusterWriteBytes = 16 << 20;

Status CheckCluster(ServerConfig* config) {
  ClusterSection& c = config->cluster;
  config->execution.max_write_bytes =
      std::min(config->execution.max_write_bytes, kMostClusterWriteBytes);
  const std::string problem = "Invalid cluster configuration: ";
  if (config->auth.jwt_secret.empty()) {
    return Refuse(problem + "auth.jwt_secret has to be set, to the same text on all nodes");
  }
  if (c.cluster_id.empty()) return Refuse(problem + "cluster_id is empty");
  if (c.zone.size() > 64 ||
      std::ranges::any_of(c.zone, [](char b) { return b < '!' || b > '~'; })) {
    return Refuse(problem + "zone has at most 64 ASCII characters, and no blank");
  }
  if (c.api_addr.empty()) {
    c.api_addr = fmt::format("{}://{}", config->server.tls_cert.empty() ? "http" : "https",
                             HostAndPort(config->server.host, config->server.port));
  }
  KDB_RETURN_IF_ERROR(CheckNodeAddress("api_addr", c.api_addr, c.allow_http));
  std::set<uint64_t> ids = {c.node_id};
  for (const ClusterSection::Peer& peer : c.peers) {
    if (!ids.insert(peer.node_id).second) {
      return Refuse(problem + fmt::format("two nodes have the id {}", peer.node_id));
    }
    KDB_RETURN_IF_ERROR(CheckNodeAddress(fmt::format("api_addr of node {}", peer.node_id),
                                         peer.api_addr, c.allow_http));
  }
  return {};
}

// Other limits take 0 for "no limit".
void WarnOfZeroLimits(ServerConfig* config) {
  const auto& rate = config->rate_limit;
  const std::pair<const char*, bool> limits[] = {
      {"rate_limit.max_queries_per_sec", rate.max_queries_per_sec == 0},
      {"rate_limit.max_messages_per_sec", rate.max_messages_per_sec == 0},
      {"rate_limit.max_auth_requests_per_ip_per_sec", rate.max_auth_requests_per_ip_per_sec == 0},
      {"rate_limit.max_requests_per_ip_per_sec", rate.max_requests_per_ip_per_sec == 0},
      {"rate_limit.request_body_limit_bytes", rate.request_body_limit_bytes == 0},
      {"rate_limit.max_subscriptions_per_user", rate.max_subscriptions_per_user == 0},
      {"security.max_ws_message_size", config->security.max_ws_message_size == 0},
      {"execution.max_write_bytes", config->execution.max_write_bytes == 0},
      {"execution.max_parameters", config->execution.max_parameters == 0},
      {"execution.max_parameter_size_bytes", config->execution.max_parameter_size_bytes == 0},
      {"transaction_timeout_secs", config->transaction_timeout_secs == 0},
      {"max_transaction_buffer_bytes", config->max_transaction_buffer_bytes == 0},
      {"performance.max_connections", config->performance.max_connections == 0},
      {"performance.client_request_timeout", config->performance.client_request_timeout == 0}};
  for (const auto& [key, is_zero] : limits) {
    if (!is_zero) continue;
    config->warnings.push_back(fmt::format(
        "{} is 0, which allows nothing where it applies; it does not mean 'no limit'", key));
  }
}

}  // namespace

Status Validate(RawConfig* raw) {
  ServerConfig* config = &raw->server;
  if (config->cluster.enabled) KDB_RETURN_IF_ERROR(CheckCluster(config));
  KDB_RETURN_IF_ERROR(CheckServer(&config->server));
  KDB_RETURN_IF_ERROR(CheckLogging(config->logging));
  KDB_RETURN_IF_ERROR(CheckLimits(config->limits));
  KDB_RETURN_IF_ERROR(CheckStorage(&config->storage));
  KDB_RETURN_IF_ERROR(CheckProxyRanges(&config->security.trusted_proxy_ranges));
  KDB_RETURN_IF_ERROR(CheckExposure(config));
  WarnOfZeroLimits(config);
  if (config->topics.visibility_timeout_secs == 0 || config->topics.retention_check_seconds == 0) {
    return Refuse(
        "topics.visibility_timeout_secs and topics.retention_check_seconds must be at least 1");
  }
  if (config->files.max_files_per_folder == 0 || config->files.max_files_per_request > 1000) {
    return Refuse(
        "files.max_files_per_folder must be at least 1, and files.max_files_per_request at most "
        "1000");
  }
  return CheckAuth(config);
}

}  // namespace kalamdb::config
