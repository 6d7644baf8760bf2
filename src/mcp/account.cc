// POST /v1/api/sql with a bound on the answer, and tokens that are renewed when they are refused.
#include "mcp/account.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "client/json.h"
#include "client/statement_split.h"

namespace kalamdb::mcp {
namespace {

// The end of a long answer holds its status and its error.
constexpr size_t kEndBytes = 64 << 10;
// Of an answer whose status is not 200. The database's own are far shorter; a proxy's may be anything.
constexpr size_t kMaxRefusalBytes = 16 << 20;

// Reads the last bytes of an answer as a reply without results.
Result<client::SqlReply> ParseEnd(std::string_view end) {
  const size_t at = end.rfind(R"(],"status":)");
  if (at == std::string_view::npos)
    return ExecutionError("The answer of the database has no status.");
  return client::ParseSqlReply(200, fmt::format(R"({{"results":[{})", end.substr(at)));
}

// What stays of several statements that were not atomic, for whoever would send them again.
std::string WhatStays(const std::vector<std::string>& statements, const client::SqlReply& reply) {
  constexpr const char* kNothing = "No statement has taken effect.";
  const client::SqlError& error = *reply.error;
  const size_t failed = error.StatementNumber();
  // An error whose message is withheld has no number, and no place either.
  const bool not_parsed = error.code == "BATCH_PARSE_ERROR" || error.code == "PARAMS_WITH_BATCH" ||
                          (error.code == "INVALID_SQL" && failed == 0 && !error.details.empty());
  if (not_parsed) return kNothing;
  // The server finds some of what it does not support before any statement runs, and some later.
  if (failed == 0 || failed > statements.size() || reply.http_status == 500 ||
      reply.ToStatus().reason() == Reason::kUnsupportedSyntax) {
    return "Statements before the one that failed may be committed. Check before you repeat them.";
  }
  size_t done = 0;
  bool in_block = false;  // the error has rolled an open block back
  for (size_t i = 0; i + 1 < failed; ++i) {
    in_block =
        client::OpensTransaction(statements[i]) ||
        (in_block && client::TransactionEndIn(statements[i]) == client::TransactionEnd::kNone);
    if (!in_block) done = i + 1;
  }
  if (done == 0) return kNothing;
  return fmt::format(
      "The first {} of the {} statements ran, and what they committed stays: do not "
      "repeat them. The others have had no effect.",
      done, statements.size());
}

Status RefusalOf(const Statement& statement, const client::SqlReply& reply) {
  Status refusal = reply.ToStatus();
  if (statement.writes && !statement.atomic && refusal.code() != ErrorCode::kUnauthorized) {
    if (const auto statements = client::SplitStatements(statement.sql); statements.size() > 1) {
      refusal = Status(refusal.code(),
                       fmt::format("{}\n{}", refusal.message(), WhatStays(statements, reply)),
                       refusal.reason());
    }
  }
  if (refusal.reason() != Reason::kUndefinedTable) return refusal;
  return std::move(refusal).As(ErrorCode::kTableNotFound);
}

}  // namespace

// {"results":[{"schema":[{...}],"rows":[[...],[...
// 1          2 3                       4 5          the depth behind each bracket
std::string CloseAfterLastRow(std::string_view beginning) {
  constexpr int kDepthOfRows = 4;
  int depth = 0;
  bool in_string = false;
  size_t end = 0;
  for (size_t i = 0; i < beginning.size(); ++i) {
    const char c = beginning[i];
    if (in_string) {
      if (c == '\\') ++i;
      in_string = c != '"';
    } else if (c == '"') {
      in_string = true;
    } else if (c == '[' || c == '{') {
      ++depth;
    } else if ((c == ']' || c == '}') && --depth == kDepthOfRows && c == ']') {
      end = i + 1;
    }
  }
  if (end == 0) return {};
  return std::string(beginning.substr(0, end)) + R"(]}],"status":"success"})";
}

std::string Account::token() const {
  const std::lock_guard lock(mutex_);
  return token_;
}

void Account::SetToken(std::string token) {
  const std::lock_guard lock(mutex_);
  token_ = std::move(token);
}

void Account::SetHeaders(std::string headers) {
  const std::lock_guard lock(mutex_);
  headers_ = std::move(headers);
}

template <typename Attempt>
auto Account::WithToken(Attempt attempt) -> decltype(attempt(std::string())) {
  const std::string first = token();
  if (!first.empty()) {
    auto result = attempt(first);
    if (result.code() != ErrorCode::kUnauthorized || (!renewal_ && token() == first)) return result;
  }
  if (renewal_) {
    const std::lock_guard lock(renewing_);
    // Another thread may have renewed it meanwhile.
    if (token() == first) {
      KDB_ASSIGN_OR_RETURN(std::string renewed, renewal_());
      SetToken(std::move(renewed));
    }
  }
  return attempt(token());
}

Result<Answer> Account::Run(const Statement& statement, int stop) {
  return WithToken([&](const std::string& token) { return RunWith(token, statement, stop); });
}

Result<std::unique_ptr<client::LiveConnection>> Account::OpenLive() {
  return WithToken([this](const std::string& token) {
    return client::LiveConnection::Open(settings().endpoint, token, settings().timeouts,
                                        /*compress=*/false);
  });
}

Result<std::string> Account::MemoryTable(int stop) {
  if (!settings().memory_table.empty()) return settings().memory_table;
  // Only the server knows which user a token belongs to.
  KDB_ASSIGN_OR_RETURN(const Answer answer, Run({"SELECT CURRENT_USER()"}, stop));
  if (answer.reply.results.empty()) return ExecutionError("The database named no user.");
  const std::string name = answer.reply.results[0].Text(0, 0);
  constexpr size_t kLongestPlainName = 48;
  if (name.size() <= kLongestPlainName &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos) {
    return "default.memories_" + name;
  }
  // The name of a table that exists depends on this hash, so it must never change.
  return fmt::format("default.memories_{:016x}", Fnv1a64(name));
}

Result<Answer> Account::RunWith(const std::string& token, const Statement& statement, int stop) {
  client::HttpRequest request;
  request.method = "POST";
  request.path = "/v1/api/sql";
  request.bearer = token;
  {
    const std::lock_guard lock(mutex_);
    request.headers = headers_;
  }
  request.idempotent = !statement.writes;
  request.body = fmt::format(R"({{"sql":{},"params":{},"read_only":{},"atomic":{}}})",
                             client::JsonText(statement.sql), client::CompactJson(statement.params),
                             !statement.writes, statement.atomic);
  Answer answer;
  client::HttpResponse response;
  bool overlong = false;
  request.take_piece = [&](client::HttpResponse* partial) {
    std::string& body = partial->body;
    if (partial->status != 200) {
      overlong = body.size() > kMaxRefusalBytes;
      return !overlong;
    }
    if (!answer.cut && body.size() > statement.most_bytes) {
      answer.cut = true;
      response.body = CloseAfterLastRow(body);
    }
    if (answer.cut && body.size() > kEndBytes) body.erase(0, body.size() - kEndBytes);
    // Giving up the connection ends the statement in the server, so a write is read to its end.
    return !answer.cut || statement.writes;
  };
  Result<client::HttpResponse> whole = service_.Send(request, stop, Service::OverRate::kWait);
  if (overlong) {
    return ExecutionError(
        "The answer is an error that is too long to read. A write may have taken effect.");
  }
  if (!answer.cut) {
    KDB_ASSIGN_OR_RETURN(response, std::move(whole));
  } else if (statement.writes) {
    KDB_RETURN_IF_ERROR(whole.status());
    KDB_ASSIGN_OR_RETURN(const client::SqlReply end, ParseEnd(whole->body));
    if (!end.ok()) return RefusalOf(statement, end);
  }
  if (answer.cut && response.body.empty()) return answer;
  KDB_ASSIGN_OR_RETURN(answer.reply,
                       client::ParseSqlReply(answer.cut ? 200 : response.status, response.body));
  if (answer.reply.ok()) return answer;
  return RefusalOf(statement, answer.reply);
}

}  // namespace kalamdb::mcp
