#include "libduckdb/duckdb_errors.h"

#include <cctype>
#include <span>
#include <string>
#include <utility>

#include "base/characters.h"
#include "libduckdb/file_patterns.h"

namespace kalamdb::analytics {
namespace {

// DuckDB reports only a text, so its words have to tell the reason. The words also cover the errors
// that pass through DuckDB from our own SQL and arithmetic.
using Words = std::pair<std::string_view, Reason>;

constexpr Words kWordsOfBinder[] = {
    {"No function matches", Reason::kUndefinedFunction},
    {"must appear in the GROUP BY clause", Reason::kGrouping},
    {"aggregate function calls cannot be nested", Reason::kGrouping},
    {"Ambiguous reference", Reason::kAmbiguousColumn}};

constexpr Words kWordsOfValues[] = {
    {"division by zero", Reason::kDivisionByZero},
    {"out of range", Reason::kOutOfRange},
    {"Overflow in", Reason::kOutOfRange},
    {"numeric field overflow", Reason::kNumericOverflow},
    {"field value out of range", Reason::kTimeFieldOutOfRange},
    {"timestamp out of range", Reason::kTimeOutOfRange},
    {"interval out of range", Reason::kTimeOutOfRange},
    {"cannot take square root", Reason::kPowerArgument},
    {"cannot take logarithm", Reason::kLogarithmArgument},
    {"More than one row returned by a subquery", Reason::kCardinality},
    {"invalid input syntax for type interval", Reason::kTimeFormat},
    {"invalid input", Reason::kInvalidText},
    {"Could not convert string", Reason::kInvalidText},
    {"Cannot cast", Reason::kInvalidText},
    {"cast value", Reason::kInvalidText}};

// The beginning of a message without the names and values that it quotes.
std::string WithoutQuotedParts(std::string_view message) {
  constexpr size_t kMostBytes = 1024;
  message = CutAtCharacter(message, kMostBytes);
  std::string words;
  for (size_t i = 0; i < message.size(); ++i) {
    const char c = message[i];
    // The apostrophe of "can't" opens nothing.
    const bool in_word = i > 0 && std::isalnum(static_cast<unsigned char>(message[i - 1])) != 0;
    if ((c != '\'' && c != '"') || in_word) {
      words += c;
      continue;
    }
    i = message.find(c, i + 1);
    if (i == std::string_view::npos) break;
  }
  return words;
}

// The words that come first in the message, outside of quotes, decide.
Reason ReasonOf(std::string_view message, std::span<const Words> known) {
  const std::string unquoted = WithoutQuotedParts(message);
  size_t first = std::string::npos;
  Reason found = Reason::kNone;
  for (const auto& [words, reason] : known) {
    const size_t at = unquoted.find(words);
    if (at >= first) continue;
    first = at;
    found = reason;
  }
  return found;
}

// Whether a message quotes the path of a Parquet file that the SQL reads. It may quote any value.
bool NamesFileOf(std::string_view sql, std::string_view message) {
  constexpr std::string_view kEnd = ".parquet'";
  const size_t end = message.find(kEnd);
  const size_t begin = end == std::string_view::npos ? end : message.rfind('\'', end);
  if (begin == std::string_view::npos) return false;
  const size_t reading = sql.find("read_parquet(");
  return reading != std::string_view::npos &&
         sql.find(PatternOfPath(message.substr(begin, end + kEnd.size() - begin)), reading) !=
             std::string_view::npos;
}

// "Binder Error: text" as its kind, which may be missing, and its message.
std::pair<std::string_view, std::string> SplitError(std::string_view text) {
  std::string_view kind;
  if (const size_t colon = text.find(" Error: "); colon != std::string_view::npos && colon < 40) {
    kind = text.substr(0, colon);
    text.remove_prefix(colon + std::string_view(" Error: ").size());
  }
  // Behind the first line: positions in SQL that the client never wrote, and candidates.
  return {kind, std::string(text.substr(0, text.find('\n')))};
}

}  // namespace

Status QueryMemoryExceeded() { return LimitExceeded(kQueryMemoryExceeded, Reason::kQueryMemory); }

bool IsOutOfMemory(const char* text) {
  if (text == nullptr) return true;
  const auto [kind, message] = SplitError(text);
  // What DuckDB throws inside a callback of ours comes back as JSON, under another kind.
  return kind == "Out of Memory" || message == kQueryMemoryExceeded ||
         message.starts_with(R"({"exception_type":"Out of Memory")");
}

Status TranslateError(const char* text, std::string_view sql, bool* broken) {
  if (IsOutOfMemory(text)) return QueryMemoryExceeded();
  auto [kind, message] = SplitError(text);
  // It keeps what it read of a file, and would not notice that a damaged one was repaired.
  if (kind == "IO" || NamesFileOf(sql, message)) *broken = true;
  if (kind == "INTERNAL" || kind == "FATAL") {
    *broken = true;
    return InternalError("Analytical engine: " + message);
  }
  if (message.contains("Cannot copy BoundSubqueryExpression")) {
    return NotImplemented(
        "A subquery cannot be the sort key here; compute its value in a subquery in FROM");
  }
  if (kind == "Binder") return InvalidSql(message, ReasonOf(message, kWordsOfBinder));
  if (message.starts_with("Correlated subquery in a non-inner join condition")) {
    return NotImplemented(
        "A subquery in the ON of an outer join may concern only one of its sides; "
        "use LEFT JOIN LATERAL, or compute its value in a subquery in FROM");
  }
  if (kind == "Catalog" || kind == "Not implemented") return NotImplemented(std::move(message));
  // Mistakes of the client that only DuckDB's parser finds. Its other errors are about our SQL.
  for (const char* words : {"not allowed in window definitions", "multiple ORDER BY clauses",
                            "Non-constant limit", "Non-constant offset"}) {
    if (kind == "Parser" && message.contains(words)) return InvalidSql(message);
  }
  if (kind == "Parser" || kind == "Permission" || kind == "Syntax") {
    return InternalError("Analytical engine: " + message);
  }
  if (kind == "IO") return StorageError(std::move(message));
  // DuckDB compares a date with a timestamp as timestamps, whose range is smaller.
  // Its message names the types in which it stores them.
  if (message.starts_with("Type INT32 with value") &&
      message.contains("can't be cast to the destination type INT64")) {
    return LimitExceeded(message, Reason::kTimeOutOfRange);
  }
  return ExecutionError(message, ReasonOf(message, kWordsOfValues));
}

}  // namespace kalamdb::analytics
