// Reads server.toml: the options of options.h, and the two parts that are lists.
#include <fmt/format.h>

#include <type_traits>

#include "base/snowflake.h"
#include "config/options.h"
#include "config/raw_config.h"

namespace kalamdb::config {

namespace {

void ReadOption(Section section, const Option& option, RawConfig* raw) {
  std::string_view key = option.key;
  for (size_t dot = key.find('.'); dot != key.npos; dot = key.find('.')) {
    section = section.Sub(key.substr(0, dot));
    key.remove_prefix(dot + 1);
  }
  if (!section.Has(key)) return;
  raw->notes.given.emplace(option.key);
  if (option.traits.form == OptionTraits::Form::kSize) {
    std::string text;
    section.Get(key, &text);
    const Result<uint64_t> bytes = text.empty() ? uint64_t{0} : ParseSize(text);
    if (!bytes.ok()) {
      return raw->notes.Fail(fmt::format("{}: {}", option.key, bytes.status().message()));
    }
    *std::get<uint64_t*>(option.value) = *bytes;
    return;
  }
  if (option.traits.form == OptionTraits::Form::kCommaList) {
    std::string text;
    section.Get(key, &text);
    *std::get<std::vector<std::string>*>(option.value) = SplitList(text);
    return;
  }
  const auto read = [&]<typename T>(T value) {
    if constexpr (std::is_same_v<T, Ignored>) {
      NoteIgnored(option, option.key, section.TextOf(key), &raw->server);
    } else if constexpr (kIsNumber<std::remove_pointer_t<T>>) {
      section.GetNumber(key, value, option.traits.least, option.traits.most);
    } else {
      section.Get(key, value);
    }
  };
  std::visit(read, option.value);
}

// For keys of the lists, which the table of options cannot name.
void IgnoreKeys(Section s, std::initializer_list<std::string_view> keys, std::string_view why,
                ServerConfig* config) {
  for (const std::string_view key : keys) {
    NoteIgnored({key, Ignored{}, why}, s.FullName(key), s.TextOf(key), config);
  }
}

void ReadPeers(Section cluster, ServerConfig* config) {
  cluster.ForEach("peers", [config](Section peer) {
    ClusterSection::Peer& p = config->cluster.peers.emplace_back();
    peer.Require("node_id");
    peer.Require("api_addr");
    peer.GetNumber("node_id", &p.node_id, 1, kMaxNodeId);
    peer.Get("api_addr", &p.api_addr);
    IgnoreKeys(peer, {"rpc_addr", "rpc_server_name"}, "the node is reached at its api_addr",
               config);
  });
}

// The older spelling of [auth.oidc], which is `newer`.
void ReadOauth(Section s, Section newer, ServerConfig* config) {
  AuthConfig* const c = &config->auth;
  bool enabled = false;
  s.Get("enabled", &enabled);
  // These decide who gets an account, so a section that is switched off has no say.
  auto auto_provision = c->auto_provision;
  auto default_role = c->default_role;
  s.Get("auto_provision", &auto_provision);
  s.Get("default_role", &default_role);
  if (enabled && !newer.Has("auto_provision")) c->auto_provision = auto_provision;
  if (enabled && !newer.Has("default_role")) c->default_role = default_role;
  Section providers = s.Sub("providers");
  for (const char* name : {"google", "github", "azure", "firebase"}) {
    Section provider = providers.Sub(name);
    bool on = false;
    provider.Get("enabled", &on);
    TrustedIssuer issuer;
    provider.Get("issuer", &issuer.url);
    provider.Get("client_id", &issuer.client_id);
    IgnoreKeys(provider, {"jwks_uri", "client_secret", "tenant"},
               "the server finds the keys of the issuer by discovery", config);
    if (issuer.url.empty()) continue;
    if (enabled && on) c->jwt_trusted_issuers.push_back(issuer.url);
    c->issuers.push_back(std::move(issuer));
  }
}

void WarnAboutUnknownKeys(const Section& root, ServerConfig* config) {
  constexpr size_t kMostShown = 50;
  std::vector<std::string> unknown;
  root.ListUnread(&unknown);
  for (size_t i = 0; i < std::min(unknown.size(), kMostShown); ++i) {
    config->warnings.push_back(fmt::format("unknown option {} is ignored", unknown[i]));
  }
  if (unknown.size() <= kMostShown) return;
  config->warnings.push_back(
      fmt::format("{} more unknown options are ignored", unknown.size() - kMostShown));
}

}  // namespace

Status ReadFile(toml::table table, RawConfig* raw) {
  ServerConfig* c = &raw->server;
  if (toml::node* const alias = table.get("authentication"); alias != nullptr) {
    if (!table.insert("auth", std::move(*alias)).second) {
      raw->notes.Fail("[auth] and [authentication] are the same section: keep one of them");
    }
    table.erase("authentication");
  }
  Section root(&table, "", &raw->notes);
  root.Require("server");  // a file without it is probably meant for another program
  root.Sub("postgres").Require("port");
  root.Sub("cluster").Require("node_id");
  c->cluster.enabled = root.Has("cluster");
  // Credentials are allowed as soon as somebody wrote the section.
  c->security.cors.allow_credentials = root.Sub("security").Has("cors");
  for (const Option& option : OptionsOf(c)) ReadOption(root, option, raw);
  ReadPeers(root.Sub("cluster"), c);
  ReadOauth(root.Sub("oauth"), root.Sub("auth").Sub("oidc"), c);
  c->auth.scram_secrets = c->postgres.port != 0;
  WarnAboutUnknownKeys(root, c);
  return raw->notes.error;
}

}  // namespace kalamdb::config
