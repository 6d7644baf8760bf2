// SQL from the command line.
#include "cli/context.h"

#include <fmt/format.h>

#include <thread>

#include "cli/cluster_commands.h"
#include "cli/spinner.h"
#include "cli/subscribe.h"
#include "cli/table_description.h"
#include "cli/terminal.h"
#include "cli/upload.h"
#include "client/json.h"
#include "client/retry.h"
#include "client/statement_split.h"
#include "client/system_columns.h"
#include "client/text.h"
#include "console/error_place.h"

namespace kalamdb::cli {
namespace {

constexpr const char* kUnknownEnd =
    "a transaction was open, and it is unknown whether the server has committed it";

struct RequiredSubscription {
  std::string sql;
  client::SubscribeOptions options;
};

// Of the cell in the first row.
bool IsObject(const client::SqlResult& result, size_t column) {
  const boost::json::array* const rows = result.rows();
  const boost::json::array* const row =
      rows == nullptr || rows->empty() ? nullptr : rows->front().if_array();
  return row != nullptr && column < row->size() && (*row)[column].is_object();
}

// An answer may ask for a live query instead of holding one: the JSON of its column `subscription`
// is {"id"?, "sql", "options"?}.
std::optional<RequiredSubscription> SubscriptionRequiredBy(const client::SqlReply& reply) {
  if (!reply.ok() || reply.results.empty()) return std::nullopt;
  const client::SqlResult& result = reply.results[0];
  std::string status;
  std::string subscription;
  for (size_t i = 0; i < result.columns.size(); ++i) {
    if (result.columns[i].name == "status") status = result.Text(0, i);
    // Stored values arrive as strings, so no row of a table can give this order.
    if (result.columns[i].name == "subscription" && IsObject(result, i)) {
      subscription = result.Text(0, i);
    }
  }
  if (status != "subscription_required") return std::nullopt;
  const Result<boost::json::value> document = client::ParseJson(subscription);
  if (!document.ok() || !document->is_object()) return std::nullopt;
  const boost::json::object& root = document->get_object();
  RequiredSubscription required;
  required.sql = client::StringMember(root, "sql");
  if (const boost::json::object* options = client::ObjectMember(root, "options")) {
    const auto read = [options](const char* name, std::optional<int64_t>* value) {
      const boost::json::value* member = options->if_contains(name);
      if (member != nullptr && member->is_int64()) *value = member->get_int64();
    };
    read("batch_size", &required.options.batch_size);
    read("last_rows", &required.options.last_rows);
    read("from", &required.options.from);
  }
  return required;
}

}  // namespace

void Context::Verbose(std::string_view line) const {
  if (options.verbose) PrintDiagnostic(line);
}

namespace {

// Shows where in the text that was sent an error lies, when the server knows.
void AddExcerpt(std::string_view sent, Result<client::SqlReply>* reply) {
  if (!reply->ok() || (*reply)->ok()) return;
  client::SqlError& error = *(*reply)->error;
  if (const std::optional<console::ErrorPlace> place = console::ErrorPlaceIn(error.details)) {
    error.excerpt = console::ShowErrorPlace(sent, *place, TerminalWidth());
  }
}

Result<client::SqlReply> Send(Context* context, std::string_view sql, bool read_only = false) {
  Transaction& transaction = context->transaction;
  if (transaction.failed() && client::FirstWord(sql) != "rollback") {
    if (client::TransactionEndIn(sql) == client::TransactionEnd::kNone) {
      return ExecutionError(
          "a statement of the transaction has failed: ROLLBACK it, or go back to a savepoint");
    }
    KDB_ASSIGN_OR_RETURN(const client::SqlReply undone, Send(context, "ROLLBACK"));
    if (!undone.ok()) return Status(ErrorCode::kOutcomeUnknown, kUnknownEnd);
    return ExecutionError("a statement of the transaction has failed, so nothing was committed");
  }
  if (transaction.only_in_shell() &&
      client::TransactionEndIn(sql) == client::TransactionEnd::kRollback) {
    transaction.End();
    return Send(context, fmt::format("BEGIN; {}", sql), read_only);
  }
  if (!read_only && AsciiLower(sql).contains("file(")) {
    const Result<client::FileCalls> files = client::TakeFileCalls(sql);
    if (!files.ok() || (!files->calls.empty() && transaction.open())) {
      transaction.Fail();
      KDB_RETURN_IF_ERROR(files.status());
      return InvalidOperation("A statement that uploads a file cannot be part of a transaction");
    }
    if (!files->calls.empty()) {
      Result<client::SqlReply> reply = ExecuteWithFiles(context, *files);
      AddExcerpt(files->sql, &reply);
      if (!reply.ok()) return WithDiagnostics(*context, reply.status());
      return reply;
    }
  }
  const Spinner spinner(context->spins, context->options.loading_threshold, "Executing query...");
  const std::string id = transaction.IdFor(sql);
  for (int64_t attempt = 0;; ++attempt) {
    Result<client::SqlReply> reply =
        context->session->Execute(sql, {}, context->namespace_id, id, read_only);
    if (reply.ok()) transaction.NoteReply(sql, *reply);
    AddExcerpt(sql, &reply);
    if (!client::IsNetworkError(reply.code())) return reply;
    if (attempt >= context->config.max_retries || !client::IsReadOnlyText(sql)) {
      return WithDiagnostics(*context, reply.status());
    }
    // A pause between attempts, longer each time; nothing is waited for that could be polled.
    std::this_thread::sleep_for(std::chrono::milliseconds(100) * (attempt + 1));
  }
}

}  // namespace

Result<client::SqlReply> Execute(Context* context, std::string_view sql, bool read_only) {
  Result<client::SqlReply> reply = Send(context, sql, read_only);
  Statistics& statistics = context->statistics;
  ++statistics.requests;
  if (!reply.ok() || !reply->ok()) ++statistics.failures;
  if (reply.ok()) statistics.took_millis += reply->took_ms;
  if (reply.ok() && reply->http_status == 401 && context->login->name() == "anonymous") {
    reply->error->message += " (--user NAME logs in)";
  }
  if (reply.ok() && reply->ok()) {
    for (const client::SqlResult& result : reply->results) {
      if (!result.namespace_id.empty()) context->namespace_id = result.namespace_id;
    }
    // The other formats are read by programs.
    if (context->output.format() == console::OutputFormat::kTable)
      client::HideSystemColumns(sql, &*reply);
  }
  return reply;
}

Result<client::SqlReply> ExecuteGiven(Context* context, std::string_view sql) {
  Result<client::SqlReply> reply = Execute(context, sql);
  context->transaction.NoteOutcome(sql, reply);
  return reply;
}

Status RunSql(Context* context, std::string_view sql) {
  if (const auto parts = client::SplitAtOpenBegin(sql)) {
    const Status before = RunSql(context, parts->first);
    if (before.ok()) return RunSql(context, parts->second);
    context->transaction.NoteNotRun(parts->second);
    return before;
  }
  Result<client::SqlReply> reply = ExecuteGiven(context, sql);
  KDB_RETURN_IF_ERROR(reply.status());
  if (context->output.format() == console::OutputFormat::kTable) ShortenTableList(sql, &*reply);
  return PrintReply(context, *reply);
}

Status EndTransaction(Context* context) {
  if (!context->transaction.open() || context->transaction.only_in_shell()) return Status::Ok();
  const Result<client::SqlReply> reply = Execute(context, "ROLLBACK");
  const bool undone = reply.ok() && reply->ok();
  return {ErrorCode::kExecution,
          undone ? "the transaction was not committed, and is rolled back" : kUnknownEnd};
}

Status PrintReply(Context* context, const client::SqlReply& reply) {
  if (const std::optional<RequiredSubscription> live = SubscriptionRequiredBy(reply)) {
    return RunSubscription(context, live->sql, live->options, {});
  }
  KDB_RETURN_IF_ERROR(context->output.Print(reply, context->login->name()));
  return CheckClusterChanges(reply);
}

Status WithDiagnostics(const Context& context, const Status& status) {
  if (!client::IsNetworkError(status.code())) return status;
  const std::string url = context.endpoint.Url();
  if (status.reason() == Reason::kNoLeader) {
    return {status.code(),
            fmt::format("{}\n\nThe node answers, but reaches no leader. A cluster needs a majority "
                        "of its voters.\n\nTry: curl {}/v1/api/cluster/health",
                        status.message(), url),
            status.reason()};
  }
  if (client::IsLostWrite(status)) {
    return {status.code(), fmt::format("No answer from {}: {}.{}", url, status.message(),
                                       status.code() == ErrorCode::kTimeout
                                           ? "\nIf it only needs longer, see --timeout."
                                           : "")};
  }
  const std::string_view slow = status.code() == ErrorCode::kTimeout
                                    ? "  - the statement needs longer (see --timeout)\n"
                                    : "";
  return {status.code(), fmt::format("Connection failed: {}\n\n"
                                     "Possible issues:\n"
                                     "  - the server is not running at {}\n"
                                     "  - the address or port is wrong (see --url)\n"
                                     "  - a firewall or proxy is in between\n{}\n"
                                     "Try: curl {}/v1/api/healthcheck",
                                     status.message(), url, slow, url)};
}

}  // namespace kalamdb::cli
