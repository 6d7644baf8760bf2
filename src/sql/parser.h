// From text to statements.
//
//   SplitBatch      one request text -> statement texts (quotes, comments, $$ quotes respected)
//   ParseStatement  one text -> Statement: EXECUTE AS USER wrapper, classification by leading
//                   words, KalamDB's own statements by a parser of ours, queries and DML by
//                   libpg_query after token-level rewriting
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/memory_budget.h"
#include "base/status.h"
#include "sql/heading.h"
#include "sql/statement.h"

namespace kalamdb::sql {

inline constexpr size_t kMaxSqlBytes = 1048576;
// kInvalidSql when the text is longer.
Status CheckSqlLength(std::string_view text);

// Parts of `text`. Errors: kBatchParse (unterminated quote or comment), kEmptySql.
Result<std::vector<std::string_view>> SplitBatch(std::string_view text);

// Errors: kInvalidSql, kInvalidInput (EXECUTE AS USER wrapper), and those of `check`. Syntax errors
// have a position; those of planning get theirs from the locations in the tree.
//
// Unless `memory` is null, it first claims what the tree and its plan will take. A plain INSERT
// claims only what exceeds kParsedSizeFactor.
Result<Statement> ParseStatement(std::string_view text, Dialect dialect = Dialect::kKalam,
                                 MemoryClaim* memory = nullptr, const HeadingCheck& check = {});

// What a live subscription may be: one query that locks no rows. kInvalidSql otherwise.
Result<SelectPtr> ParseSubscription(std::string_view text, MemoryClaim* memory = nullptr);
// Whether the query is SELECT * | columns FROM table [WHERE ...] without subqueries. Whether and
// how a row appears in the answer then depends on that row alone.
bool ChoosesRows(const Select& select);

// A scalar expression alone, for tests and stored filters.
Result<ExprPtr> ParseExpression(std::string_view text);

// A name within a text, as nextval() takes it. It gets the namespace `ns` if it has none.
Result<TableName> ParseTableName(std::string_view text, std::string_view ns);

// The error for parameters of a statement that is no query, no change of rows and no EXPLAIN.
Status TakesNoParameters();

}  // namespace kalamdb::sql
