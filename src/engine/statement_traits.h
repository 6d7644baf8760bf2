// What the engine has to know of a statement before it runs it, by the kind of the statement.
#pragma once

#include "engine/statement_metrics.h"
#include "sql/statement.h"

namespace kalamdb::engine {

struct StatementTraits {
  StatementKind kind = StatementKind::kOther;
  bool takes_parameters = false;
  // It answers with rows that nobody has stored, and does nothing else.
  bool only_shows = false;
  // A read-only transaction may run it.
  bool changes_nothing = false;
  // Every transaction may have it, and a rollback takes back what it did to rows.
  bool fits_transactions = false;
  // It is DDL that a transaction over several requests may have.
  bool changes_tables = false;
};

StatementTraits TraitsOf(const sql::Statement& statement);

}  // namespace kalamdb::engine
