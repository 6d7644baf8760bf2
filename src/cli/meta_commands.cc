// A table from names to what they do; most of it is SQL.
#include "cli/meta_commands.h"

#include <fmt/format.h>

#include <array>

#include "cli/cluster_commands.h"
#include "cli/command_words.h"
#include "cli/consume.h"
#include "cli/copy_rows.h"
#include "cli/credential_commands.h"
#include "cli/health.h"
#include "cli/job_wait.h"
#include "cli/script.h"
#include "cli/subscribe.h"
#include "cli/table_description.h"
#include "cli/terminal.h"
#include "cli/user_files.h"
#include "cli/version.h"
#include "client/statement_split.h"
#include "client/text.h"

namespace kalamdb::cli {
namespace {

using client::WithoutSemicolon;

std::string_view WithoutQuotes(std::string_view text) {
  if (text.size() >= 2 && (text.front() == '\'' || text.front() == '"') &&
      text.back() == text.front()) {
    return text.substr(1, text.size() - 2);
  }
  return text;
}

Status Quit(Context* context, std::string_view) {
  if (!context->piped) context->output.PrintNote("Goodbye!");
  return Status::Ok();
}

Status Help(Context* context, std::string_view) {
  return context->output.WriteAnswer(fmt::format("{}\n", HelpText()));
}

void PrintRow(std::string_view name, std::string_view value) {
  PrintLine(fmt::format("  {:<15}{}", fmt::format("{}:", name), value));
}

void PrintClusterRows(Context* context) {
  const Result<ClusterView> cluster = AskCluster(context);
  if (!cluster.ok()) {
    // Only administrators may read it.
    PrintRow("Cluster", "unknown");
    return;
  }
  PrintRow("Cluster", cluster->id.empty() ? "unknown" : cluster->id);
  PrintRow("Mode", cluster->standalone ? "Standalone" : "Cluster");
  PrintRow("Nodes", fmt::format("{} total, {} active, {} offline", cluster->nodes, cluster->active,
                                cluster->offline));
}

std::string TimeoutText(std::chrono::milliseconds wait) {
  return wait > std::chrono::hours(24) ? "none" : fmt::format("{}s", wait.count() / 1000.0);
}

Status Info(Context* context, std::string_view) {
  const ServerVersion server = AskVersion(context);
  const auto seconds =
      std::chrono::duration_cast<std::chrono::seconds>(client::Clock::now() - context->started)
          .count();
  PrintLine("Connection");
  PrintRow("Server URL", context->endpoint.Url());
  PrintRow("User ID", context->user);
  PrintRow("Connected", server.version.empty() ? "unknown" : "yes");
  PrintRow("Session time", fmt::format("{}s", seconds));
  PrintLine("\nServer");
  PrintRow("Version", server.version.empty() ? "unknown" : server.version);
  PrintRow("API Version", server.api_version.empty() ? "unknown" : server.api_version);
  PrintRow("Build date", server.build_date.empty() ? "unknown" : server.build_date);
  PrintLine("\nCluster");
  PrintClusterRows(context);
  PrintLine("\nCLI Config");
  PrintRow("File", context->config.path);
  PrintRow("Format", client::OutputFormatName(context->output.format()));
  PrintRow("Color", context->output.color() ? "on" : "off");
  PrintRow("Timeout", TimeoutText(context->options.timeouts.request));
  PrintRow("Retries",
           fmt::format("{} (of statements that only read)", context->config.max_retries));
  PrintLine("\nHistory");
  PrintRow("File", HomeDirectory() + "/.kalam/history");
  PrintLine("\nClient");
  PrintRow("CLI version", fmt::format("{} (built: {})", Version(), BuildTime()));
  PrintLine("\nStatistics");
  PrintRow("Statements", fmt::format("{}, {} failed", context->statistics.requests,
                                     context->statistics.failures));
  PrintRow("Server time", fmt::format("{:.3f} ms", context->statistics.took_millis));
  PrintLine("\nCredentials");
  PrintRow("Instance", context->options.instance);
  PrintRow("File", context->store.path());
  PrintRow("Stored", context->store.Find(context->options.instance) != nullptr ? "yes" : "no");
  return Status::Ok();
}

Status ShowHistory(Context*, std::string_view) {
  std::fputs("The history of statements is available in the interactive shell\n", stderr);
  return Status::Ok();
}

Status Sessions(Context* context, std::string_view) {
  return RunSql(context, "SELECT * FROM system.sessions ORDER BY last_seen_at DESC, session_id");
}

Status Stats(Context* context, std::string_view) {
  return RunSql(
      context,
      "SELECT metric_name, metric_value FROM system.stats ORDER BY metric_name LIMIT 5000");
}

Status Health(Context* context, std::string_view) {
  return WithDiagnostics(*context, ShowHealth(context));
}

Status Tables(Context* context, std::string_view rest) {
  return ListTables(context, WithoutSemicolon(rest));
}

Status Namespaces(Context* context, std::string_view) { return RunSql(context, "SHOW NAMESPACES"); }

Status Accounts(Context* context, std::string_view) {
  return RunSql(context,
                "SELECT user_id, role, email, last_login_at FROM system.users "
                "WHERE deleted_at IS NULL ORDER BY user_id");
}

Status Policies(Context* context, std::string_view) {
  return RunSql(context,
                "SELECT namespace_id, table_name, policy_name, command, roles, using_expression, "
                "check_expression FROM system.table_policies ORDER BY 1, 2, 3");
}

// on, off, or the opposite of `now`.
Result<bool> Switched(std::string_view command, std::string_view rest, bool now) {
  const std::string_view word = WithoutSemicolon(rest);
  if (word.empty()) return !now;
  if (word == "on" || word == "off") return word == "on";
  return ParseError(fmt::format("{} takes on, off or nothing", command));
}

Status Timing(Context* context, std::string_view rest) {
  KDB_ASSIGN_OR_RETURN(const bool on, Switched("\\timing", rest, context->output.timing()));
  context->output.set_timing(on);
  context->output.PrintNote(on ? "Timing is on" : "Timing is off");
  return Status::Ok();
}

Status WriteAnswersTo(Context* context, std::string_view rest) {
  return context->output.WriteTo(ExpandHome(std::string(WithoutQuotes(WithoutSemicolon(rest)))));
}

Status Edit(Context*, std::string_view) {
  return {ErrorCode::kInvalidInput, "\\e opens the editor in the interactive shell only"};
}

Status Expanded(Context* context, std::string_view rest) {
  KDB_ASSIGN_OR_RETURN(const bool on, Switched("\\x", rest, context->output.expanded()));
  context->output.set_expanded(on);
  context->output.PrintNote(context->output.expanded() ? "Each row is a list of its columns"
                                                       : "Rows are a table where it fits");
  return Status::Ok();
}

Status Include(Context* context, std::string_view rest) {
  const std::string path = ExpandHome(std::string(WithoutQuotes(WithoutSemicolon(rest))));
  if (path.empty()) return ParseError("\\i requires a file");
  KDB_ASSIGN_OR_RETURN(client::ScriptReader script, client::ScriptReader::Open(path));
  return RunScript(context, &script, path);
}

Status Describe(Context* context, std::string_view rest, Detail detail) {
  const std::string_view name = WithoutSemicolon(rest);
  if (name.empty()) return ListTables(context, "");
  // It becomes part of a statement.
  if (name.find_first_of(" \t\r\n;") != std::string_view::npos) {
    return ParseError(fmt::format("'{}' is no name of a table", name));
  }
  return DescribeTable(context, name, detail);
}

Status DescribeColumns(Context* context, std::string_view rest) {
  return Describe(context, rest, Detail::kColumns);
}

Status DescribeEverything(Context* context, std::string_view rest) {
  return Describe(context, rest, Detail::kEverything);
}

Status As(Context* context, std::string_view rest) {
  const std::string_view user = WithoutQuotes(TakeWord(&rest));
  const std::string_view sql = WithoutSemicolon(rest);
  if (user.empty() || sql.empty()) return ParseError("\\as requires a user and a SQL statement");
  return RunSql(context, fmt::format("EXECUTE AS USER {} ({}\n)", client::QuoteLiteral(user), sql));
}

Status Format(Context* context, std::string_view rest) {
  const std::string_view name = WithoutSemicolon(rest);
  if (name.empty()) return ParseError("\\format requires: table, json, jsonl, or csv");
  const std::optional<client::OutputFormat> format = client::OutputFormatByName(name);
  if (!format) {
    std::fputs(fmt::format("Unknown format: {}. Use: table, json, jsonl, or csv\n", name).c_str(),
               stderr);
    return Output::Reported();
  }
  context->output.set_format(*format);
  PrintLine(fmt::format("Output format set to: {}", name));
  return Status::Ok();
}

Status Refresh(Context* context, std::string_view) {
  context->output.PrintNote("Table names refreshed");
  return Status::Ok();
}

Status Flush(Context* context, std::string_view) {
  context->output.PrintNote("Storage flushing all tables in current namespace...");
  // The statement skips tables whose flush is under way.
  KDB_ASSIGN_OR_RETURN(const bool sees_jobs, AwaitOpenJobs(context, "flush"));
  if (!sees_jobs) return RunSql(context, "STORAGE FLUSH ALL");
  KDB_RETURN_IF_ERROR(RunAndAwaitJobs(context, "STORAGE FLUSH ALL"));
  context->output.PrintNote("Storage flush completed successfully");
  return Status::Ok();
}

Status Backup(Context* context, std::string_view rest) {
  const std::string_view directory = WithoutQuotes(WithoutSemicolon(rest));
  if (directory.empty()) return ParseError("\\backup requires a directory on the server's machine");
  return RunAndAwaitJobs(context, "BACKUP DATABASE TO " + client::QuoteLiteral(directory));
}

Status Subscribe(Context* context, std::string_view rest) {
  if (Trim(rest).empty()) return ParseError("\\subscribe requires a SQL query");
  return RunSubscription(context, rest, {});
}

Status Unsubscribe(Context*, std::string_view) {
  PrintLine("No active subscription to cancel");
  return Status::Ok();
}

Status Consume(Context* context, std::string_view rest) {
  KDB_ASSIGN_OR_RETURN(const ConsumeOptions options, ParseConsume(rest));
  return RunConsume(context, options);
}

Status ShowCredentials(Context* context, std::string_view) {
  ShowStoredCredentials(*context);
  return Status::Ok();
}

Status UpdateCredentials(Context* context, std::string_view rest) {
  const std::string_view user = TakeWord(&rest);
  const std::string_view password = TakeWord(&rest);
  if (user.empty() || password.empty()) {
    return ParseError("\\update-credentials requires a user and a password");
  }
  return UpdateStoredCredentials(context, user, password);
}

Status DeleteCredentials(Context* context, std::string_view) {
  return DeleteStoredCredentials(context);
}

Status Cluster(Context* context, std::string_view rest) { return RunClusterCommand(context, rest); }

// What may follow a command.
enum class Takes : uint8_t { kNothing, kLine, kSql };

struct Command {
  std::string_view name;
  Status (*run)(Context*, std::string_view rest);
  Takes takes = Takes::kNothing;
};

constexpr std::array kCommands = {
    Command{"quit", Quit},
    Command{"q", Quit},
    Command{"help", Help},
    Command{"?", Help},
    Command{"info", Info},
    Command{"session", Info},
    Command{"history", ShowHistory},
    Command{"h", ShowHistory},
    Command{"sessions", Sessions},
    Command{"stats", Stats},
    Command{"metrics", Stats},
    Command{"health", Health},
    Command{"dt", Tables, Takes::kLine},
    Command{"tables", Tables, Takes::kLine},
    Command{"l", Namespaces},
    Command{"dn", Namespaces},
    Command{"dp", Policies},
    Command{"du", Accounts},
    Command{"x", Expanded, Takes::kLine},
    Command{"i", Include, Takes::kLine},
    Command{"d", DescribeColumns, Takes::kLine},
    Command{"d+", DescribeEverything, Takes::kLine},
    Command{"describe", DescribeColumns, Takes::kLine},
    Command{"copy", CopyRows, Takes::kSql},
    Command{"o", WriteAnswersTo, Takes::kLine},
    Command{"timing", Timing, Takes::kLine},
    Command{"e", Edit},
    Command{"edit", Edit},
    Command{"as", As, Takes::kSql},
    Command{"format", Format, Takes::kLine},
    Command{"refresh-tables", Refresh},
    Command{"refresh", Refresh},
    Command{"flush", Flush},
    Command{"backup", Backup, Takes::kLine},
    Command{"subscribe", Subscribe, Takes::kSql},
    Command{"watch", Subscribe, Takes::kSql},
    Command{"live", Subscribe, Takes::kSql},
    Command{"unsubscribe", Unsubscribe, Takes::kLine},
    Command{"unwatch", Unsubscribe, Takes::kLine},
    Command{"consume", Consume, Takes::kLine},
    Command{"show-credentials", ShowCredentials},
    Command{"credentials", ShowCredentials},
    Command{"update-credentials", UpdateCredentials, Takes::kLine},
    Command{"delete-credentials", DeleteCredentials},
    Command{"cluster", Cluster, Takes::kLine},
};

}  // namespace

std::vector<std::string> ShellCommands() {
  std::vector<std::string> names;
  for (const Command& command : kCommands) names.push_back(fmt::format("\\{}", command.name));
  return names;
}

std::string_view MetaCommandIn(std::string_view text) {
  text = Trim(text);
  if (!text.empty() && text.front() == '\\') return text;
  constexpr size_t kLongestWord = 4;
  text = WithoutSemicolon(text);
  if (text.size() > kLongestWord) return {};
  const std::string word = AsciiLower(text);
  if (word == "exit" || word == "quit") return "\\quit";
  if (word == "help") return "\\help";
  return {};
}

bool EndsWithQuit(std::string_view text) {
  const size_t line_end = text.rfind('\n');
  if (line_end == std::string_view::npos) return false;
  const std::string_view last = Trim(text.substr(line_end));
  if (last != "\\q" && last != "\\quit") return false;
  // A semicolon ends the statement exactly when no quote or comment is open.
  return client::EndOf(std::string(text.substr(0, line_end + 1)) + ";").terminated;
}

Result<AfterCommand> RunMetaCommand(Context* context, std::string_view line) {
  std::string_view rest = Trim(line);
  std::string_view name = TakeWord(&rest).substr(1);
  // "\dt;" means "\dt".
  while (!name.empty() && name.back() == ';') name.remove_suffix(1);
  for (const Command& command : kCommands) {
    if (command.name != name) continue;
    // Whatever follows it, no further statement may run.
    if (command.run == Quit) rest = {};
    // Pasted lines, or a name that the command would not heed.
    const std::string_view given = WithoutSemicolon(rest);
    const bool comment = given.starts_with("--") && given.find('\n') == std::string_view::npos;
    if (command.takes == Takes::kNothing && !given.empty() && !comment)
      return ParseError(fmt::format("\\{} takes no argument", name));
    if (command.takes == Takes::kLine && !given.empty() &&
        Trim(line).find('\n') != std::string_view::npos)
      return ParseError(fmt::format("\\{} takes one line", name));
    KDB_RETURN_IF_ERROR(command.run(context, rest));
    return command.run == Quit ? AfterCommand::kQuit : AfterCommand::kContinue;
  }
  std::fputs(fmt::format("Unknown command: \\{}. Type \\help for help.\n", name).c_str(), stderr);
  return Output::Reported();
}

}  // namespace kalamdb::cli
