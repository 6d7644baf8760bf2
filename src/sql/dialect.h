// Clients of the two wires expect different things of a few statements; docs/postgres.md lists
// them.
#pragma once

#include <cstdint>

namespace kalamdb::sql {

enum class Dialect : uint8_t {
  kKalam,    // over HTTP, and in what the catalog stores as text
  kPostgres  // over PostgreSQL's wire
};

// What differs once a statement is parsed. The defaults are the rules of kKalam.
struct DialectRules {
  // UPDATE and DELETE refuse WHERE TRUE, which is what PostgreSQL's wire puts in for a missing WHERE.
  bool refuses_where_true = true;
  // An UPDATE writes and counts also the rows that it leaves as they are.
  bool writes_all_matches = false;
  // SET may name the primary key, if it gives it the value that it has. ORMs write whole objects.
  bool sets_key_to_itself = false;
  // `*` includes _seq and _deleted.
  bool star_has_system_columns = true;
  // The elements of an array in an answer are texts, and not JSON values.
  bool array_elements_as_text = false;
  // An answer reports JSON that was extracted from JSON as TEXT.
  bool extracted_json_as_text = true;
  // execution.max_parameters applies, and a statement that takes no parameters refuses them.
  // PostgreSQL's protocol has a bound of its own, up to which its clients go.
  bool restricts_parameters = true;
  // A client that leaves or cancels stops its writes too.
  bool cancels_writes = false;
  // A read-only request may commit what its transaction wrote before it became read-only.
  bool read_only_commits = false;
  // DROP COLUMN drops the column's indexes and constraints without CASCADE.
  bool drop_column_cascades = false;
  // ADD COLUMN ... NOT NULL needs a default even if the table is empty.
  bool added_not_null_needs_default = true;
  // RENAME COLUMN renames the column in the checks of the table too.
  bool rename_rewrites_checks = false;
  // Clients read the message of a success, so it may say that the work is still going on.
  bool reads_messages = true;
};

constexpr DialectRules RulesOf(Dialect dialect) {
  if (dialect == Dialect::kKalam) return {};
  return {.refuses_where_true = false,
          .writes_all_matches = true,
          .sets_key_to_itself = true,
          .star_has_system_columns = false,
          .array_elements_as_text = true,
          .extracted_json_as_text = false,
          .restricts_parameters = false,
          .cancels_writes = true,
          .read_only_commits = true,
          .drop_column_cascades = true,
          .added_not_null_needs_default = false,
          .rename_rewrites_checks = true,
          .reads_messages = false};
}

}  // namespace kalamdb::sql
