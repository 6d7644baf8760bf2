// One client::LiveQuery; its events on standard output, everything about them on standard
// error.
#include "cli/subscribe.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <ranges>

#include "base/ascii.h"
#include "base/descriptors.h"
#include "base/sql_scanner.h"
#include "base/whole_number.h"
#include "cli/event_printer.h"
#include "cli/terminal.h"
#include "client/live_query.h"
#include "client/mistakes.h"
#include "client/statement_split.h"
#include "http/ws_frame.h"

namespace kalamdb::cli {
namespace {

using std::chrono::milliseconds;

// Takes a trailing OPTIONS (...) and a leading SUBSCRIBE TO off the text.
Result<client::SubscribeOptions> TakeOptions(std::string* sql) {
  client::SubscribeOptions options;
  const std::vector<std::string> statements = client::SplitStatements(*sql);
  if (statements.size() != 1) {
    return client::ParseError("a live query is one SELECT statement");
  }
  // Comments may stand around the statement.
  std::vector<SqlToken> tokens;
  SqlScanner(statements[0]).AppendRest(&tokens);
  *sql = statements[0].substr(tokens.front().offset, tokens.back().end() - tokens.front().offset);
  if (constexpr std::string_view kPrefix = "subscribe to "; AsciiLower(*sql).starts_with(kPrefix)) {
    *sql = std::string(Trim(std::string_view(*sql).substr(kPrefix.size())));
    const std::string first = client::FirstWord(*sql);
    if (first != "select" && first != "with") *sql = "SELECT * FROM " + *sql;
  }
  // OPTIONS ( ... ) at the end, without parentheses in it.
  tokens.clear();
  SqlScanner(*sql).AppendRest(&tokens);
  const auto open = std::ranges::find(tokens | std::views::reverse, '(', &SqlToken::symbol).base();
  if (open - tokens.begin() < 3 || tokens.back().symbol != ')' ||
      AsciiLower(open[-2].In(*sql)) != "options") {
    return options;
  }
  const size_t at = open[-2].offset;
  const std::string lower =
      AsciiLower(sql->substr(open[-1].end(), tokens.back().offset - open[-1].end()));
  std::string_view list = lower;
  while (!Trim(list).empty()) {
    const std::string_view entry = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), entry.size() + 1));
    const size_t equals = entry.find('=');
    const std::string_view name = Trim(entry.substr(0, equals));
    std::string_view text = equals == std::string_view::npos ? "" : Trim(entry.substr(equals + 1));
    if (text.size() >= 2 && text.front() == '\'' && text.back() == '\'')
      text = text.substr(1, text.size() - 2);
    const int64_t value = ParseWhole<int64_t>(text).value_or(-1);
    if (value < 0) {
      return client::ParseError(fmt::format("no number in OPTIONS: {}", entry));
    }
    if (name == "last_rows") {
      options.last_rows = value;
    } else if (name == "batch_size") {
      options.batch_size = value;
    } else if (name == "from") {
      options.from = value;
    } else {
      return client::ParseError(fmt::format("unknown option of a live query: {}", name));
    }
  }
  *sql = Trim(sql->substr(0, at));
  return options;
}

// Readable when Ctrl+C or a key is waiting.
class Interruption {
 public:
  Interruption() : fd_(epoll_create1(EPOLL_CLOEXEC)) {
    Watch(signal_.fd());
    if (keys_.active()) Watch(STDIN_FILENO);
  }
  [[nodiscard]] int fd() const { return fd_.fd(); }

  // Takes what is waiting: true for Ctrl+C and 'q'.
  bool Take() {
    if (signal_.Take()) return true;
    epoll_event event{};
    char key = 0;
    if (!keys_.active() || epoll_wait(fd_.fd(), &event, 1, 0) != 1) return false;
    return ReadWaitingByte(&key) != 1 || key == 'q' || key == 'Q';
  }

 private:
  void Watch(int fd) const {
    epoll_event event{};
    event.events = EPOLLIN;
    epoll_ctl(fd_.fd(), EPOLL_CTL_ADD, fd, &event);
  }

  InterruptSignal signal_;
  KeyInput keys_;
  const FileDescriptor fd_;
};

client::LiveQuery::Options QueryOptions(Context* context, std::string_view sql,
                                        const client::SubscribeOptions& subscribe) {
  const ShellConfig& config = context->config;
  client::LiveQuery::Options options;
  options.open = [context] { return context->session->OpenLive(); };
  options.id = fmt::format(
      "sub_{}", std::chrono::system_clock::now().time_since_epoch() / std::chrono::nanoseconds(1));
  options.sql = sql;
  options.subscribe = subscribe;
  options.subscribe.replaces = true;
  options.timeouts = context->options.timeouts;
  options.first_pause = milliseconds(config.reconnect_delay_ms);
  options.longest_pause = milliseconds(config.max_reconnect_delay_ms);
  if (config.max_reconnect_attempts > 0) options.most_attempts = config.max_reconnect_attempts;
  if (!config.auto_reconnect) options.most_attempts = 0;
  return options;
}

void PrintBanner(const client::LiveQuery::Options& options, const SubscriptionLimits& limits) {
  PrintDiagnostic(fmt::format("Starting subscription for query: {}", options.sql));
  PrintDiagnostic(fmt::format("Subscription ID: {}", options.id));
  if (limits.timeout.count() > 0) {
    PrintDiagnostic(
        fmt::format("Timeout: {}s", static_cast<double>(limits.timeout.count()) / 1000));
  }
  PrintDiagnostic("Press Ctrl+C (or 'q') to unsubscribe...\n");
}

Status Unsubscribe(client::LiveQuery* query) {
  PrintDiagnostic("⚠ Unsubscribing...");
  query->Unsubscribe();
  PrintDiagnostic("✓ Unsubscribed - Back to CLI prompt");
  return Status::Ok();
}

// What to report of a query that the server has not accepted.
Status NotStarted(const Context& context, const client::LiveQuery& query, const Status& why) {
  if (why.code() != ErrorCode::kExecution) return WithDiagnostics(context, why);
  const std::string& code = query.server_code();
  return ExecutionError(code.empty()
                            ? fmt::format("Subscription error: {}", why.message())
                            : fmt::format("Subscription failed ({}): {}", code, why.message()));
}

// What to report of a query that cannot go on.
Status Ended(const client::LiveQuery& query, std::string_view id, const Status& why) {
  const std::string& code = query.server_code();
  if (why.code() == ErrorCode::kExecution && !code.empty()) {
    PrintDiagnostic(fmt::format("{} ERROR [{}] {}: {}", TimeOfDay(), id, code, why.message()));
    PrintDiagnostic("Subscription failed - returning to CLI prompt");
    return Output::Reported();
  }
  PrintDiagnostic("Subscription ended by server");
  if (code == std::to_string(ws::kNormalClosure)) return Status::Ok();
  return {why.code(), fmt::format("Subscription error: {}", why.message())};
}

}  // namespace

Status RunSubscription(Context* context, std::string_view sql, const SubscriptionLimits& limits) {
  std::string text(Trim(sql));
  KDB_ASSIGN_OR_RETURN(client::SubscribeOptions options, TakeOptions(&text));
  options.namespace_id = context->namespace_id;
  return RunSubscription(context, text, options, limits);
}

Status RunSubscription(Context* context, std::string_view sql,
                       const client::SubscribeOptions& options, const SubscriptionLimits& limits) {
  Interruption interruption;
  client::LiveQuery::Options wanted = QueryOptions(context, sql, options);
  wanted.stop = interruption.fd();
  bool told_of_break = false;
  wanted.on_break = [context, &told_of_break](const Status& why, int64_t attempt) {
    const std::string news =
        fmt::format("Connection lost ({}), attempt {} to reconnect", why.message(), attempt);
    if (std::exchange(told_of_break, true)) return context->Verbose(news);
    PrintDiagnostic(news);
  };
  const bool banner = !context->options.no_spinner;
  if (banner) PrintBanner(wanted, limits);
  const client::Deadline end =
      limits.timeout.count() > 0 ? client::In(limits.timeout) : client::kNoDeadline;
  client::LiveQuery query(wanted);
  for (Status status; !(status = query.Start()).ok();) {
    if (status.code() != ErrorCode::kInvalidOperation) return NotStarted(*context, query, status);
    if (interruption.Take()) return Unsubscribe(&query);
  }
  if (banner) PrintDiagnostic(fmt::format("Subscription established (ID: {})", wanted.id));
  EventPrinter printer(context->output.format() == console::OutputFormat::kJsonLines
                           ? EventPrinter::Reader::kProgram
                           : EventPrinter::Reader::kPerson,
                       context->output.color(), context->config.timestamps);
  for (;;) {
    // To end during a break would look like success, although changes may be missing.
    const bool broken = !query.outage().ok();
    const Result<std::optional<client::LiveStep>> step =
        query.Next(broken ? client::kNoDeadline : end);
    if (step.code() == ErrorCode::kInvalidOperation) {
      if (interruption.Take()) return Unsubscribe(&query);
    } else if (!step.ok()) {
      return Ended(query, wanted.id, step.status());
    } else if (*step) {
      if (std::exchange(told_of_break, false)) PrintDiagnostic("Connected again");
      if ((*step)->reload) printer.AddReload();
      for (const client::LiveEvent& event : (*step)->events) printer.Add(event);
      KDB_RETURN_IF_ERROR(printer.Flush());
    } else if (query.outage().ok()) {
      PrintDiagnostic("⏱ Subscription timeout reached");
      return Status::Ok();
    }
  }
}

}  // namespace kalamdb::cli
