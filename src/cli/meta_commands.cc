// The commands, and the table of their names and help lines. Most commands send SQL.
#include "cli/meta_commands.h"

#include <fmt/format.h>

#include <span>

#include "base/sql_scanner.h"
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
#include "client/mistakes.h"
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

Status Help(Context* context, std::string_view);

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
  PrintRow("User ID", context->login->name());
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
  PrintRow("Format", console::OutputFormatName(context->output.format()));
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

Status Health(Context* context, std::string_view) { return ShowHealth(context); }

Status Tables(Context* context, std::string_view rest) { return ListTables(context, rest); }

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
Result<bool> Switched(std::string_view command, std::string_view word, bool now) {
  if (word.empty()) return !now;
  if (word == "on" || word == "off") return word == "on";
  return client::ParseError(fmt::format("{} takes on, off or nothing", command));
}

Status Timing(Context* context, std::string_view rest) {
  KDB_ASSIGN_OR_RETURN(const bool on, Switched("\\timing", rest, context->output.timing()));
  context->output.set_timing(on);
  context->output.PrintNote(on ? "Timing is on" : "Timing is off");
  return Status::Ok();
}

Status WriteAnswersTo(Context* context, std::string_view rest) {
  return context->output.WriteTo(ExpandHome(std::string(WithoutQuotes(rest))));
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
  const std::string path = ExpandHome(std::string(WithoutQuotes(rest)));
  Result<console::ScriptReader> script = client::ParseError("\\i requires a file");
  if (!path.empty()) script = console::ScriptReader::Open(path, context->interrupt());
  const Status status = script.ok() ? RunScript(context, &*script, path) : script.status();
  if (!status.ok()) context->transaction.Fail();
  return status;
}

Status Describe(Context* context, std::string_view name, Detail detail) {
  if (name.empty()) return ListTables(context, "");
  // It becomes part of a statement.
  if (name.find_first_of(" \t\r\n;") != std::string_view::npos) {
    return client::ParseError(fmt::format("'{}' is no name of a table", name));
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
  if (user.empty() || sql.empty()) {
    if (context->piped) context->transaction.Fail();  // as an unknown command does
    return client::ParseError("\\as requires a user and a SQL statement");
  }
  return RunSql(context, fmt::format("EXECUTE AS USER {} ({}\n)", client::QuoteLiteral(user), sql));
}

Status Format(Context* context, std::string_view name) {
  if (name.empty()) return client::ParseError("\\format requires: table, json, jsonl, or csv");
  const std::optional<console::OutputFormat> format = console::OutputFormatByName(name);
  if (!format) {
    std::fputs(fmt::format("Unknown format: {}. Use: table, json, jsonl, or csv\n", name).c_str(),
               stderr);
    return Output::Reported();
  }
  context->output.set_format(*format);
  const std::string line = fmt::format("Output format set to: {}", name);
  context->piped ? context->output.PrintNote(line) : PrintLine(line);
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

// Runs `statement` with the directory that follows `command`.
Status RunOnDirectory(Context* context, std::string_view command, std::string_view statement,
                      std::string_view rest) {
  const std::string_view directory = WithoutQuotes(rest);
  if (directory.empty())
    return client::ParseError(
        fmt::format("{} requires a directory on the server's machine", command));
  return RunAndAwaitJobs(context, fmt::format("{} {}", statement, client::QuoteLiteral(directory)));
}

Status Backup(Context* context, std::string_view rest) {
  return RunOnDirectory(context, "\\backup", "BACKUP DATABASE TO", rest);
}

Status Restore(Context* context, std::string_view rest) {
  return RunOnDirectory(context, "\\restore", "RESTORE DATABASE FROM", rest);
}

Status Subscribe(Context* context, std::string_view rest) {
  if (Trim(rest).empty()) return client::ParseError("\\subscribe requires a SQL query");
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
  const std::vector<std::string_view> words = SplitWords(rest);
  if (words.size() != 2) {
    return client::ParseError(
        "\\update-credentials requires a user and a password; kalam --update-credentials takes a "
        "password with blanks");
  }
  return UpdateStoredCredentials(context, words[0], words[1]);
}

Status DeleteCredentials(Context* context, std::string_view) {
  return DeleteStoredCredentials(context);
}

// What may follow a command.
enum class Takes : uint8_t {
  kNothing,
  kLine,  // the command gets it without comments and without the semicolons at its end
  kOptions,  // a line in which --word is an argument; its semicolons stay, as a password may end in one
  kSql,
  kAnything,  // and ignores it
};

struct Command {
  std::string_view names;  // separated by blanks
  Status (*run)(Context*, std::string_view rest);
  Takes takes;
  std::string_view help;  // lines; a tab separates the usage from its explanation
  AfterCommand after = AfterCommand::kContinue;
};

using enum Takes;

constexpr Command kBasics[] = {
    {"help ?", Help, kNothing, "\\help, \\?\tthis text"},
    {"quit q", Quit, kAnything,
     "\\quit, \\q\tleave; exit, quit and help work without the backslash", AfterCommand::kQuit},
    {"history h", ShowHistory, kNothing, "\\history, \\h\tearlier statements"},
};

constexpr Command kMetaCommands[] = {
    {"dt tables", Tables, kLine,
     "\\dt, \\tables [PATTERN]\ttables; * stands for any part of a name"},
    {"d describe", DescribeColumns, kLine, "\\d T, \\describe T\tcolumns of a table (T or ns.T)"},
    {"d+", DescribeEverything, kLine, "\\d+ T\teverything about a table"},
    {"l dn", Namespaces, kNothing, "\\l, \\dn\tnamespaces"},
    {"dp", Policies, kNothing, "\\dp\tpolicies (for administrators)"},
    {"du", Accounts, kNothing, "\\du\taccounts (for administrators)"},
    {"x", Expanded, kLine, "\\x [on|off]\teach row as a list of its columns"},
    {"i", Include, kLine, "\\i FILE\trun the statements of a file"},
    {"o", WriteAnswersTo, kLine,
     "\\o [FILE]\twrite answers into a file, and to the terminal again"},
    {"e edit", Edit, kNothing, "\\e, \\edit\tedit the last statement in VISUAL or EDITOR"},
    {"copy", CopyRows, kSql,
     "\\copy T FROM FILE\tput the rows of a file (csv, json, jsonl) into a table\n"
     "\\copy T|(SELECT ...) TO FILE\twrite rows into a file"},
    {"timing", Timing, kLine, "\\timing [on|off]\thow long statements take"},
    {"format", Format, kLine, "\\format table|json|jsonl|csv\toutput format"},
    {"info session", Info, kNothing, "\\info, \\session\tthis session"},
    {"sessions", Sessions, kNothing, "\\sessions\tsessions of the server (for administrators)"},
    {"stats metrics", Stats, kNothing,
     "\\stats, \\metrics\tfigures of the server (for administrators)"},
    {"health", Health, kNothing, "\\health\thealth of the server"},
    {"flush", Flush, kNothing, "\\flush\tflush the tables of the namespace to cold storage"},
    {"backup", Backup, kLine,
     "\\backup DIRECTORY\tback up the database on the server, and wait for the outcome"},
    {"restore", Restore, kLine,
     "\\restore DIRECTORY\tstage a backup for the server's next start, and wait for the outcome"},
    {"as", As, kSql, "\\as USER SQL\trun SQL as another user"},
    {"refresh-tables refresh", Refresh, kNothing,
     "\\refresh-tables, \\refresh\tread table names again"},
};

constexpr Command kLiveCommands[] = {
    {"subscribe watch live", Subscribe, kSql,
     "\\subscribe SQL, \\watch, \\live\tfollow a live query; Ctrl+C ends it\n"
     "  ... OPTIONS (last_rows=N)\tbegin with the newest N rows\n"
     "  ... OPTIONS (batch_size=N)\trows in a batch of the snapshot"},
    {"unsubscribe unwatch", Unsubscribe, kLine,
     "\\unsubscribe, \\unwatch\t(a live query ends with Ctrl+C)"},
};

constexpr Command kClusterCommands[] = {
    {"cluster", RunClusterCommand, kOptions, ""},
};

constexpr Command kCredentialCommands[] = {
    {"show-credentials credentials", ShowCredentials, kNothing,
     "\\show-credentials\twhat is stored for this instance; also \\credentials"},
    {"update-credentials", UpdateCredentials, kOptions,
     "\\update-credentials USER PW\tlog in and store the tokens"},
    {"delete-credentials", DeleteCredentials, kNothing, "\\delete-credentials\tforget them"},
};

constexpr Command kTopicCommands[] = {
    {"consume", Consume, kOptions,
     "\\consume TOPIC\tread messages of a topic until Ctrl+C\n"
     "  --group G\tremember what has been read\n"
     "  --from earliest|latest|N\twhere a new group begins (latest)\n"
     "  --partition N\tonly this partition\n"
     "  --limit N, --timeout S\tend after N messages, S seconds"},
};

// A part of the help text, with the commands that it describes.
struct Section {
  std::string_view title;
  std::span<const Command> commands;
  std::string_view first_lines = {};  // as Command::help
  std::string (*last_lines)() = nullptr;
};

constexpr Section kSections[] = {
    {"Basics", kBasics,
     "statement;\trun SQL; it may go over several lines\n"
     "  ... file('path'[, 'mime'])\tsend a file along"},
    {"Meta Commands", kMetaCommands},
    {"Live Queries", kLiveCommands},
    {"Cluster Commands (for administrators)", kClusterCommands, "", ClusterHelp},
    {"Credentials", kCredentialCommands},
    {"Topic Consumption", kTopicCommands},
    {"Examples",
     {},
     "CREATE NAMESPACE app;\n"
     "CREATE TABLE app.notes (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), body TEXT) WITH (TYPE "
     "= 'USER');\n"
     "INSERT INTO app.notes (body) VALUES ('hello');\n"
     "SELECT * FROM app.notes;\n"
     "\\live SELECT * FROM app.notes"},
};

void AppendHelp(std::string_view lines, std::string* text) {
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    const size_t tab = line.find('\t');
    *text += tab == line.npos
                 ? fmt::format("  {}\n", line)
                 : fmt::format("  {:<29} {}\n", line.substr(0, tab), line.substr(tab + 1));
  }
}

Status Help(Context* context, std::string_view) {
  std::string text;
  for (const Section& section : kSections) {
    text += fmt::format("{}{}\n", text.empty() ? "" : "\n", section.title);
    AppendHelp(section.first_lines, &text);
    for (const Command& command : section.commands) AppendHelp(command.help, &text);
    if (section.last_lines != nullptr) AppendHelp(section.last_lines(), &text);
  }
  return context->output.WriteAnswer(text);
}

// Calls `visit` with each name of each command.
template <typename Visit>
void ForEachName(Visit visit) {
  for (const Section& section : kSections) {
    for (const Command& command : section.commands) {
      for (std::string_view rest = command.names; !rest.empty();) visit(TakeWord(&rest), command);
    }
  }
}

// The arguments without the comments that the lexer of SQL finds. But arguments are words, such as
// paths, so nothing that begins inside a word or is never closed counts.
std::string WithoutComments(std::string_view line, bool has_options) {
  std::string kept;
  for (bool begins_word = true; !line.empty();) {
    SqlScanner scanner(line);
    const SqlToken token = scanner.Next();
    const bool comment = token.kind == SqlTokenKind::kComment;
    const bool option = has_options && line.starts_with("--") && line.size() > 2 &&
                        line[2] != ' ' && line[2] != '\t';
    const bool drops = comment && begins_word && !option && !scanner.open();
    const bool quotes = begins_word && (line[0] == '\'' || line[0] == '"' || line[0] == '`');
    const bool plain = comment || scanner.open() || (token.is_quoted() && !quotes);
    const size_t length = plain && !drops ? 1 : token.length;
    if (!drops) kept += line.substr(0, length);
    begins_word = drops || token.kind == SqlTokenKind::kBlank || token.symbol == ';';
    line.remove_prefix(length);
  }
  return std::string(Trim(kept));
}

}  // namespace

std::vector<std::string> ShellCommands() {
  std::vector<std::string> names;
  ForEachName(
      [&](std::string_view name, const Command&) { names.push_back(fmt::format("\\{}", name)); });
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

bool HasArguments(std::string_view command) {
  TakeWord(&command);
  return !WithoutSemicolon(WithoutComments(command, /*has_options=*/false)).empty();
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
  const Command* command = nullptr;
  ForEachName([&](std::string_view known, const Command& its) {
    if (known == name) command = &its;
  });
  if (command == nullptr) {
    // It may have been meant to write, and nobody reads the error before the COMMIT is sent.
    if (context->piped) context->transaction.Fail();
    std::fputs(fmt::format("Unknown command: \\{}. Type \\help for help.\n", name).c_str(), stderr);
    return Output::Reported();
  }
  std::string arguments;
  if (command->takes != kSql && command->takes != kAnything) {
    // The command would ignore pasted lines, or a name that it does not expect.
    if (!WithoutSemicolon(rest).empty() && Trim(line).contains('\n'))
      return client::ParseError(fmt::format("\\{} takes one line", name));
    rest = arguments = WithoutComments(rest, command->takes == kOptions);
    if (command->takes != kOptions) rest = WithoutSemicolon(rest);
    if (command->takes == kNothing && !rest.empty())
      return client::ParseError(fmt::format("\\{} takes no argument", name));
  }
  KDB_RETURN_IF_ERROR(command->run(context, rest));
  return command->after;
}

}  // namespace kalamdb::cli
