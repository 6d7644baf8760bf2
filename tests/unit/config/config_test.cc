// server.toml and the environment as one validated structure.
#include "config/config.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace kalamdb {
namespace {

using Environment = std::map<std::string, std::string>;

constexpr const char* kSecret = "jwt_secret = \"0123456789abcdef0123456789abcdef\"\n";

// The least file that loads, with more sections behind it.
std::string WithSections(const std::string& more) {
  return "[server]\nhost = \"127.0.0.1\"\nport = "
         "8123\n[storage]\n[limits]\n[logging]\n[performance]\n" +
         more;
}

class ConfigFile {
 public:
  explicit ConfigFile(const std::string& text) {
    const auto* info = testing::UnitTest::GetInstance()->current_test_info();
    path_ =
        (std::filesystem::path(testing::TempDir()) /
         (std::string(info->test_suite_name()) + info->name() + std::to_string(getpid()) + ".toml"))
            .string();
    std::ofstream(path_) << text;
  }
  ~ConfigFile() { std::filesystem::remove(path_); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

Result<ServerConfig> Load(const std::string& text, const Environment& environment = {}) {
  const ConfigFile file(text);
  return LoadConfig(file.path(), environment);
}

// What follows "<prefix>" in the refusal; the whole message when it starts otherwise.
std::string Refusal(const std::string& text, const Environment& environment = {}) {
  const ConfigFile file(text);
  Result<ServerConfig> r = LoadConfig(file.path(), environment);
  if (r.ok()) return "loaded";
  std::string message(r.status().message());
  const size_t at = message.find(file.path());
  if (at != std::string::npos) message.replace(at, file.path().size(), "FILE");
  return message;
}

bool Warns(const ServerConfig& config, const std::string& text) {
  for (const std::string& warning : config.warnings) {
    if (warning.contains(text)) return true;
  }
  return false;
}

TEST(Config, FillsDefaultsOfAbsentKeys) {
  auto c = Load(WithSections(std::string("[auth]\n") + kSecret));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->server.port, 8123);
  EXPECT_EQ(c->datafusion.memory_limit, 134217728U);
  EXPECT_TRUE(c->storage.rocksdb.sync_writes);
  EXPECT_EQ(c->limits.max_query_limit, 0U);
  EXPECT_FALSE(c->security.cors.allow_credentials);
  EXPECT_EQ(c->storage.data_path, (std::filesystem::current_path() / "data").string());
  EXPECT_TRUE(c->warnings.empty()) << c->warnings[0];
}

TEST(Config, WarnsOfAMistypedVariable) {
  auto c = Load(WithSections(std::string("[auth]\n") + kSecret),
                {{"KALAMDB_DATA_PATH", "/x"}, {"KALAMDB_URL", "u"}, {"KALAMDB_SERVER_PORT", "1"}});
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->warnings, std::vector<std::string>{"unknown variable KALAMDB_DATA_PATH is ignored"});
}

TEST(Config, ReadsEverySectionItNames) {
  auto c = Load(WithSections(std::string("[auth]\n") + kSecret + R"(
bcrypt_cost = 6
jwt_trusted_issuers = " kalamdb ,, https://id.example "
[storage.rocksdb]
block_cache_size = 4096
[storage.rocksdb.cf_profiles.hot_data]
write_buffer_size = 777
max_write_buffers = 3
[rate_limit]
max_queries_per_sec = 7
[security]
trusted_proxy_ranges = ["10.0.0.0/8", " ", "::1"]
[security.cors]
allowed_origins = ["http://a"]
[websocket]
slow_client_secs = 9
[shutdown.flush]
timeout = 300
)"));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->auth.bcrypt_cost, 6U);
  EXPECT_EQ(c->auth.jwt_trusted_issuers,
            (std::vector<std::string>{"kalamdb", "https://id.example"}));
  EXPECT_EQ(c->ignored["storage.rocksdb.cf_profiles.hot_data.write_buffer_size"], "777");
  EXPECT_EQ(c->rate_limit.max_queries_per_sec, 7U);
  EXPECT_EQ(c->security.trusted_proxy_ranges, (std::vector<std::string>{"10.0.0.0/8", "::1"}));
  EXPECT_TRUE(c->security.cors.allow_credentials) << "the section exists";
  EXPECT_EQ(c->websocket.slow_client_secs, 9U);
}

TEST(Config, TakesAuthenticationForAuthAndRefusesBoth) {
  auto c =
      Load(WithSections(std::string("[authentication]\n") + kSecret + "min_password_length=9\n"));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->auth.jwt_secret.size(), 32U);
  EXPECT_TRUE(Warns(*c, "auth.min_password_length has no effect"));
  EXPECT_NE(Refusal(WithSections("[auth]\n[authentication]\n")).find("[auth] and [authentication]"),
            std::string::npos);
}

TEST(Config, RefusesAFileThatIsMissingBrokenOrIncomplete) {
  auto missing = LoadConfig("/nonexistent/server.toml", {});
  ASSERT_FALSE(missing.ok());
  EXPECT_EQ(missing.status().message(), "Config file not found: /nonexistent/server.toml");
  EXPECT_TRUE(Refusal("[server\n").starts_with("Failed to load FILE: ")) << Refusal("[server\n");
  EXPECT_EQ(Refusal("[storage]\n"), "Failed to load FILE: missing section [server]");
  EXPECT_EQ(Refusal(WithSections("[postgres]\n")),
            "Failed to load FILE: missing key `port` in section [postgres]");
}

TEST(Config, RefusesWrongTypesAndNumbersOutOfRange) {
  EXPECT_EQ(
      Refusal(WithSections("[jobs]\nmax_concurrent = \"3\"\n")),
      "Failed to load FILE: jobs.max_concurrent: expected an integer, found a string at line 9");
  EXPECT_EQ(Refusal(WithSections("[jobs]\nmax_concurrent = -1\n")),
            "Failed to load FILE: jobs.max_concurrent: -1 is out of range (1 to 64) at line 9");
  EXPECT_NE(Refusal(WithSections("[retention]\ndefault_deleted_retention_hours = -1\n"))
                .find("-1 is out of range (0 to "),
            std::string::npos);
  EXPECT_NE(Refusal(WithSections("[security]\ntrusted_proxy_ranges = [1]\n"))
                .find("expected a list of strings"),
            std::string::npos);
  EXPECT_NE(Refusal(WithSections("[websocket]\nclient_timeout_secs = 9223372036854775807\n"))
                .find("is out of range"),
            std::string::npos)
      << "no duration overflows when it becomes microseconds";
}

TEST(Config, TellsUnknownOptionsInsteadOfHidingThem) {
  auto c = Load(WithSections(std::string("[auth]\n") + kSecret +
                             "disable_common_password_check = true\n[vector]\nx = 1\n"));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_TRUE(Warns(*c, "unknown option auth.disable_common_password_check is ignored"));
  EXPECT_TRUE(Warns(*c, "unknown option vector is ignored"));
}

TEST(Config, TellsOptionsThatChangeNothing) {
  auto c = Load(
      "[server]\nhost=\"127.0.0.1\"\nport=1\nenable_http2=true\nui_path=\"ui\"\n[storage]\n"
      "[limits]\n[logging]\n[performance]\n"
      "[files]\nmax_size_bytes = 26214400\n[auth]\n" +
      std::string(kSecret));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_TRUE(Warns(*c, "server.enable_http2 has no effect: only HTTP/1.1 is served"));
  EXPECT_TRUE(Warns(*c, "server.ui_path has no effect"));
  EXPECT_FALSE(Warns(*c, "files.max_size_bytes")) << "it was set to its default";
}

TEST(Config, NoOptionWithoutEffectStopsTheStart) {
  auto c = Load(WithSections(std::string("[auth]\n") + kSecret + R"(
[rpc_tls]
enabled = true
[user_management]
deletion_grace_period_days = "never"
[logging.targets]
raft = "loud"
[storage.rocksdb.cf_profiles.raft]
write_buffer_size = 1
[cluster]
node_id = 1
election_timeout_ms = [150, 300]
[[cluster.peers]]
node_id = 2
api_addr = "https://b:1"
rpc_addr = "b:2"
colour = "red"
)"));
  ASSERT_TRUE(c.ok()) << c.status().message();
  for (const std::string key :
       {"rpc_tls.enabled", "user_management.deletion_grace_period_days", "logging.targets",
        "cf_profiles.raft.write_buffer_size", "cluster.election_timeout_ms", "peers.rpc_addr"}) {
    EXPECT_TRUE(Warns(*c, key + " has no effect")) << key;
  }
  EXPECT_TRUE(Warns(*c, "unknown option cluster.peers.colour"));
  EXPECT_EQ(c->warnings.size(), 7U);
}

TEST(Config, ListsEverySettingButSecrets) {
  auto c = Load(
      WithSections("[files]\nallowed_mime_types = ['a', 'b']\n[rpc_tls]\nserver_key = 'hidden'\n"),
      {{"KALAMDB_JWT_SECRET", "hidden"},
       {"KALAMDB_ROOT_PASSWORD", "hidden"},
       {"KALAMDB_OIDC_CLIENT_SECRET", "hidden"},
       {"KALAMDB_PG_AUTH_TOKEN", "hidden"},
       {"KALAMDB_OTLP_ENDPOINT", "http://name:hidden@host"}});
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_FALSE(Warns(*c, "hidden"));
  std::map<std::string_view, std::string> values;
  for (const Setting& setting : ListSettings(*c)) {
    EXPECT_EQ(setting.value.find("hidden"), std::string::npos) << setting.name;
    EXPECT_TRUE(values.emplace(setting.name, setting.value).second) << setting.name;
  }
  EXPECT_EQ(values["files.allowed_mime_types"], "a, b");
  EXPECT_EQ(values["storage.rocksdb.sync_writes"], "true");
}

TEST(Config, RefusesCollectorsThatSpeakAnotherProtocol) {
  EXPECT_NE(Refusal(WithSections("[logging.otlp]\nenabled = true\nprotocol = \"grpc\"\n"))
                .find("logging.otlp.protocol 'grpc' is not supported"),
            std::string::npos);
}

TEST(Config, RefusesACollectorsPasswordThatCouldPassForAHost) {
  for (const std::string password : {"a@secret/b", "secret/", "a@secret", "secret?", "secret#"}) {
    const std::string refusal = Refusal(WithSections(
        "[logging.otlp]\nenabled = true\nendpoint = \"http://name:" + password + "@host\"\n"));
    EXPECT_NE(refusal.find("percent-encode"), std::string::npos) << password;
    EXPECT_EQ(refusal.find("secret"), std::string::npos);
  }
}

TEST(Config, TheOlderSectionProvisionsOnlyIfItIsEnabledAndTheNewerIsSilent) {
  const auto provisions = [](const std::string& sections) {
    return Load(WithSections(sections + "auto_provision = true\n"))->auth.auto_provision;
  };
  EXPECT_TRUE(provisions("[oauth]\nenabled = true\n"));
  EXPECT_FALSE(provisions("[oauth]\nenabled = false\n"));
  EXPECT_FALSE(provisions("[auth.oidc]\nauto_provision = false\n[oauth]\nenabled = true\n"));
}

TEST(Config, TrustsTheIssuersOfAllSections) {
  auto c = Load(WithSections(
      std::string("[auth]\njwt_trusted_issuers = \"kalamdb, https://a, https://b\"\n") + kSecret +
      "[auth.oidc]\nenabled = true\nissuer = \"https://c\"\nclient_id = \"we\"\n"
      "[oauth.providers.google]\nissuer = \"https://b\"\nclient_id = \"us\"\n"
      "[oauth.providers.azure]\nissuer = \"https://d\"\nclient_id = \"us\"\n"));
  ASSERT_TRUE(c.ok()) << c.status().message();
  std::string trusted;
  for (const TrustedIssuer& issuer : c->auth.issuers) {
    trusted += issuer.url + "=" + issuer.client_id + " ";
  }
  EXPECT_EQ(trusted, "https://c=we https://a= https://b=us ");
  EXPECT_TRUE(Warns(*c, "tokens of https://a are trusted whomever they are for"));
  EXPECT_EQ(Refusal(WithSections("[auth.oidc]\nenabled = true\nissuer = \"https://c\"\n")),
            "Invalid configuration after overrides: auth.oidc.enabled needs auth.oidc.issuer and "
            "auth.oidc.client_id");
}

TEST(ConfigEnvironment, WinsOverTheFile) {
  auto c = Load(WithSections(std::string("[auth]\nroot_password = \"file\"\n") + kSecret),
                {{"KALAMDB_SERVER_PORT", "9000"},
                 {"KALAMDB_SERVER_HOST", "::1"},
                 {"KALAMDB_DATA_DIR", "/d//x/../y/"},
                 {"KALAMDB_COOKIE_SECURE", "NO"},
                 {"KALAMDB_ALLOW_REMOTE_SETUP", "Yes"},
                 {"KALAMDB_LOG_TO_CONSOLE", "maybe"},
                 {"KALAMDB_ROOT_PASSWORD", ""},
                 {"KALAMDB_SECURITY_CORS_ALLOWED_ORIGINS", " http://a , ,http://b"},
                 {"KALAMDB_TRUSTED_PROXY_RANGES", "10.0.0.1"}});
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->server.port, 9000);
  EXPECT_EQ(c->server.host, "::1");
  EXPECT_EQ(c->storage.data_path, "/d/y");
  EXPECT_FALSE(c->auth.cookie_secure);
  EXPECT_TRUE(c->auth.allow_remote_setup);
  EXPECT_FALSE(c->logging.log_to_console);
  EXPECT_EQ(c->auth.root_password, "file") << "an empty variable does not take the password away";
  EXPECT_EQ(c->security.cors.allowed_origins, (std::vector<std::string>{"http://a", "http://b"}));
  EXPECT_EQ(c->security.trusted_proxy_ranges, std::vector<std::string>{"10.0.0.1"});
}

TEST(ConfigEnvironment, RepairsAFileThatAloneWouldBeRefused) {
  EXPECT_EQ(
      Refusal(
          "[server]\nhost=\"127.0.0.1\"\nport=0\n[storage]\n[limits]\n[logging]\n[performance]\n",
          {{"KALAMDB_SERVER_PORT", "1"}}),
      "loaded");
}

TEST(ConfigEnvironment, AnEmptyPublicOriginResetsTheFiles) {
  auto c = Load(
      "[server]\nhost=\"127.0.0.1\"\nport=1\npublic_origin=\"http://localhost/\"\n[storage]\n"
      "[limits]\n[logging]\n[performance]\n",
      {{"KALAMDB_SERVER_PUBLIC_ORIGIN", ""}});
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->server.public_origin, "");
}

TEST(ConfigEnvironment, RefusesNumbersThatAreNone) {
  const std::string file = WithSections("");
  EXPECT_EQ(Refusal(file, {{"KALAMDB_SERVER_PORT", "abc"}}),
            "Failed to apply environment overrides: Invalid KALAMDB_SERVER_PORT value: abc");
  EXPECT_EQ(Refusal(file, {{"KALAMDB_SERVER_PORT", "70000"}}),
            "Failed to apply environment overrides: Invalid KALAMDB_SERVER_PORT value: 70000");
  EXPECT_EQ(Refusal(file, {{"KALAMDB_JWT_EXPIRY_HOURS", ""}}),
            "Failed to apply environment overrides: Invalid KALAMDB_JWT_EXPIRY_HOURS value: ");
  EXPECT_EQ(Refusal(file, {{"KALAMDB_TOKIO_WORKER_THREADS", "abc"}}), "loaded");
}

TEST(ConfigEnvironment, DescribesNoCluster) {
  EXPECT_EQ(Refusal(WithSections(""), {{"KALAMDB_CLUSTER_ID", "c"}}),
            "Failed to apply environment overrides: KALAMDB_CLUSTER_ID has no effect: a cluster is "
            "described in the section [cluster]; unset it");
  EXPECT_NE(Refusal(WithSections(""), {{"KALAMDB_NODE_ID", "1"}}).find("[cluster]"),
            std::string::npos);
}

TEST(ConfigCluster, NamesOtherNodes) {
  const std::string auth = std::string("[auth]\n") + kSecret;
  const auto c = Load(WithSections(auth + R"([cluster]
node_id = 2
cluster_id = "shop"
user_shards = 8
[[cluster.peers]]
node_id = 1
rpc_addr = "a:1"
api_addr = "https://a.example:8080"
[[cluster.peers]]
node_id = 3
api_addr = "http://localhost:8125"
)"));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_TRUE(c->cluster.enabled);
  EXPECT_EQ(c->cluster.api_addr, "http://127.0.0.1:8123");
  ASSERT_EQ(c->cluster.peers.size(), 2U);
  EXPECT_EQ(c->cluster.peers[0].api_addr, "https://a.example:8080");
  const std::string peer = "[[cluster.peers]]\nnode_id = ";
  const std::pair<std::string, std::string> kRefused[] = {
      {"[cluster]\n", "node_id"},
      {"[cluster]\nnode_id = 1\n" + peer + "1\napi_addr = \"http://localhost:1\"\n", "two nodes"},
      {"[cluster]\nnode_id = 1\n" + peer + "2\napi_addr = \"http://b:1\"\n", "https://"},
      {"[cluster]\nnode_id = 1\napi_addr = \"http://127.example.com:1\"\n", "https://"},
      {"[cluster]\nnode_id = 1\n" + peer + "2\napi_addr = \"b:1\"\n", "URL"},
      {"[cluster]\nnode_id = 1\napi_addr = \"https://0.0.0.0:1\"\n", "can reach"}};
  for (const auto& [section, why] : kRefused) {
    EXPECT_NE(Refusal(WithSections(auth + section)).find(why), std::string::npos)
        << section << Refusal(WithSections(auth + section));
  }
  EXPECT_NE(Refusal(WithSections("[cluster]\nnode_id = 1\n")).find("jwt_secret"),
            std::string::npos);
}

struct RefusalCase {
  std::string file;
  std::string reason;
};

TEST(ConfigRefusal, SaysTheReasonsOfTheManual) {
  const std::string server = "[server]\nhost = \"127.0.0.1\"\nport = 8123\n";
  const std::string rest = "[storage]\n[performance]\n";
  const RefusalCase cases[] = {
      {"[server]\nhost=\"127.0.0.1\"\nport=0\n[storage]\n[limits]\n[logging]\n[performance]\n",
       "Server port cannot be 0"},
      {server + "public_origin = \"ftp://x\"\n[limits]\n[logging]\n" + rest,
       "server.public_origin must start with http:// or https://"},
      {server + rest + "[limits]\n[logging]\nlevel = \"WARN\"\n",
       "Invalid log level 'WARN'. Must be one of: error, warn, info, debug, trace"},
      {server + rest + "[limits]\n[logging]\nformat = \"xml\"\n",
       "Invalid log format 'xml'. Must be one of: compact, pretty, json"},
      {server + rest + "[limits]\nmax_query_limit = 10\ndefault_query_limit = 20\n[logging]\n",
       "default_query_limit (20) cannot exceed max_query_limit (10)"},
      {WithSections("[auth]\njwt_expiry_hours = 0\n"), "auth.jwt_expiry_hours must be at least 1"},
  };
  for (const RefusalCase& c : cases) {
    EXPECT_EQ(Refusal(c.file), "Invalid configuration after overrides: " + c.reason);
  }
}

TEST(ConfigRefusal, ChecksTemplatesOfTheLocalStorage) {
  const auto with = [](const std::string& line) {
    return "[server]\nhost = \"127.0.0.1\"\nport = "
           "1\n[limits]\n[logging]\n[performance]\n[storage]\n" +
           line + "\n";
  };
  const std::string start = "Invalid configuration after overrides: Invalid storage template: ";
  EXPECT_EQ(Refusal(with("shared_tables_template = \"{namespace}\"")),
            start + "Shared table template: {tableName} is required");
  EXPECT_EQ(Refusal(with("shared_tables_template = \"{tableName}/{namespace}\"")),
            start + "Shared table template: {namespace} must appear before {tableName}");
  EXPECT_EQ(Refusal(with("user_tables_template = \"{namespace}/{tableName}\"")),
            start + "User table template: {userId} is required");
  EXPECT_EQ(Refusal(with(R"(user_tables_template = "a\nb/{namespace}/{tableName}/{userId}")")),
            start + "User table template: must not contain a backslash or a control character");
  EXPECT_EQ(Refusal(with("user_tables_template = \"../{userId}\"")),
            start + "User table template: must not contain '..'");
  EXPECT_EQ(Refusal(with("user_tables_template = \"lost+found/{userId}\"")),
            start +
                "User table template: must not contain 'lost+found', because backups leave such "
                "directories out");
  for (const std::string path : {"a//{userId}", "./{userId}", "{userId}/."}) {
    EXPECT_EQ(
        Refusal(with("user_tables_template = \"" + path + "\"")),
        start + "User table template: must not have a directory without a name, or named '.'");
  }
  EXPECT_EQ(Refusal(with("user_tables_template = \"{userId}/{colour}\"")),
            start + "User table template: unknown placeholder {colour}");
  auto c = Load(with("user_tables_template = \"{namespace_id}/{table-id}/{user_id}\""));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->storage.user_tables_template, "{namespace}/{tableName}/{userId}");
}

TEST(ConfigRefusal, RefusesProxyRangesThatAreNone) {
  for (const char* range :
       {"10.0.0.0/33", "10.0.0", "fe80::/129", "a.example", "10.0.0.0/", "1.2.3.4/-1"}) {
    const std::string r = Refusal(
        WithSections(std::string("[security]\ntrusted_proxy_ranges = [\"") + range + "\"]\n"));
    EXPECT_TRUE(
        r.starts_with("Invalid configuration after overrides: "
                      "Invalid security.trusted_proxy_ranges configuration: "))
        << r;
  }
}

TEST(ConfigExposure, NeedsOriginsAndARealSecret) {
  const std::string rest = "[storage]\n[limits]\n[logging]\n[performance]\n";
  const std::string open = "[server]\nhost = \"0.0.0.0\"\nport = 1\n" + rest;
  const std::string origins = "[security.cors]\nallowed_origins = [\"http://a\"]\n";
  EXPECT_EQ(Refusal(open),
            "Invalid configuration after overrides: Non-localhost HTTP exposure requires "
            "security.cors.allowed_origins to be configured (empty is not allowed)");
  EXPECT_EQ(Refusal(open + origins), "loaded");  // the server makes a key of its own
  EXPECT_NE(Refusal(open + origins + "[auth]\njwt_secret = \"secret\"\n")
                .find("jwt_secret is a known placeholder"),
            std::string::npos);
  EXPECT_NE(
      Refusal(open + origins + "[auth]\njwt_secret = \"short\"\n").find("less than 32 characters"),
      std::string::npos);
  EXPECT_EQ(Refusal(open + origins + "[auth]\n" + kSecret), "loaded");
  auto everyone = Load(open + "[security.cors]\nallowed_origins = [\"*\"]\n[auth]\n" + kSecret);
  ASSERT_TRUE(everyone.ok()) << everyone.status().message();
  EXPECT_TRUE(everyone->exposed());
  EXPECT_TRUE(Warns(*everyone, "SECURITY: security.cors.allowed_origins contains '*'"));
  EXPECT_NE(
      Refusal("[server]\nhost=\"127.0.0.1\"\nport=1\npublic_origin=\"https://db.example\"\n" + rest)
          .find("Non-localhost HTTP exposure"),
      std::string::npos);
}

TEST(ConfigExposure, ALongExampleIsNoSecret) {
  const auto c = Load(
      "[server]\nhost=\"0.0.0.0\"\nport=1\n[storage]\n[limits]\n[logging]\n[performance]\n[auth]\n"
      "jwt_secret=\"the same random text on every node\"\n"
      "[security.cors]\nallowed_origins=[\"https://a.example\"]\n");
  EXPECT_TRUE(c.status().message().contains("jwt_secret is a known placeholder"))
      << c.status().message();
}

TEST(ConfigExposure, LoopbackWithAPlaceholderSecretOnlyWarns) {
  for (const char* host : {"127.0.0.1", "localhost", "::1"}) {
    auto c = Load(std::string("[server]\nhost=\"") + host +
                  "\"\nport=1\n[storage]\n[limits]\n[logging]\n[performance]\n[auth]\n"
                  "jwt_secret=\"secret\"\n");
    ASSERT_TRUE(c.ok()) << c.status().message();
    EXPECT_FALSE(c->exposed());
    EXPECT_TRUE(Warns(*c, "SECURITY: auth.jwt_secret is a known placeholder"));
  }
}

TEST(Config, OneBudgetBoundsAllMemory) {
  const std::string file = WithSections(std::string("[auth]\n") + kSecret + "[memory]\nbudget = ");
  const auto small = Load(file + "\"32MiB\"\n"), large = Load(file + "\"8 GB\"\n");
  ASSERT_TRUE(small.ok()) << small.status().message();
  ASSERT_TRUE(large.ok()) << large.status().message();
  EXPECT_EQ(small->memory.budget, 32U << 20);
  EXPECT_EQ(large->memory.budget, uint64_t{8} << 30);
  const auto together = [](const ServerConfig& c) {
    return c.datafusion.memory_limit + c.execution.memory_limit + c.memory.write_queue_bytes +
           c.memory.beside_analytics_bytes + c.storage.rocksdb.block_cache_size +
           c.storage.key_cache_bytes;
  };
  EXPECT_LT(together(*small), 32U << 20);
  const auto unbounded = Load(WithSections(std::string("[auth]\n") + kSecret));
  EXPECT_EQ(together(*large), together(*unbounded)) << "a large budget takes nothing away";
}

TEST(Config, ABudgetLeavesWhatTheFileSays) {
  const auto c = Load(WithSections(std::string("[auth]\n") + kSecret +
                                   "[memory]\nbudget = \"64MiB\"\n"
                                   "[datafusion]\nmemory_limit = 50000000\n"));
  ASSERT_TRUE(c.ok()) << c.status().message();
  EXPECT_EQ(c->datafusion.memory_limit, 50000000U);
}

TEST(Config, RefusesABudgetThatIsNone) {
  for (const char* budget :
       {"31MiB", "many", "64 XB", "-1", "99999999999999999999", "18014398509481985KiB"}) {
    EXPECT_NE(Refusal(WithSections(std::string("[auth]\n") + kSecret + "[memory]\nbudget = \"" +
                                   budget + "\"\n")),
              "loaded")
        << budget;
  }
}

TEST(Config, ShipsNoMoreThreadsThanFourByItself) {
  ServerConfig c;
  EXPECT_GE(c.io_threads(), 1U);
  EXPECT_LE(c.io_threads(), 4U);
  c.server.workers = 9;
  EXPECT_EQ(c.io_threads(), 9U);
}

}  // namespace
}  // namespace kalamdb
