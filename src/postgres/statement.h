// The statements of a message, parsed as far as a session needs. The engine parses its statements
// itself.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "postgres/session_statements.h"

namespace kalamdb::postgres {

struct Statement {
  std::string sql;    // empty: the message has no statement
  std::string tag;    // its first words, as its answer repeats them: "CREATE TABLE"
  size_t before = 0;  // characters of the message in front of it
  std::unique_ptr<const SessionStatement> own;  // null: it is the engine's

  // Whether it can be part of a transaction. A test checks for every kind of statement that it
  // agrees with engine::StatementTraits.
  [[nodiscard]] bool joins_blocks() const;
  // Whether it may run in a transaction that has failed.
  [[nodiscard]] bool repairs_block() const;
  [[nodiscard]] size_t memory_bytes() const;
};

// At least one.
Result<std::vector<Statement>> ReadStatements(std::string_view text);

std::string TagOfStatement(std::string_view sql);
// The tag of the 'C' message for a statement with this tag and so many rows.
std::string TagOfRows(std::string_view tag, uint64_t rows);

// Gives each $n of `sql` a place in `types`: 0, or the type of $n::oid, for which the engine has no
// word.
// `compared`, if given, tells for each parameter whether `sql` compares it with another one by
// order, as in $1 <= $2. Without types they would be compared as texts. It stays empty if none is.
void CompleteParameterTypes(std::string_view sql, std::vector<int32_t>* types,
                            std::vector<bool>* compared = nullptr);

}  // namespace kalamdb::postgres
