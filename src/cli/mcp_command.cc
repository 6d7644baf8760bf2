// From the options to the settings of the room `mcp`, and the login of the user that it acts as.
#include "cli/mcp_command.h"

#include <fmt/format.h>

#include <csignal>
#include <cstdlib>

#include "base/process_memory.h"
#include "cli/connect.h"
#include "cli/terminal.h"
#include "cli/version.h"
#include "client/mistakes.h"
#include "client/retry.h"
#include "mcp/transports.h"

namespace kalamdb::cli {
namespace {

// Standard output belongs to the protocol.
void Report(std::string_view line) { PrintDiagnostic(fmt::format("kalam mcp: {}", line)); }

Result<mcp::Settings> McpSettings(const Context& context) {
  const McpOptions& options = context.options.mcp;
  mcp::Settings settings;
  settings.endpoint = context.endpoint;
  settings.timeouts = context.options.timeouts;
  settings.version = Version();
  settings.read_only = options.read_only;
  settings.max_result_bytes = options.max_result_bytes;
  settings.memory_table = options.memory_table;
  if (!options.embeddings_url.empty()) {
    KDB_ASSIGN_OR_RETURN(client::Endpoint endpoint, client::ParseServerUrl(options.embeddings_url));
    constexpr std::string_view kPath = "/embeddings";
    if (endpoint.prefix.ends_with(kPath))
      endpoint.prefix.resize(endpoint.prefix.size() - kPath.size());
    const char* const key = std::getenv("KALAM_EMBEDDINGS_KEY");
    settings.embeddings = {std::move(endpoint), options.embeddings_model,
                           key != nullptr ? key : ""};
  }
  return settings;
}

Status ServeOneUser(Context* context, mcp::Service* service) {
  const Status status = Authenticate(context, Credentials::kGivenOnly);
  // An assistant starts this program once, perhaps before the server runs.
  if (client::IsNetworkError(status.code())) {
    Report(
        fmt::format("{} does not answer; the first request tries again", context->endpoint.Url()));
  } else {
    KDB_RETURN_IF_ERROR(status);
  }
  const auto renew = [context]() -> Result<std::string> {
    KDB_RETURN_IF_ERROR(WithDiagnostics(*context, context->login->Renew()));
    return context->session->tokens().access_token;
  };
  return mcp::ServeStdio(std::make_unique<mcp::Account>(
      service, context->login->name(), status.ok() ? context->session->tokens().access_token : "",
      renew));
}

Status ServeCallers(const Options& options, mcp::Service* service) {
  if (options.user || options.token) {
    return client::ConfigurationError(
        "with --http every caller sends a token; leave out --user and --token");
  }
  const std::string& where = *options.mcp.http;
  const bool port_only = where.find_first_not_of("0123456789") == std::string::npos;
  mcp::HttpOptions http;
  KDB_ASSIGN_OR_RETURN(
      http.address, client::ParseServerUrl((port_only ? "http://127.0.0.1:" : "http://") + where));
  http.origins = options.mcp.origins;
  http.on_listening = [&] {
    Report(fmt::format("listening on http://{}/mcp", http.address.Authority()));
    if (!http.address.IsLoopback())
      Report("tokens travel unencrypted; put a proxy with TLS in front");
  };
  // Its bounds allow more descriptors than the usual 1024.
  RaiseOpenFileLimit();
  SignalQueue signals({SIGINT, SIGTERM});
  Status status = mcp::ServeHttp(service, http, signals.fd());
  while (signals.Take() != 0) {
  }
  return status;
}

}  // namespace

Status RunMcp(Context* context) {
  std::signal(SIGPIPE, SIG_IGN);
  KDB_ASSIGN_OR_RETURN(mcp::Settings settings, McpSettings(*context));
  mcp::Service service(std::move(settings));
  return context->options.mcp.http ? ServeCallers(context->options, &service)
                                   : ServeOneUser(context, &service);
}

}  // namespace kalamdb::cli
