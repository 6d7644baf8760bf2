#include "cli/doctor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <map>
#include <sstream>
#include <vector>

#include "base/logging.h"
#include "cli/connect.h"
#include "cli/doctor_report.h"
#include "client/json.h"
#include "client/socket.h"
#include "client/text.h"
#include "config/certificate.h"
#include "config/config.h"

namespace kalamdb::cli {
namespace {

constexpr std::string_view kInstalledConfig = "/etc/kalamdb/server.toml";
constexpr int64_t kDay = 86400;
constexpr int64_t kCertificateDays = 14;
constexpr double kLittleDisk = 0.1;
constexpr int64_t kClockSeconds = 5;
constexpr int64_t kWrongClockSeconds = 300;
constexpr size_t kShownLines = 3;
constexpr int64_t kLongStatementSeconds = 2;
constexpr int64_t kLongTransactionMillis = 60'000;

std::string Size(uint64_t bytes) {
  return bytes >= (uint64_t{1} << 30)
             ? fmt::format("{:.1f} GiB", static_cast<double>(bytes) / (1 << 30))
             : fmt::format("{:.0f} MiB", static_cast<double>(bytes) / (1 << 20));
}

// ---- the configuration

// `which`: "The certificate server.crt".
void ReportCertificate(std::string_view which, const Certificate& certificate, Report* report) {
  std::string names = certificate.names;  // a stranger may have written them
  std::replace_if(names.begin(), names.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  const std::string what = fmt::format("{} is for {}", which, names);
  const int64_t left = certificate.expires_seconds - std::time(nullptr);
  const std::string days = fmt::format("{} day{}", left / kDay, left / kDay == 1 ? "" : "s");
  if (!report->IsNew("certificate " + certificate.fingerprint)) {
    return report->Good(fmt::format("{} is the configured one, for {}", which, names));
  }
  if (!report->IsNew("a certificate")) {
    report->Note(fmt::format("{} is not the configured one", which),
                 "Unless a proxy shows it, the server could not read the files; its log says why.");
  }
  if (left < 0) {
    report->Bad(what + " and has expired",
                "Renew it; a running server reads the new files within seconds.");
  } else if (left / kDay < kCertificateDays) {
    report->Note(fmt::format("{} and expires in {}", what, days), "Check the tool that renews it.");
  } else {
    report->Good(fmt::format("{} and lasts {}", what, days));
  }
}

void LookAtCertificate(const ServerSection& server, Report* report) {
  if (server.tls_cert.empty()) return;
  const Result<Certificate> certificate = ReadCertificate(server.tls_cert, server.tls_key);
  if (!certificate.ok()) {
    return report->Bad(certificate.status().message(),
                       "Correct the files; a running server reads them again within seconds.");
  }
  report->Good("The certificate and its key fit");
  ReportCertificate("The certificate " + server.tls_cert, *certificate, report);
}

std::optional<ServerConfig> LookAtConfig(const std::string& given, Report* report) {
  report->Part("Configuration");
  std::string path = given;
  for (const std::string_view usual : {std::string_view("server.toml"), kInstalledConfig}) {
    if (path.empty() && access(std::string(usual).c_str(), F_OK) == 0) path = usual;
  }
  if (path.empty()) {
    report->Note("There is no server.toml here", "Name it to have it looked at: kalam doctor FILE");
    return std::nullopt;
  }
  // Relative paths in it are those of a server that runs beside it.
  std::error_code ignored;
  const std::filesystem::path file = std::filesystem::absolute(path, ignored);
  std::filesystem::current_path(file.parent_path(), ignored);
  Result<ServerConfig> config = LoadConfig(file, ReadEnvironment());
  if (!config.ok()) {
    report->Bad(config.status().message(), "The server does not start with it.");
    return std::nullopt;
  }
  report->Good(fmt::format("{} can be read", path));
  for (const std::string& warning : config->warnings) report->Note(warning);
  LookAtCertificate(config->server, report);
  return config.Take();
}

// ---- the data directory

void ReportDisk(std::string_view what, uint64_t free, uint64_t total, Report* report) {
  if (total == 0) return;
  const std::string line = fmt::format("{} free for {}", Size(free), what);
  const double share = static_cast<double>(free) / static_cast<double>(total);
  constexpr uint64_t kRoomToWork = 256 << 20;  // for logs, and for files that are rewritten
  const bool roomy = share >= kLittleDisk && free >= kRoomToWork;
  const bool full = share < kLittleDisk / 10 || free < kRoomToWork / 8;
  // Disks of one size and one state count as one; the free bytes change from one look to the next.
  if (!report->IsNew(fmt::format("disk {} {} {}", total, roomy, full))) return;
  if (roomy) return report->Good(line);
  const std::string_view advice =
      "Make room: old backups, old logs, files of other programs. A full disk refuses writes and "
      "loses nothing.";
  full ? report->Bad(line, advice) : report->Note(line, advice);
}

void LookAtDisk(std::string_view what, const std::string& directory, Report* report) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory, error);
  if (error) return;
  ReportDisk(fmt::format("{} ({})", what, directory), space.available, space.capacity, report);
}

// The last few distinct log lines of one level.
std::vector<std::string> LastOf(const std::vector<std::string>& lines, std::string_view level) {
  std::vector<std::string> found;
  std::set<std::string> known;
  for (auto line = lines.rbegin(); line != lines.rend() && found.size() < kShownLines; ++line) {
    const size_t at = line->find(level);
    // A level stands before the message, in which a client may have put the same word.
    if (at <= line->find(' ') && at != std::string::npos && known.insert(line->substr(at)).second)
      found.push_back(*line);
  }
  std::reverse(found.begin(), found.end());
  return found;
}

void LookAtLog(const LoggingSection& logging, Report* report) {
  const bool json = logging.format == "json";
  const std::string path = LogPath(logging.logs_path, json);
  if (access(path.c_str(), R_OK) != 0) {
    if (errno == ENOENT) {
      return report->Note(fmt::format("The log {} does not exist", path),
                          "The server makes it for its next line, if its directory exists.");
    }
    return report->Note(fmt::format("The log {} cannot be read", path),
                        "Run this as the user of the server, or as root.");
  }
  std::istringstream log(ReadLogEnd(path));
  std::vector<std::string> lines;
  for (std::string line; std::getline(log, line);) lines.push_back(std::move(line));
  const std::vector<std::string> errors = LastOf(lines, json ? R"("level":"ERROR")" : " ERROR ");
  const std::vector<std::string> warnings = LastOf(lines, json ? R"("level":"WARN")" : " WARN ");
  if (errors.empty()) report->Good(fmt::format("No errors at the end of {}", path));
  const auto show = [&](std::string_view what, const std::vector<std::string>& found) {
    if (found.empty()) return;
    report->Note(fmt::format("{} at the end of {}; the last:", what, path));
    for (const std::string& line : found) PrintLine("      " + line);
  };
  show("Errors", errors);
  show("Warnings", warnings);
}

void LookAtData(const ServerConfig& config, Report* report) {
  report->Part("Data");
  const std::string& data = config.storage.data_path;
  std::error_code error;
  if (!std::filesystem::exists(data, error)) {
    return error ? report->Bad(fmt::format("{}: {}", data, error.message()),
                               "Run this as the user of the server, or as root.")
                 : report->Note(fmt::format("{} does not exist", data),
                                "The server makes it when it starts for the first time.");
  }
  if (access(data.c_str(), R_OK | W_OK | X_OK) != 0) {
    report->Note(fmt::format("This user may not write to {}: {}", data, std::strerror(errno)),
                 "Right if the server runs as another user; else give it the directory (chown).");
  } else {
    report->Good(fmt::format("{} has the permissions that it needs", data));
  }
  const bool restores = std::filesystem::exists(data + "/restore/COMPLETE", error);
  if (restores && std::filesystem::exists(data + "/restore/FORMAT", error)) {
    report->Note("A backup is staged: the next start replaces the data with it",
                 fmt::format("To cancel that, delete {}/restore.", data));
  } else if (restores) {
    report->Note("A backup has replaced the data, and the start that did it has not finished",
                 "Start the server again, and leave the directory as it is.");
  }
  LookAtDisk("data", data, report);
  LookAtDisk("the log", config.logging.logs_path, report);
  LookAtLog(config.logging, report);
}

// ---- the server

class Server {
 public:
  explicit Server(Context* context) : session_(*context->session) {}
  // The answer to a query, as one table. Nothing: it has failed, and failure() says why.
  std::optional<client::SqlResult> Ask(std::string_view sql) {
    Result<client::SqlReply> reply = session_.Execute(sql);
    failure_ = reply.ok() ? reply->ToStatus() : reply.status();
    http_status_ = reply.ok() ? reply->http_status : 0;
    if (!failure_.ok() || reply->results.empty()) return std::nullopt;
    return std::move(reply->results.front());
  }
  [[nodiscard]] const Status& failure() const { return failure_; }
  // Whether the last query has failed because of the token.
  [[nodiscard]] bool refused_token() const {
    return http_status_ == 401 || failure_.code() == ErrorCode::kUnauthorized;
  }

 private:
  client::Session& session_;
  Status failure_;
  int http_status_ = 0;
};

double NumberOf(const std::map<std::string, std::string>& stats, const std::string& name) {
  const auto at = stats.find(name);
  double value = 0;
  if (at != stats.end()) {
    std::from_chars(at->second.data(), at->second.data() + at->second.size(), value);
  }
  return value;
}

struct Sign {
  const char* stat;
  const char* what;  // before the number
  const char* advice;
  bool bad;
  const char* verdict = nullptr;
};
constexpr const char* kClockVerdict =
    "The clock has jumped: users may be logged out, and new rows may have wrong times. Check the "
    "clock first.";
constexpr Sign kSigns[] = {
    {"rocksdb_background_errors", "Errors of the disk",
     "Check its free space and the kernel's log (dmesg). The server writes again by itself when "
     "it can. If its log names a damaged file, restore a backup into an empty data directory.",
     true},
    {"clock_regressions", "Backward jumps of the clock",
     "The log says when and by how much. Tokens from before the jump are refused until the clock "
     "catches up; their users must log in again.",
     false, kClockVerdict},
    {"clock_leaps", "Forward jumps of the clock",
     "The log says when and by how much. Compare date -u with another machine's: this clock "
     "decides when tokens expire and old rows are removed.",
     false, kClockVerdict},
    {"jobs_failed", "Failed background jobs",
     "SELECT * FROM system.jobs WHERE status = 'failed' says why.", false},
    {"slow_clients_closed", "Clients that were disconnected because they did not read",
     "The log names them; system.live lists those that are connected.", false}};

void LookAtStats(Server* server, Report* report) {
  const auto answer = server->Ask("SELECT metric_name, metric_value FROM system.stats LIMIT 10000");
  if (!answer) {
    return report->Note("Only administrators are told more",
                        "Log in as one: kalam doctor --user root");
  }
  if (answer->truncated) {
    return report->Note("The server's figures were not checked",
                        "limits.max_query_limit cuts them.");
  }
  std::map<std::string, std::string> stats;
  const size_t rows = answer->rows() == nullptr ? 0 : answer->rows()->size();
  for (size_t i = 0; i < rows; ++i) stats[answer->Text(i, 0)] = answer->Text(i, 1);
  report->Good(
      fmt::format("Up for {:.1f} hours; {} resident, {:.0f} connections, {:.0f} live queries",
                  NumberOf(stats, "server_uptime_seconds") / 3600,
                  Size(static_cast<uint64_t>(NumberOf(stats, "memory_rss_bytes"))),
                  NumberOf(stats, "active_connections"), NumberOf(stats, "active_subscriptions")));
  if (const auto budget = static_cast<uint64_t>(NumberOf(stats, "memory_budget_bytes"))) {
    const auto used = static_cast<uint64_t>(NumberOf(stats, "memory_physical_footprint_bytes"));
    report->Good(fmt::format("{} of a memory budget of {} are in use; pages of files do not count",
                             Size(used), Size(budget)));
  }
  for (const Sign& sign : kSigns) {
    const double count = NumberOf(stats, sign.stat);
    if (count == 0) continue;
    const std::string what = fmt::format("{}: {:.0f}", sign.what, count);
    if (sign.verdict != nullptr) report->set_verdict(sign.verdict);
    sign.bad ? report->Bad(what, sign.advice) : report->Note(what, sign.advice);
  }
  ReportDisk("the server's data", static_cast<uint64_t>(NumberOf(stats, "disk_free_bytes")),
             static_cast<uint64_t>(NumberOf(stats, "disk_total_bytes")), report);
}

// Needs no login, which a cluster without a leader cannot give. Only a local node answers.
void LookAtLeader(Context* context, Report* report) {
  const Result<client::HttpResponse> health = context->session->Get("/v1/api/cluster/health");
  if (!health.ok() || health->status != 200) return;
  const Result<boost::json::value> document = client::ParseJson(health->body);
  if (!document.ok() || !document->is_object()) return;
  if (client::StringMember(document->get_object(), "status") != "degraded") {
    const boost::json::value* const leads = document->get_object().if_contains("is_leader");
    if (leads == nullptr || *leads != false) return;
    return report->Note("This node follows, so the figures below are those of its leader",
                        "/metrics and /metrics/memory of this node have its own.");
  }
  report->IsNew("no leader");
  report->Bad("This node knows no leader of its cluster, and answers SQL only about itself",
              "More than half of the voters must run and reach each other; standbys do not count. "
              "Its log names the nodes that it does not reach. If they are lost for good, see "
              "docs/cluster.md.");
}

void LookAtNodes(Server* server, Report* report) {
  const auto answer = server->Ask(
      "SELECT node_id, api_addr, status, role FROM system.cluster WHERE status <> 'active'");
  if (!answer || answer->rows() == nullptr) return;
  for (size_t i = 0; i < answer->rows()->size(); ++i) {
    report->Note(fmt::format("Node {} at {} is {}", answer->Text(i, 0), answer->Text(i, 1),
                             answer->Text(i, 2)),
                 fmt::format("{} Run this on that machine. If that node runs, the leader's log "
                             "says why it is not reached.",
                             answer->Text(i, 3) == "learner"
                                 ? "It is a standby, and no write waits for it."
                                 : "The cluster may not survive the loss of another node."));
  }
}

void LookAtVoters(Server* server, Report* report) {
  constexpr size_t kFewestThatSurviveALoss = 3;
  // A server without a cluster has no term.
  const auto voters = server->Ask(
      "SELECT node_id FROM system.cluster WHERE role <> 'learner' AND current_term IS NOT NULL");
  const size_t count = voters && voters->rows() != nullptr ? voters->rows()->size() : 0;
  if (count == 0 || count >= kFewestThatSurviveALoss) return;
  report->Note(fmt::format("The cluster has {} voter(s), and stops when one is lost", count),
               "It needs three. Start the other nodes; their logs say why they do not join.");
}

void LookAtCosts(Server* server, Report* report) {
  const auto answer = server->Ask(
      "SELECT name, seconds, requests FROM system.costs WHERE subject = 'account' "
      "ORDER BY seconds DESC");
  if (!answer || answer->rows() == nullptr || answer->rows()->empty()) return;
  double total = 0;
  const auto seconds = [&](size_t row) {
    return std::strtod(answer->Text(row, 1).c_str(), nullptr);
  };
  for (size_t i = 0; i < answer->rows()->size(); ++i) total += seconds(i);
  const double share = total > 0 ? seconds(0) / total * 100 : 0;
  const std::string what =
      fmt::format("The busiest account is '{}': {:.0f} % of the time since the start, {} requests",
                  answer->Text(0, 0), share, answer->Text(0, 2));
  constexpr double kGreedy = 80;
  constexpr double kBusySeconds = 10;  // a share of less work means nothing
  if (answer->rows()->size() > 1 && share > kGreedy && total > kBusySeconds) {
    report->Note(what, "system.running_statements has what runs now, and KILL STATEMENT ends it.");
  } else {
    report->Good(what);
  }
}

// Whether the server can reach the rows that it has flushed.
void LookAtStorages(Server* server, Report* report) {
  const auto storages =
      server->Ask("SELECT storage_id FROM system.storages WHERE storage_id <> 'local'");
  for (size_t i = 0; storages && storages->rows() != nullptr && i < storages->rows()->size(); ++i) {
    constexpr size_t kStatus = 1, kError = 9;
    const std::string id = storages->Text(i, 0);
    const auto check = server->Ask("STORAGE CHECK " + client::QuoteLiteral(id));
    if (!check) {
      report->Note(
          fmt::format("The storage '{}' was not checked: {}", id, server->failure().message()));
      continue;
    }
    if (check->Text(0, kStatus) == "healthy") continue;
    report->Bad(fmt::format("The storage '{}' is {}: {}", id, check->Text(0, kStatus),
                            check->Text(0, kError)),
                "Until it is back, flushes to it fail, and its rows may be unreadable.");
  }
  const auto flushed = server->Ask("SELECT 1 FROM system.manifest LIMIT 1");
  if (!flushed || flushed->rows() == nullptr || flushed->rows()->empty()) return;
  if (!server->Ask("SELECT 1 UNION SELECT 2")) {
    report->Bad("The analytical engine does not answer, and flushed rows cannot be read without it",
                "Is libduckdb.so beside the program, and does an x86-64 processor have AVX2? The "
                "server's log says more.");
  }
}

// system.costs knows of a statement only when it has ended.
void LookAtRunning(Server* server, Report* report) {
  const auto answer = server->Ask(fmt::format(
      "SELECT user_id, statement_id, seconds FROM system.running_statements WHERE seconds >= {} "
      "ORDER BY seconds DESC LIMIT 5",
      kLongStatementSeconds));
  if (!answer || answer->rows() == nullptr) return;
  for (size_t i = 0; i < answer->rows()->size(); ++i) {
    report->Note(fmt::format("A statement of '{}' is running for {} s", answer->Text(i, 0),
                             answer->Text(i, 2)),
                 fmt::format("KILL STATEMENT '{}' ends it.", answer->Text(i, 1)));
  }
}

void LookAtTransactions(Server* server, Report* report) {
  const auto answer = server->Ask(fmt::format(
      "SELECT transaction_id, owner_id, age_ms FROM system.transactions WHERE age_ms > {}",
      kLongTransactionMillis));
  if (!answer || answer->rows() == nullptr) return;
  for (size_t i = 0; i < answer->rows()->size(); ++i) {
    report->Note(fmt::format("A transaction of '{}' is open for {} s", answer->Text(i, 1),
                             std::atoll(answer->Text(i, 2).c_str()) / 1000),
                 fmt::format("KILL TRANSACTION '{}' ends it.", answer->Text(i, 0)));
  }
}

void LookAtClock(Server* server, Report* report) {
  const auto answer = server->Ask("SELECT CAST(EXTRACT(EPOCH FROM NOW()) AS BIGINT)");
  if (!answer || answer->rows() == nullptr || answer->rows()->empty()) return;
  const int64_t ahead = std::atoll(answer->Text(0, 0).c_str()) - std::time(nullptr);
  if (std::abs(ahead) < kClockSeconds) return;
  const std::string what = fmt::format("The server's clock is {} s {} this machine's",
                                       std::abs(ahead), ahead > 0 ? "ahead of" : "behind");
  const std::string_view advice = "One of the two is wrong: check both with timedatectl.";
  std::abs(ahead) < kWrongClockSeconds ? report->Note(what, advice) : report->Bad(what, advice);
}

// Clients may see another certificate than the configured one: a proxy's, or the one before a
// failed renewal.
void LookAtShownCertificate(const Context& context, Report* report) {
  if (!context.endpoint.tls) return;
  (void)client::Socket::Connect(
      context.endpoint, context.options.timeouts.connect, -1, [report](x509_st* shown) {
        ReportCertificate("The certificate that it shows", Describe(shown), report);
      });
}

bool SpeaksTls(const Context& context) {
  client::Endpoint endpoint = context.endpoint;
  endpoint.tls = true;
  bool shown = false;
  (void)client::Socket::Connect(endpoint, context.options.timeouts.connect, -1,
                                [&shown](x509_st*) { shown = true; });
  return shown;
}

bool NamesServer(const Options& options) {
  return options.url || options.host || options.instance != kDefaultInstance;
}

// Where a server with this configuration answers, unless somebody has said where.
void ChooseAddress(const ServerConfig& config, Context* context) {
  if (NamesServer(context->options)) return;
  const std::string scheme = config.server.tls_cert.empty() ? "http" : "https";
  const std::string& host = config.server.host;
  const bool any = host == "0.0.0.0" || host == "::";
  const bool ipv6 = host.contains(':');
  const std::string name = any ? "localhost" : ipv6 ? fmt::format("[{}]", host) : host;
  const uint16_t port = context->options.port != 0 ? context->options.port : config.server.port;
  const Result<client::Endpoint> endpoint =
      client::ParseServerUrl(fmt::format("{}://{}:{}", scheme, name, port));
  if (endpoint.ok()) context->endpoint = *endpoint;
}

void LookAtServer(Context* context, Report* report) {
  report->Part("Server");
  const auto ask = [context] {
    context->session =
        std::make_unique<client::Session>(context->endpoint, context->options.timeouts);
    return context->session->Get("/health");
  };
  const bool address_given = NamesServer(context->options);
  Result<client::HttpResponse> health = ask();
  if (health.ok() && health->status == 400 && !context->endpoint.tls && SpeaksTls(*context)) {
    if (address_given) {
      report->Bad(fmt::format("It speaks only TLS, so {} does not work", context->endpoint.Url()),
                  "Clients must use https://.");
    } else {
      report->Note("It speaks TLS, and the configuration that was looked at does not say so",
                   "Run this with the variables of the service: /etc/kalamdb/environment.");
    }
    context->endpoint.tls = true;
    health = ask();
  }
  const std::string url = context->endpoint.Url();
  LookAtShownCertificate(*context, report);
  if (health.code() == ErrorCode::kExecution) {
    if (!address_given) {
      // A certificate is seldom made out to the address on which the server listens.
      return report->Note(
          health.status().message(),
          "Check that clients use one of the certificate's names. To see more, give "
          "their address with --url.");
    }
    return report->Bad(health.status().message(),
                       "Clients that use this address fail in the same way. Install a certificate "
                       "that is made out to it, from an issuer that they trust.");
  }
  if (!health.ok()) {
    return report->Bad(health.status().message(),
                       "Is it running? systemctl status kalamdb; its log says why it ended, or "
                       "that it waits for a cluster's leader.");
  }
  const Result<boost::json::value> document = client::ParseJson(health->body);
  const bool is_ours = document.ok() && document->is_object();  // proxies answer with pages
  if (is_ours && health->status == 503) {
    const std::string why(client::StringMember(document->get_object(), "error"));
    report->Bad(fmt::format("{}: {}", url, why),
                "Look at the disk's room and the kernel's log (dmesg).");
  } else if (is_ours && (health->status == 200 || health->status == 403)) {
    // 403: it was asked from another machine.
    report->Good(fmt::format("{} answers", url));
  } else {
    return report->Bad(
        fmt::format("{} answers with status {}, and not as a KalamDB server", url, health->status),
        "Is a proxy in between, and the server behind it down? Run this on the "
        "server's machine, without --url.");
  }
  LookAtLeader(context, report);
  constexpr std::string_view kNeedsLogin = "Without a login there is no more to see.";
  // A guess at root's password would stand in the audit log as a failed login.
  const Status login =
      Authenticate(context, context->options.user ? Credentials::kAny : Credentials::kGivenOnly);
  if (!login.ok()) {
    if (login.reason() == Reason::kNoLeader && report->IsNew("no leader")) {
      return report->Bad(login.message(),
                         "The node reaches no leader. More than half of the voters must run and "
                         "reach each other.");
    }
    // A check that runs unattended must not pass with a password that has changed.
    return HasLogin(*context) ? report->Bad(login.message(), kNeedsLogin)
                              : report->Note(login.message(), kNeedsLogin);
  }
  Server server(context);
  if (!server.Ask("SELECT 1")) {
    const std::string_view why = server.failure().message();
    if (server.refused_token()) return report->Bad(why, kNeedsLogin);
    if (server.failure().reason() == Reason::kNoLeader && !report->IsNew("no leader")) return;
    return report->Bad(fmt::format("It answers no SQL: {}", why), "The server's log says more.");
  }
  LookAtStats(&server, report);
  LookAtNodes(&server, report);
  LookAtVoters(&server, report);
  LookAtStorages(&server, report);
  LookAtCosts(&server, report);
  LookAtRunning(&server, report);
  LookAtTransactions(&server, report);
  LookAtClock(&server, report);
}

}  // namespace

Status RunDoctor(Context* context, const std::string& config_path) {
  Report report(context->output);
  std::error_code ignored;
  const std::filesystem::path started_in = std::filesystem::current_path(ignored);
  if (const auto config = LookAtConfig(config_path, &report)) {
    LookAtData(*config, &report);
    ChooseAddress(*config, context);
  }
  // LookAtConfig has changed the directory, and SSL_CERT_FILE may be a relative path.
  std::filesystem::current_path(started_in, ignored);
  LookAtServer(context, &report);
  PrintLine("");
  if (report.problems() == 0) {
    PrintLine(report.notes() == 0 ? "Nothing keeps the server from its work." : report.verdict());
    return {};
  }
  return {ErrorCode::kUnavailable,
          fmt::format("{} problem{} found", report.problems(), report.problems() == 1 ? "" : "s")};
}

}  // namespace kalamdb::cli
