// What the engine has to know of a statement before it runs it, by the kind of the statement.
#pragma once

#include "engine/statement_metrics.h"
#include "sql/statement.h"

namespace kalamdb::engine {

struct StatementTraits {
  StatementKind kind = StatementKind::kOther;
  bool takes_parameters = false;
  // The statement returns rows that are not stored anywhere, and does nothing else.
  bool only_shows = false;
  // A read-only transaction may run it.
  bool changes_nothing = false;
  // Allowed in every transaction; a rollback undoes its changes to rows.
  bool fits_transactions = false;
  // DDL that is allowed in a multi-request transaction.
  bool changes_tables = false;
};

StatementTraits TraitsOf(const sql::Statement& statement);

}  // namespace kalamdb::engine
