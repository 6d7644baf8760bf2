// Three ways to read statements: the editor at a terminal, lines at a terminal that cannot move its
// cursor, and lines of a pipe. What is done with them is the same.
#include "cli/shell.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <iostream>

#include "base/ascii.h"
#include "cli/connect.h"
#include "cli/external_program.h"
#include "cli/health.h"
#include "cli/line_editor.h"
#include "cli/load_names.h"
#include "cli/meta_commands.h"
#include "cli/terminal.h"
#include "cli/user_files.h"
#include "cli/version.h"
#include "client/mistakes.h"
#include "client/retry.h"
#include "client/statement_split.h"
#include "client/text.h"
#include "console/display_width.h"

namespace kalamdb::cli {
namespace {

// A statement that grows beyond this is refused: the server takes 1 MiB of SQL.
constexpr size_t kMaxPending = 16u << 20;

void Banner(Context* context) {
  const Output& out = context->output;
  out.PrintNote("✓ Connected");
  out.PrintNote("┌──────────────────────────────────────────┐");
  out.PrintNote("│  KalamDB - SQL with live queries         │");
  out.PrintNote("└──────────────────────────────────────────┘");
  out.PrintNote(fmt::format("Connected to: {}", context->endpoint.Url()));
  out.PrintNote(fmt::format("User ID: {}", context->login->name()));
  if (const ServerVersion server = AskVersion(context); !server.version.empty()) {
    out.PrintNote(fmt::format("Server version: {}", server.version));
  }
  out.PrintNote(fmt::format("CLI version: {} (built: {})", Version(), BuildTime()));
  out.PrintNote("Type \\help for help, \\info for this session, \\quit to leave.");
  out.PrintNote("");
}

// Runs a finished text; false when the shell is to end. *status tells how it went.
bool Run(Context* context, std::string_view text, Status* status) {
  if (const std::string_view command = MetaCommandIn(text); !command.empty()) {
    const Result<AfterCommand> result = RunMetaCommand(context, command);
    *status = result.status();
    context->output.PrintTypedError(*status);
    return !(result.ok() && *result == AfterCommand::kQuit);
  }
  *status = Status::Ok();
  if (client::EndOf(text).blank || client::SplitStatements(text).empty()) return true;
  *status = RunSql(context, text);
  context->output.PrintTypedError(*status);
  return true;
}

// Statements out of lines.
class Lines {
 public:
  explicit Lines(Context* context) : context_(context) {}

  // Takes one line; false when the shell is to end. An empty line ends no statement, because nothing
  // tells whether it was pasted.
  bool Take(const std::string& line) {
    const std::string_view text = Trim(line);
    if (pending_.empty() && text.empty()) return true;
    if (pending_.empty() && !MetaCommandIn(text).empty()) return RunText(text);
    // Scanning the whole text again after each of many lines would take minutes.
    const bool may_end = pending_.empty() || line.contains(';') || line.contains("*/");
    if (!pending_.empty()) pending_ += '\n';
    pending_ += line;
    const client::TextEnd end = may_end ? client::EndOf(pending_) : client::TextEnd{.blank = false};
    if (end.terminated) return RunText(std::exchange(pending_, {}));
    if (end.blank) {
      pending_.clear();
    } else if (pending_.size() > kMaxPending) {
      context_->output.PrintTypedError(client::ParseError("the statement is too long"));
      gave_up_ = true;
      return false;  // the rest of it would be read as statements
    }
    return true;
  }

  // Runs what no semicolon has ended.
  void Finish() { RunText(std::exchange(pending_, {})); }

  [[nodiscard]] bool pending() const { return !pending_.empty(); }
  [[nodiscard]] bool gave_up() const { return gave_up_; }
  void Cancel() { pending_.clear(); }

 private:
  bool RunText(std::string_view text) {
    Status status;
    const bool go_on = Run(context_, text, &status);
    // A script must not go on to commit what it has failed to save.
    gave_up_ = context_->piped && status.reason() == Reason::kOutputLost;
    return go_on && !gave_up_;
  }

  Context* context_;
  std::string pending_;
  bool gave_up_ = false;
};

std::string Place(const Context& context, std::string_view name) {
  const std::string space = context.namespace_id.empty() ? "" : " " + context.namespace_id;
  // The server has chosen some of these names.
  return console::EscapeControls(fmt::format("KalamDB[{}] {}@{}{}{}", name, context.login->name(),
                                             context.endpoint.Authority(), space,
                                             context.transaction.open() ? " (transaction)" : ""));
}

void PrintCancelled(bool pending) {
  PrintLine(pending ? "Command cancelled" : "Use \\quit or \\q to exit");
}

// The shell at a terminal with a cursor.
class TypedShell {
 public:
  explicit TypedShell(Context* context)
      : context_(context),
        history_(HomeDirectory() + "/.kalam/history",
                 static_cast<size_t>(context->config.history_size)),
        editor_(&history_, &names_, &interrupt_, context->output.color()) {
    context_->session->SetInterrupt(interrupt_.fd());
    context_->spins = !context_->options.no_spinner && ErrorIsTerminal();
    context_->output.set_paging(true);
    name_ = ClusterName(context_);
    if (name_.empty()) name_ = context_->options.instance;
    Refresh();
  }
  ~TypedShell() {
    context_->session->SetInterrupt(-1);
    context_->spins = false;
    context_->output.set_paging(false);
  }
  TypedShell(const TypedShell&) = delete;
  TypedShell& operator=(const TypedShell&) = delete;

  void Loop() {
    std::string text;
    for (;;) {
      switch (editor_.Read(MakePrompt(), &text)) {
        case LineInput::kEnd:
          context_->output.PrintNote("Goodbye!");
          return;
        case LineInput::kCancelled:
          PrintCancelled(!Trim(text).empty());
          break;
        case LineInput::kLine:
          if (!Take(text)) return;
          break;
      }
    }
  }

 private:
  bool Take(std::string_view text) {
    if (EndsWithQuit(text)) {
      const std::string_view before = text.substr(0, text.rfind('\n'));
      const client::TextEnd end = client::EndOf(before);
      if (end.terminated) {
        Take(before);  // as a pasted script ends
      } else if (!end.blank) {
        PrintDiagnostic("The text did not end with a semicolon, so nothing of it has run.");
      }
      text = "\\quit";
    }
    const std::string_view whole_command = MetaCommandIn(text);
    if (const Status kept = history_.Add(whole_command.empty() ? text : whole_command);
        !kept.ok() && !history_failed_) {
      // Once is enough: the statements run all the same.
      history_failed_ = true;
      PrintDiagnostic(fmt::format("Warning: {}", kept.message()));
    }
    const std::string_view command =
        whole_command.substr(0, whole_command.find_first_of(" \t\r\n;"));
    // With arguments, \history and \e go the way of all commands, which refuses them.
    const bool alone = !HasArguments(whole_command);
    if (command == "\\h" && !alone) {
      PrintLine("\\h opens the history. \\help lists the commands, and docs/sql.md describes SQL.");
      return true;
    }
    if (alone && (command == "\\history" || command == "\\h")) {
      if (history_.entries().empty()) PrintLine("The history is empty");
      editor_.OpenMenu();
      return true;
    }
    if (alone && (command == "\\e" || command == "\\edit")) {
      EditLast();
      return true;
    }
    if (command.empty()) last_statement_ = text;
    Status status;
    const bool go_on = Run(context_, text, &status);
    // The Ctrl+C that ended the statement, or came too late for it, is not meant for the prompt.
    interrupt_.Take();
    if (client::IsNetworkError(status.code())) connected_ = false;
    // A refusal is an answer too. Shell commands may have asked nobody.
    if (!client::IsNetworkError(status.code()) && command.empty()) connected_ = true;
    const bool refresh = command == "\\refresh-tables" || command == "\\refresh";
    if (go_on && (refresh || (status.ok() && ChangesNames(text)))) Refresh();
    names_.SetCurrent(Current());
    return go_on;
  }

  // The saved text becomes the next prompt's: it is read once more before it runs.
  void EditLast() {
    Result<std::string> edited = OpenInEditor(last_statement_);
    interrupt_.Take();
    context_->output.PrintTypedError(edited.status());
    if (edited.ok()) editor_.BeginWith(std::string(Trim(*edited)));
  }

  static bool ChangesNames(std::string_view text) {
    const std::vector<std::string> statements = client::SplitStatements(text);
    return std::any_of(statements.begin(), statements.end(), [](const std::string& statement) {
      const std::string word = client::FirstWord(statement);
      return word == "create" || word == "drop" || word == "alter";
    });
  }

  [[nodiscard]] std::string_view Current() const {
    return context_->namespace_id.empty() ? "default" : std::string_view(context_->namespace_id);
  }

  void Refresh() {
    LoadNames(context_, &names_);
    names_.SetCurrent(Current());
    // Ctrl+C while names were read is not meant for the prompt.
    interrupt_.Take();
  }

  [[nodiscard]] Prompt MakePrompt() const {
    const std::string place = Place(*context_, name_);
    if (!context_->output.color()) {
      return {fmt::format("{} {} > ", connected_ ? "*" : "o", place), "> ", "  -> "};
    }
    return {fmt::format("{} {} ❯ ", connected_ ? "●" : "○", place), "❯ ", "  ↳ ❯ ",
            connected_ ? TextStyle::kGood : TextStyle::kBad};
  }

  Context* context_;
  // Ctrl+C is an event for as long as the shell lives.
  InterruptSignal interrupt_;
  History history_;
  NameCatalog names_;
  LineEditor editor_;
  std::string name_;
  std::string last_statement_;
  bool connected_ = true;
  bool history_failed_ = false;
};

// One line as the terminal itself edits it. False at the end of input; *cancelled after Ctrl+C.
bool ReadPlainLine(std::string_view prompt, InterruptSignal* interrupt, std::string* line,
                   bool* cancelled) {
  line->clear();
  *cancelled = false;
  std::fputs(std::string(prompt).c_str(), stdout);
  std::fflush(stdout);
  for (;;) {
    pollfd entries[2] = {{STDIN_FILENO, POLLIN, 0}, {interrupt->fd(), POLLIN, 0}};
    if (poll(entries, 2, -1) < 0) continue;
    if (entries[1].revents != 0 && interrupt->Take()) {
      std::fputc('\n', stdout);
      *cancelled = true;
      return true;
    }
    if (entries[0].revents == 0) continue;
    char byte = 0;
    const ssize_t n = ReadWaitingByte(&byte);
    if (n < 0 && errno == EAGAIN) continue;
    if (n <= 0) return !line->empty();
    if (byte == '\n') return true;
    if (line->size() < kMaxPending) *line += byte;
  }
}

void RunPlainTerminal(Context* context) {
  InterruptSignal interrupt;
  context->session->SetInterrupt(interrupt.fd());
  Lines lines(context);
  const auto prompt = [&]() -> std::string {
    if (lines.pending()) return "  -> ";
    return fmt::format("* {} > ", Place(*context, context->options.instance));
  };
  std::string line;
  bool cancelled = false;
  while (ReadPlainLine(prompt(), &interrupt, &line, &cancelled)) {
    if (cancelled) {
      PrintCancelled(lines.pending());
      lines.Cancel();
    } else if (!lines.Take(line)) {
      context->session->SetInterrupt(-1);
      return;
    } else {
      // The Ctrl+C that ended the statement is not meant for the prompt.
      interrupt.Take();
    }
  }
  context->session->SetInterrupt(-1);
  context->output.PrintNote("Goodbye!");
}

Status RunPiped(Context* context) {
  Lines lines(context);
  std::string line;
  for (bool first = true; std::getline(std::cin, line); first = false) {
    if (first) client::DropByteOrderMark(&line);
    if (!lines.Take(line)) return lines.gave_up() ? Output::Reported() : Status();
  }
  // Half of a statement must not run as a whole one.
  if (std::ferror(stdin) != 0) return client::FileError("Failed to read the standard input");
  lines.Finish();
  return lines.gave_up() ? Output::Reported() : Status();
}

}  // namespace

Status RunShell(Context* context) {
  context->piped = !InputIsTerminal() || !OutputIsTerminal();
  if (context->piped) {
    KDB_RETURN_IF_ERROR(Probe(context));
    return RunPiped(context);
  }
  context->output.PrintNote("Connecting and authenticating...");
  KDB_RETURN_IF_ERROR(Probe(context));
  Banner(context);
  if (TerminalHasCursor()) {
    TypedShell(context).Loop();
  } else {
    RunPlainTerminal(context);
  }
  return Status::Ok();
}

}  // namespace kalamdb::cli
