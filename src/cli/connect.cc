// The order in which credentials are looked for; prompts only where somebody can answer.
#include "cli/connect.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/ip_address.h"
#include "cli/terminal.h"
#include "cli/user_files.h"
#include "client/mistakes.h"

namespace kalamdb::cli {
namespace {

constexpr std::string_view kProbe = "SELECT name FROM system.namespaces LIMIT 1";
constexpr const char* kPasswordVariable = "KALAMDB_PASSWORD";

Status BlameCredentials(const Status& status) {
  if (status.code() == ErrorCode::kUnauthorized) {
    return client::ConfigurationError(status.message(), status.code());
  }
  return status;
}

void BeginLogin(Context* context, std::string user, client::Tokens tokens = {},
                Login::Password password = {}) {
  context->login = std::make_unique<Login>(context->session.get(), std::move(user),
                                           std::move(tokens), std::move(password));
}

void ShareLogin(Context* context) {
  context->login->Share(&context->store, context->options.instance);
}

Status SaveLogin(Context* context) {
  ShareLogin(context);
  return context->login->Save();
}

// With a password that is not kept.
Status LogInOnce(Context* context, const std::string& user, std::string_view password) {
  KDB_RETURN_IF_ERROR(context->session->Login(user, password));
  BeginLogin(context, user, context->session->tokens());
  return Status::Ok();
}

// Whether a person who has typed a wrong password is asked once more. If so, this tells why.
bool AsksAgain(const client::Session& session, const Status& login, int attempt) {
  constexpr int kAttempts = 3;
  if (login.code() != ErrorCode::kUnauthorized || session.setup_required() || attempt == kAttempts)
    return false;
  PrintDiagnostic(login.message());
  return true;
}

Status LogInWithOptions(Context* context, bool may_ask) {
  const Options& options = context->options;
  const bool typed =
      may_ask && !options.password_file && !options.password && !std::getenv(kPasswordVariable);
  Login::Password again;
  // One that was typed cannot be read again.
  if (!typed) again = [&options] { return PasswordOf(options, /*may_ask=*/false); };
  BeginLogin(context, *options.user, {}, std::move(again));
  if (options.save_credentials) ShareLogin(context);
  Status status;
  for (int attempt = 1;; ++attempt) {
    KDB_ASSIGN_OR_RETURN(const std::string password, PasswordOf(options, may_ask));
    status = context->session->Login(*options.user, password);
    if (!typed || !AsksAgain(*context->session, status, attempt)) break;
  }
  if (context->session->setup_required()) {
    if (may_ask) return RunSetupWizard(context);
    return {ErrorCode::kUnauthorized, fmt::format("Server setup required: {}", status.message())};
  }
  if (!status.ok()) return BlameCredentials(WithDiagnostics(*context, status));
  return options.save_credentials ? context->login->Save() : Status::Ok();
}

// The token of --token, else the configured one unless the options name a user or a stored profile.
std::optional<std::string> GivenToken(const Context& context) {
  const Options& options = context.options;
  const ShellConfig& config = context.config;
  if (options.token && options.user) PrintDiagnostic("Warning: --token is used, and not --user.");
  if (options.token) return options.token;
  const bool names_profile =
      options.instance != kDefaultInstance && context.store.Find(options.instance) != nullptr;
  if (config.jwt_token.empty() || options.user || names_profile) return {};
  if (MaySendToken(config.token_server_url, context.endpoint)) return config.jwt_token;
  PrintDiagnostic(
      fmt::format("Warning: auth.jwt_token is for {} (see auth.server_url), and is not used.",
                  config.token_server_url.empty() ? "this machine" : config.token_server_url));
  return {};
}

// Whether the stored credentials log in.
Result<bool> UseStored(Context* context, const Credential credential) {
  const std::string& instance = context->options.instance;
  if (!MaySendToken(credential.server_url, context->endpoint)) {
    PrintDiagnostic(fmt::format(
        "Warning: The stored credentials of '{}' are for {}, and are not used.", instance,
        credential.server_url.empty() ? "this machine" : credential.server_url));
    return false;
  }
  BeginLogin(context, credential.user, TokensFrom(credential));
  ShareLogin(context);
  if (!credential.IsExpired()) {
    context->Verbose(fmt::format("Using stored JWT token for instance '{}'", instance));
    return true;
  }
  PrintDiagnostic(fmt::format("Warning: Stored credentials for '{}' have expired.", instance));
  if (!credential.CanRefresh()) {
    PrintDiagnostic("Warning: No refresh token available.");
  } else if (const Status status = context->login->Renew(); status.ok()) {
    PrintDiagnostic(fmt::format("Successfully refreshed credentials for instance '{}'", instance));
    return true;
  } else if (status.code() != ErrorCode::kUnauthorized) {
    return WithDiagnostics(*context, status);  // no other credentials would do better
  } else {
    PrintDiagnostic(fmt::format("Warning: {}", status.message()));
  }
  BeginLogin(context, "");
  return false;
}

Status AskForLogin(Context* context) {
  client::Session& session = *context->session;
  const Result<bool> needs_setup = session.NeedsSetup();
  if (!needs_setup.ok() && needs_setup.code() != ErrorCode::kUnavailable) {
    return WithDiagnostics(*context, needs_setup.status());
  }
  if (needs_setup.ok() && *needs_setup) return RunSetupWizard(context);
  // From another machine this would count as a wrong password.
  if (context->endpoint.IsLoopback()) {
    const Status probe = LogInOnce(context, "root", "");
    if (session.setup_required()) return RunSetupWizard(context);
    if (probe.ok()) return probe;
    if (probe.code() != ErrorCode::kUnauthorized) return WithDiagnostics(*context, probe);
  }
  PrintLine("No authentication credentials found.");
  PrintLine(
      fmt::format("Please enter your credentials to connect to: {}", context->endpoint.Url()));
  for (int attempt = 1;; ++attempt) {
    const std::optional<std::string> user = AskLine("User: ");
    const std::optional<std::string> password = user ? AskPassword("Password: ") : std::nullopt;
    if (!password) return client::ConfigurationError("login cancelled", ErrorCode::kUnauthorized);
    const Status status = LogInOnce(context, *user, *password);
    if (status.ok()) break;
    if (!AsksAgain(session, status, attempt))
      return BlameCredentials(WithDiagnostics(*context, status));
  }
  const std::optional<std::string> save = AskLine("Save credentials for future use? (y/N): ");
  return save && AsciiLower(*save).rfind('y', 0) == 0 ? SaveLogin(context) : Status::Ok();
}

}  // namespace

Result<std::string> PasswordOf(const Options& options, bool may_ask) {
  if (options.password_file) {
    KDB_ASSIGN_OR_RETURN(const std::string text, ReadFile(ExpandHome(*options.password_file)));
    return text.substr(0, text.find_first_of("\r\n"));
  }
  if (options.password) return *options.password;
  if (const char* const given = std::getenv(kPasswordVariable)) return std::string(given);
  const std::optional<std::string> typed = may_ask ? AskPassword("Password: ") : std::string();
  if (typed) return *typed;
  return client::ConfigurationError("no password was given");
}

Result<client::Endpoint> ChooseEndpoint(const Options& options, const CredentialStore& store) {
  if (options.url) return client::ParseServerUrl(*options.url);
  if (options.host) {
    const uint16_t port = options.port == 0 ? client::kDefaultPort : options.port;
    return client::ParseServerUrl(HostAndPort(*options.host, port));
  }
  if (const Credential* stored = store.Find(options.instance);
      stored != nullptr && stored->server_url.rfind("http", 0) == 0) {
    KDB_ASSIGN_OR_RETURN(client::Endpoint endpoint, client::ParseServerUrl(stored->server_url));
    if (options.port != 0) endpoint.port = options.port;
    return endpoint;
  }
  const uint16_t port = options.port == 0 ? client::kDefaultPort : options.port;
  return client::ParseServerUrl(fmt::format("http://localhost:{}", port));
}

bool HasLogin(const Context& context) {
  const Credential* const stored = context.store.Find(context.options.instance);
  return context.options.user ||
         (stored != nullptr && MaySendToken(stored->server_url, context.endpoint));
}

Status Authenticate(Context* context, Credentials which) {
  const Options& options = context->options;
  context->session = std::make_unique<client::Session>(context->endpoint, options.timeouts);
  BeginLogin(context, "");
  const std::optional<std::string> token = GivenToken(*context);
  const bool lone_password =
      (options.password || options.password_file) && !options.user && !options.token;
  if (lone_password && (token || context->store.Find(options.instance) != nullptr)) {
    return client::ConfigurationError(
        "a password needs --user. Without one, the stored login is used.");
  }
  if (token) {
    client::Tokens tokens;
    tokens.access_token = *token;
    BeginLogin(context, "", std::move(tokens));
    return Status::Ok();
  }
  if (options.user)
    return LogInWithOptions(context, which == Credentials::kAny && InputIsTerminal());
  if (const Credential* stored = context->store.Find(options.instance)) {
    KDB_ASSIGN_OR_RETURN(const bool usable, UseStored(context, *stored));
    if (usable) return Status::Ok();
  }
  if (which == Credentials::kGivenOnly) {
    return client::ConfigurationError(
        "no credentials, or they have expired. Use --user with "
        "KALAMDB_PASSWORD or --password-file, --token, or log in once with --save-credentials.",
        ErrorCode::kUnauthorized);
  }
  if (InputIsTerminal()) return AskForLogin(context);
  if (!context->endpoint.IsLoopback()) {
    return client::ConfigurationError(
        "No authentication credentials available. Use --user and --password, or run "
        "interactively.",
        ErrorCode::kUnauthorized);
  }
  const Status status = LogInOnce(context, "root", "");
  if (status.ok()) return status;
  if (context->session->setup_required()) {
    return {ErrorCode::kUnauthorized,
            "Server setup required: root has no password yet. Run kalam at a terminal, or POST "
            "/v1/api/auth/setup."};
  }
  context->Verbose(fmt::format("Continuing without credentials: {}", status.message()));
  return Status::Ok();
}

Status Probe(Context* context) {
  KDB_ASSIGN_OR_RETURN(const client::SqlReply reply, Execute(context, kProbe));
  // A 403 means that the server has accepted the credentials.
  if (reply.ok() || reply.http_status == 403) return Status::Ok();
  if (reply.http_status == 400) return Status::Ok();
  // Such a node still answers about itself, and its operator needs the prompt most now.
  if (reply.ToStatus().reason() == Reason::kNoLeader) {
    PrintDiagnostic(
        "Warning: this node reaches no leader. It answers only administrators, and only about "
        "itself: try \\cluster list");
    return Status::Ok();
  }
  const bool stored = context->login->shared() && !context->options.user;
  if (reply.http_status == 401 && stored && InputIsTerminal()) {
    // Tokens of a server that has been set up anew, or of an account that has changed.
    PrintDiagnostic(fmt::format("Warning: {}", reply.ToStatus().message()));
    return AskForLogin(context);
  }
  return reply.ToStatus();
}

Status RunSetupWizard(Context* context) {
  const auto ask_twice = [](const char* what) -> std::optional<std::string> {
    for (;;) {
      const std::optional<std::string> first = AskPassword(fmt::format("{}: ", what));
      if (!first) return std::nullopt;
      const std::optional<std::string> second = AskPassword(fmt::format("{} again: ", what));
      if (!second) return std::nullopt;
      if (*first == *second && !first->empty()) return first;
      PrintLine(first->empty() ? "It must not be empty." : "The two do not match; try again.");
    }
  };
  const Status cancelled(ErrorCode::kUnauthorized,
                         "Server setup required: the setup was cancelled");
  PrintLine("This server has not been set up. Its first account gets the role dba.");
  std::string user;
  while (user.empty() || user == "root") {
    const std::optional<std::string> typed = AskLine("User (not root): ");
    if (!typed) return cancelled;
    user = Trim(*typed);
  }
  const std::optional<std::string> password = ask_twice("Password");
  if (!password) return cancelled;
  const std::optional<std::string> root_password = ask_twice("Password of root");
  if (!root_password) return cancelled;
  const std::optional<std::string> email = AskLine("Email (may be empty): ");
  if (!email) return cancelled;
  const Status done = context->session->SetUp(user, *password, *root_password, Trim(*email));
  if (!done.ok()) {
    return {done.code(), fmt::format("Server setup required: {}", done.message())};
  }
  KDB_RETURN_IF_ERROR(BlameCredentials(LogInOnce(context, user, *password)));
  PrintLine(fmt::format("The server is set up; logged in as {}.", user));
  return SaveLogin(context);
}

}  // namespace kalamdb::cli
