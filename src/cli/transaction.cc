// See transaction.h.
#include "cli/transaction.h"

#include "client/statement_split.h"

namespace kalamdb::cli {

std::string Transaction::IdFor(std::string_view sql) const {
  return !open() && client::OpensTransaction(sql) ? "begin" : id_;
}

void Transaction::NoteNotRun(std::string_view sql) {
  if (!open() && client::OpensTransaction(sql)) id_ = kNotBegun;
  Fail();
}

void Transaction::NoteReply(std::string_view sql, const client::SqlReply& reply) {
  if (reply.ok()) failed_ = false;
  if (reply.ok() || !reply.transaction.empty()) {
    id_ = reply.transaction;
    return;
  }
  const bool looked_at = reply.http_status != 401 && reply.http_status != 429;
  const client::TransactionEnd end = client::TransactionEndIn(sql);
  const bool known = end == client::TransactionEnd::kCommit && reply.http_status == 400;
  if (looked_at && (known || end == client::TransactionEnd::kRollback)) End();
}

void Transaction::NoteOutcome(std::string_view sql, const Result<client::SqlReply>& outcome) {
  if (outcome.ok() && (outcome->ok() || !outcome->transaction.empty())) return;
  if (client::TransactionEndIn(sql) != client::TransactionEnd::kCommit) return NoteNotRun(sql);
  // A COMMIT alone may be tried again, and one with an unknown outcome may be done.
  const bool refused = outcome.ok() ? outcome->http_status < 500
                                    : outcome.code() == ErrorCode::kExecution ||
                                          outcome.code() == ErrorCode::kInvalidInput;
  if (refused && client::SplitStatements(sql).size() > 1) NoteNotRun(sql);
}

}  // namespace kalamdb::cli
