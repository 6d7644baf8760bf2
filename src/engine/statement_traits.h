// What the engine has to know of a statement before it runs it, by the kind of the statement.
#pragma once

#include <cstdint>
#include <string_view>

#include "engine/statement_metrics.h"
#include "sql/statement.h"

namespace kalamdb::engine {

struct StatementTraits {
  StatementKind kind = StatementKind::kOther;
  bool takes_parameters = false;
  // A read-only transaction may run it.
  bool changes_nothing = false;
  // Allowed in every transaction; a rollback undoes its changes to rows.
  bool fits_transactions = false;
  // DDL that is allowed in a multi-request transaction.
  bool changes_tables = false;
  // BEGIN, COMMIT and ROLLBACK, which judge the state of the transaction themselves.
  bool controls_transaction = false;
  // A transaction may run it after one of its statements has failed.
  bool repairs_transaction = false;

  // It is a SELECT, INSERT, UPDATE or DELETE.
  [[nodiscard]] bool has_plan() const { return kind != StatementKind::kOther; }
};

StatementTraits TraitsOf(const sql::Statement& statement);

enum class TransactionEnd : uint8_t {
  kNone,
  kCommit,    // this word alone
  kRollback,  // likewise
  kOther,     // only the parser can tell more, as of ROLLBACK TO
};
// Whether a request is one short statement that ends its transaction, or rolls a part of it back.
// It neither parses nor allocates, so an I/O thread may ask it of every request.
TransactionEnd TransactionEndIn(std::string_view request);
// Whether a request is short, and each of its statements helps an administrator to find or end what
// overloads the server: KILL, CLUSTER, DROP TOPIC, DROP CONSUMER GROUP, or a look at
// system.running_statements. It is as cheap as TransactionEndIn.
bool IsRemedy(std::string_view request);

}  // namespace kalamdb::engine
