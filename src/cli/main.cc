// kalam: SQL and live queries of a KalamDB server from the command line. Exit status 0 for success,
// 1 for any error, 2 for options that cannot be read.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <clocale>
#include <cstdlib>
#include <cstring>

#include "base/ascii.h"
#include "cli/connect.h"
#include "cli/consume.h"
#include "cli/context.h"
#include "cli/credential_commands.h"
#include "cli/doctor.h"
#include "cli/mcp_command.h"
#include "cli/meta_commands.h"
#include "cli/script.h"
#include "cli/shell.h"
#include "cli/subscribe.h"
#include "cli/terminal.h"
#include "cli/user_files.h"
#include "client/mistakes.h"
#include "console/input_file.h"
#include "console/script_reader.h"

namespace kalamdb::cli {
namespace {

constexpr std::string_view kAboutSubscriptions =
    "Live queries belong to the process that started them and end with it (Ctrl+C).\n"
    "SELECT * FROM system.live shows those of the server; KILL LIVE QUERY '<live_id>' ends one.";

Output MakeOutput(const Options& options, const ShellConfig& config) {
  const console::OutputFormat format =
      console::OutputFormatByName(options.format.value_or(config.format))
          .value_or(console::OutputFormat::kTable);
  const bool color = !options.no_color && config.color && OutputIsTerminal() &&
                     TerminalHasCursor() && std::getenv("NO_COLOR") == nullptr;
  return {format, color, config.timestamps};
}

Status RunCommandText(Context* context, const std::string& text) {
  const std::string_view command = Trim(text);
  if (command.empty()) return client::ParseError("Empty command");
  if (command.front() == '\\') return RunMetaCommand(context, command).status();
  return RunSql(context, text);
}

Status Run(Context* context) {
  const Options& options = context->options;
  if (options.init_agent) {
    return WriteAgentProject(options.agent,
                             InputIsTerminal() && !options.init_agent_non_interactive);
  }
  bool handled = false;
  KDB_RETURN_IF_ERROR(RunCredentialOptions(context, &handled));
  if (handled) return Status::Ok();
  if (options.list_subscriptions || options.unsubscribe) {
    PrintLine(kAboutSubscriptions);
    return Status::Ok();
  }
  if (options.doctor) return RunDoctor(context, options.doctor_config);
  if (options.mcp.wanted) return RunMcp(context);
  if (options.consume) return RunConsume(context, options.consumer);
  std::optional<console::ScriptReader> script;
  if (options.file) {
    // Open the script first, so that an unreadable file fails without contacting the server.
    KDB_ASSIGN_OR_RETURN(script, console::ScriptReader::Open(*options.file));
  }
  KDB_RETURN_IF_ERROR(Authenticate(context));
  if (options.subscribe) {
    return RunSubscription(context, *options.subscribe, {options.subscription_timeout});
  }
  if (script) return RunScript(context, &*script, *options.file);
  if (options.command) return RunCommandText(context, *options.command);
  return RunShell(context);
}

// A socket would get the number of a closed standard stream, and with it what is printed. Writing
// to the replacement fails, as it would have.
void OccupyClosedStreams() {
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
    if (fcntl(fd, F_GETFD) < 0) open("/dev/null", O_RDONLY);
  }
}

int Main(int argc, char** argv) {
  OccupyClosedStreams();
  std::setlocale(LC_ALL, "");
  RestoreTerminalOnSignals();
  int exit_code = 0;
  const std::optional<Options> options = ParseOptions(argc, argv, &exit_code);
  if (!options) return exit_code;
  const auto fail = [](const Status& status) {
    PrintDiagnostic(fmt::format("Error: {}", status.message()));
    return 1;
  };
  // Otherwise a mistyped name would silently give the default configuration.
  if (options->config_path && !FileExists(*options->config_path))
    return fail(console::Unreadable(*options->config_path, std::strerror(ENOENT)));
  std::string warning;
  Result<ShellConfig> config =
      ShellConfig::Load(options->config_path.value_or(DefaultConfigPath()), &warning);
  if (!config.ok()) return fail(config.status());
  if (!warning.empty() && options->verbose) PrintDiagnostic(warning);
  Result<CredentialStore> store = CredentialStore::Load(CredentialsPath());
  if (!store.ok()) return fail(store.status());
  Result<client::Endpoint> endpoint = ChooseEndpoint(*options, *store);
  if (!endpoint.ok()) return fail(endpoint.status());
  const Output output = MakeOutput(*options, *config);
  Context context{*options, config.Take(), store.Take(), output, endpoint.Take(), nullptr, nullptr};
  Status status = Run(&context);
  if (status.ok()) status = WriteStandardOutput("");
  context.output.PrintError(status);
  const Status open = EndTransaction(&context);
  context.output.PrintError(open);
  // Statements that are typed or piped do not decide how the program ends.
  if (status.ok() && (context.options.command || context.options.file)) status = open;
  return status.ok() ? 0 : 1;
}

}  // namespace
}  // namespace kalamdb::cli

int main(int argc, char** argv) { return kalamdb::cli::Main(argc, argv); }
