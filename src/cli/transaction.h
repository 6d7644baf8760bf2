// The transaction that the shell's statements belong to, from BEGIN until COMMIT or ROLLBACK.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "client/sql_reply.h"

namespace kalamdb::cli {

class Transaction {
 public:
  [[nodiscard]] bool open() const { return !id_.empty(); }
  // A statement of it has failed in the shell, so the server does not know. Like the server, the
  // shell then accepts only ROLLBACK.
  [[nodiscard]] bool failed() const { return failed_; }
  // Its BEGIN has failed. It is open all the same, because what follows was meant to be part of it.
  [[nodiscard]] bool only_in_shell() const { return id_ == kNotBegun; }
  // The `transaction` of the request that carries `sql`.
  [[nodiscard]] std::string IdFor(std::string_view sql) const;

  // Call it when a statement fails without the server. Does nothing outside a transaction.
  void Fail() { failed_ = open(); }
  // Fails the transaction that `sql` was meant to be part of, or to begin.
  void NoteNotRun(std::string_view sql);
  // Call it with every answer of the server.
  void NoteReply(std::string_view sql, const client::SqlReply& reply);
  // Call it with the outcome of the user's own statements. If they have failed and the server's
  // transaction may not know it, because they were too long or did not arrive, it fails.
  void NoteOutcome(std::string_view sql, const Result<client::SqlReply>& outcome);
  void End() { *this = {}; }

 private:
  // No server gives this id, so it refuses whatever is sent with it.
  static constexpr std::string_view kNotBegun = "not begun";

  // Kept until the transaction has surely ended. The server refuses a statement with the id of a
  // transaction that it has given up; without an id the statement would be committed on its own.
  std::string id_;
  bool failed_ = false;
};

}  // namespace kalamdb::cli
