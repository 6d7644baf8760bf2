// One subscription on one connection; events on standard output, everything about them on standard
// error.
#include "cli/subscribe.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <charconv>

#include "base/ascii.h"
#include "cli/event_printer.h"
#include "cli/terminal.h"
#include "client/json.h"
#include "client/live_connection.h"
#include "client/statement_split.h"

namespace kalamdb::cli {
namespace {

using client::LiveConnection;
using client::LiveEvent;
using Kind = client::LiveEvent::Kind;
using std::chrono::milliseconds;

// Takes a trailing OPTIONS (...) and a leading SUBSCRIBE TO off the text.
Result<client::SubscribeOptions> TakeOptions(std::string* sql) {
  client::SubscribeOptions options;
  const std::vector<std::string> statements = client::SplitStatements(*sql);
  if (statements.size() != 1) {
    return Status(ErrorCode::kInvalidInput, "Parse error: a live query is one SELECT statement");
  }
  *sql = statements[0];
  if (AsciiLower(*sql).rfind("subscribe to ", 0) == 0) *sql = Trim(sql->substr(13));
  const std::string lower = AsciiLower(*sql);
  const size_t at = lower.rfind("options");
  if (at == std::string::npos || at == 0 || lower.back() != ')' ||
      std::isspace(static_cast<unsigned char>(lower[at - 1])) == 0) {
    return options;
  }
  std::string_view list = Trim(std::string_view(lower).substr(at + 7));
  if (list.size() < 2 || list.front() != '(' || list.find('(', 1) != std::string_view::npos)
    return options;
  list = list.substr(1, list.size() - 2);
  while (!Trim(list).empty()) {
    const std::string_view entry = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), entry.size() + 1));
    const size_t equals = entry.find('=');
    const std::string_view name = Trim(entry.substr(0, equals));
    std::string_view text = equals == std::string_view::npos ? "" : Trim(entry.substr(equals + 1));
    if (text.size() >= 2 && text.front() == '\'' && text.back() == '\'')
      text = text.substr(1, text.size() - 2);
    int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc() || end != text.data() + text.size() || value < 0) {
      return Status(ErrorCode::kInvalidInput,
                    fmt::format("Parse error: no number in OPTIONS: {}", entry));
    }
    if (name == "last_rows") {
      options.last_rows = value;
    } else if (name == "batch_size") {
      options.batch_size = value;
    } else if (name == "from") {
      options.from = value;
    } else {
      return Status(ErrorCode::kInvalidInput,
                    fmt::format("Parse error: unknown option of a live query: {}", name));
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
  ~Interruption() { close(fd_); }
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;
  [[nodiscard]] int fd() const { return fd_; }

  // Takes what is waiting: true for Ctrl+C and 'q'.
  bool Take() {
    if (signal_.Take()) return true;
    epoll_event event{};
    char key = 0;
    if (!keys_.active() || epoll_wait(fd_, &event, 1, 0) != 1) return false;
    return read(STDIN_FILENO, &key, 1) != 1 || key == 'q' || key == 'Q';
  }

 private:
  void Watch(int fd) const {
    epoll_event event{};
    event.events = EPOLLIN;
    epoll_ctl(fd_, EPOLL_CTL_ADD, fd, &event);
  }

  InterruptSignal signal_;
  KeyInput keys_;
  int fd_;
};

class Follower {
 public:
  Follower(Context* context, std::string sql, client::SubscribeOptions options,
           SubscriptionLimits limits)
      : context_(context),
        sql_(std::move(sql)),
        options_(std::move(options)),
        limits_(limits),
        id_(fmt::format("sub_{}", std::chrono::system_clock::now().time_since_epoch() /
                                      std::chrono::nanoseconds(1))),
        banner_(!context->options.no_spinner),
        printer_(context->output.format() == client::OutputFormat::kJsonLines
                     ? EventPrinter::Reader::kProgram
                     : EventPrinter::Reader::kPerson,
                 context->output.color(), context->config.timestamps) {
    options_.replaces = true;
  }

  Status Run() {
    if (banner_) {
      PrintDiagnostic(fmt::format("Starting subscription for query: {}", sql_));
      PrintDiagnostic(fmt::format("Subscription ID: {}", id_));
      if (limits_.timeout.count() > 0) {
        PrintDiagnostic(
            fmt::format("Timeout: {}s", static_cast<double>(limits_.timeout.count()) / 1000));
      }
      PrintDiagnostic("Press Ctrl+C (or 'q') to unsubscribe...");
      PrintDiagnostic("");
    }
    const client::Deadline end =
        limits_.timeout.count() > 0 ? client::In(limits_.timeout) : client::kNoDeadline;
    Interruption interruption;
    if (Status status = Connect(); !status.ok()) return WithDiagnostics(*context_, status);
    for (;;) {
      const client::Timeouts& timeouts = context_->options.timeouts;
      const client::Deadline wait =
          complete_ ? end
                    : progress_ + (acknowledged_ ? timeouts.initial_data : timeouts.subscribe);
      KDB_ASSIGN_OR_RETURN(const LiveEvent event, live_->Next(wait, interruption.fd()));
      switch (event.kind) {
        case Kind::kInterrupted:
          if (!interruption.Take()) break;
          return Unsubscribe();
        case Kind::kTimeout:
          if (!complete_) {
            return {ErrorCode::kTimeout,
                    acknowledged_ ? "Subscription error: no initial data in time"
                                  : "Subscription error: the server did not answer in time"};
          }
          PrintDiagnostic("⏱ Subscription timeout reached");
          return Status::Ok();
        case Kind::kClosed: {
          bool stopped = false;
          if (Status status = Reconnect(event, &interruption, &stopped); !status.ok() || stopped)
            return status;
          break;
        }
        default:
          KDB_RETURN_IF_ERROR(OnEvent(event));
      }
    }
  }

 private:
  Status Connect() {
    const client::Endpoint& endpoint = context_->endpoint;
    KDB_ASSIGN_OR_RETURN(live_,
                         LiveConnection::Open(endpoint, context_->session->tokens().access_token,
                                              context_->options.timeouts, !endpoint.IsLoopback()));
    if (last_seq_) {
      options_.from = last_seq_;
      options_.last_rows.reset();
    }
    progress_ = client::Clock::now();
    complete_ = false;
    acknowledged_ = false;
    return live_->Subscribe(id_, sql_, options_);
  }

  Status Unsubscribe() {
    PrintDiagnostic("⚠ Unsubscribing...");
    // A dead connection needs no goodbye.
    static_cast<void>(live_->Unsubscribe(id_).ok());
    live_->Close();
    PrintDiagnostic("✓ Unsubscribed - Back to CLI prompt");
    return Status::Ok();
  }

  Status Reconnect(const LiveEvent& closed, Interruption* interruption, bool* stopped) {
    const ShellConfig& config = context_->config;
    const std::string why =
        fmt::format("{}{}{}", closed.code, closed.code.empty() ? "" : " ", closed.message);
    milliseconds delay(config.reconnect_delay_ms);
    Status last;
    for (int64_t attempt = 1; config.auto_reconnect && established_ && closed.code != "1008";
         ++attempt) {
      if (config.max_reconnect_attempts > 0 && attempt > config.max_reconnect_attempts) break;
      context_->Verbose(fmt::format("Connection lost ({}), attempt {} to reconnect", why, attempt));
      // The pause ends early when somebody wants to leave.
      if (WaitFor(interruption, delay)) {
        *stopped = true;
        PrintDiagnostic("✓ Unsubscribed - Back to CLI prompt");
        return Status::Ok();
      }
      delay = std::min(delay * 2, milliseconds(config.max_reconnect_delay_ms));
      last = Connect();
      if (last.ok()) return last;
      if (last.code() == ErrorCode::kUnauthorized && !context_->session->Refresh().ok()) break;
    }
    PrintDiagnostic("Subscription ended by server");
    *stopped = true;
    if (last.ok() && (closed.code == "1000" || closed.code == "1001")) return Status::Ok();
    return {ErrorCode::kUnavailable, fmt::format("Subscription error: the connection ended ({})",
                                                 last.ok() ? why : last.message())};
  }

  static bool WaitFor(Interruption* interruption, milliseconds delay) {
    const client::Deadline until = client::In(delay);
    for (auto left = delay; left.count() > 0;
         left = std::chrono::duration_cast<milliseconds>(until - client::Clock::now())) {
      epoll_event event{};
      if (epoll_wait(interruption->fd(), &event, 1, static_cast<int>(left.count())) > 0 &&
          interruption->Take()) {
        return true;
      }
    }
    return false;
  }

  Status OnEvent(const LiveEvent& event) {
    if (event.subscription_id != id_) return Status::Ok();
    progress_ = client::Clock::now();
    // Until a reload is acknowledged, rows belong to the subscription that it replaces.
    if (!acknowledged_ && event.kind != Kind::kAck && event.kind != Kind::kError)
      return Status::Ok();
    switch (event.kind) {
      case Kind::kAck:
        if (!established_ && banner_)
          PrintDiagnostic(fmt::format("Subscription established (ID: {})", id_));
        if (established_ && event.replaces) printer_.AddReload();
        is_answer_ = event.replaces;
        established_ = true;
        acknowledged_ = true;
        break;
      case Kind::kBatch:
        if (!event.has_more) complete_ = true;
        break;
      case Kind::kError:
        if (!established_) {
          return {ErrorCode::kExecution,
                  fmt::format("Subscription failed ({}): {}", event.code, event.message)};
        }
        PrintDiagnostic(
            fmt::format("{} ERROR [{}] {}: {}", TimeOfDay(), id_, event.code, event.message));
        if (event.code == "RESUME_TOO_OLD") return LoadAnew();
        PrintDiagnostic("Subscription failed - returning to CLI prompt");
        return Output::Reported();
      default:
        break;
    }
    if (IsRepeat(event)) return Status::Ok();
    printer_.Add(event);
    KDB_RETURN_IF_ERROR(printer_.Flush());
    if (is_answer_) return Status::Ok();
    if (event.kind == Kind::kBatch) Remember(event.last_seq);
    for (const boost::json::array* rows : {&event.rows, &event.old_values}) {
      for (const boost::json::value& row : *rows) Remember(client::SeqOf(row));
    }
    return Status::Ok();
  }

  // Rows may have disappeared or become visible without a notification, so reload everything.
  Status LoadAnew() {
    printer_.AddReload();
    last_seq_.reset();
    options_.from.reset();
    complete_ = acknowledged_ = false;
    return live_->Subscribe(id_, sql_, options_);
  }

  void Remember(int64_t seq) {
    if (seq > last_seq_.value_or(0)) last_seq_ = seq;
  }

  // A resume sends a changed row in its page, and once more as an update.
  [[nodiscard]] bool IsRepeat(const LiveEvent& event) const {
    return event.kind == Kind::kUpdate && last_seq_ &&
           std::ranges::all_of(event.rows, [&](const boost::json::value& row) {
             const int64_t seq = client::SeqOf(row);
             return seq != 0 && seq <= *last_seq_;
           });
  }

  Context* context_;
  std::string sql_;
  client::SubscribeOptions options_;
  SubscriptionLimits limits_;
  std::string id_;
  bool banner_;
  EventPrinter printer_;
  std::unique_ptr<LiveConnection> live_;
  bool established_ = false;   // the server has acknowledged it at least once
  bool acknowledged_ = false;  // on this connection
  bool is_answer_ = false;     // of a query that joins, groups or orders: it cannot be resumed
  bool complete_ = false;      // the snapshot has arrived as a whole
  client::Clock::time_point progress_;
  std::optional<int64_t> last_seq_;
};

}  // namespace

Status RunSubscription(Context* context, std::string_view sql, const SubscriptionLimits& limits) {
  std::string text(Trim(sql));
  KDB_ASSIGN_OR_RETURN(client::SubscribeOptions options, TakeOptions(&text));
  options.namespace_id = context->namespace_id;
  return RunSubscription(context, text, options, limits);
}

Status RunSubscription(Context* context, std::string_view sql,
                       const client::SubscribeOptions& options, const SubscriptionLimits& limits) {
  return Follower(context, std::string(sql), options, limits).Run();
}

}  // namespace kalamdb::cli
