// What a client can tell of SQL text without a parser: where its statements end, whether they only
// read, and whether they begin or end a transaction.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kalamdb::client {

// The statements of `text`, trimmed, without their semicolons; pieces that hold only blanks and
// comments are left out. An unterminated quote or comment lasts to the end of the text.
std::vector<std::string> SplitStatements(std::string_view text);

struct TextEnd {
  bool terminated = false;  // the last thing besides blanks and comments is a semicolon
  bool blank = true;        // nothing but blanks and comments
  bool open = false;        // inside a quote or a comment
};
// How a text that is being typed ends. A semicolon inside an open quote or comment terminates
// nothing.
TextEnd EndOf(std::string_view text);

// Whether a text has COMMIT, or ROLLBACK (not to a savepoint), as a statement.
enum class TransactionEnd { kNone, kCommit, kRollback };
TransactionEnd TransactionEndIn(std::string_view sql);
// The first word outside comments, in lower case; empty if there is none.
std::string FirstWord(std::string_view sql);
// True for text that begins a transaction and does not end it.
bool OpensTransaction(std::string_view sql);
// Splits a text such as "COMMIT; BEGIN" before a later BEGIN that it leaves open, because only the
// first statement of a request can open a transaction for further requests. None: it has no such.
std::optional<std::pair<std::string, std::string>> SplitAtOpenBegin(std::string_view sql);

// True for text whose statements are all SELECT (also behind WITH), SHOW, DESCRIBE or EXPLAIN,
// and name no function that moves a sequence.
bool IsReadOnlyText(std::string_view sql);

}  // namespace kalamdb::client
