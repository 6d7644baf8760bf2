#include "postgres/errors.h"

#include <fmt/format.h>

#include <span>

#include "base/characters.h"
#include "base/withheld_errors.h"
#include "postgres/messages.h"

namespace kalamdb::postgres {

namespace {

constexpr size_t kLongestMessage = 4096;

// Words of a message, and the state that they stand for.
using Phrase = std::pair<std::string_view, std::string_view>;

// Mistakes in the text of a statement that are no syntax errors.
constexpr Phrase kPhrasesOfTexts[] = {{"Invalid function", "42883"},
                                      {"No function matches", "42883"},
                                      {") does not exist", "42883"},
                                      {"must appear in the GROUP BY clause", "42803"},
                                      {"aggregate functions are not allowed", "42803"},
                                      {"aggregate function calls cannot be nested", "42803"},
                                      {"is not in select list", "42P10"},
                                      {"Ambiguous reference", "42702"}};

constexpr Phrase kPhrasesOfValues[] = {
    {"Primary key violation", "23505"},
    {"Unique constraint violation", "23505"},
    {"violates foreign key", "23503"},
    {"CHECK constraint violation", "23514"},
    {"NOT NULL constraint violation", "23502"},
    {"has rows that are NULL", "23502"},
    {"value too long for type", "22001"},
    {"nextval: reached", "2200H"},
    {"is GENERATED ALWAYS", "428C9"},
    {"division by zero", "22012"},
    {"out of range", "22003"},
    {"field value out of range", "22008"},
    {"invalid value  for ", "22007"},  // both quoted parts are gone
    {"time zone  not recognized", "22023"},
    {"invalid regular expression option", "22023"},
    {"invalid regular expression", "2201B"},
    {"cannot take square root", "2201F"},
    {"cannot take logarithm", "2201E"},
    {"More than one row returned by a subquery", "21000"},
    {"syntax error in ts", "42601"},
    {"text search configuration", "42704"},
    {"malformed array literal", "22P02"},
    {"invalid input", "22P02"},
    {"Cannot cast", "22P02"},
    {"cast value", "22P02"},
    {"read-only transaction", "25006"},
    {"inside explicit transaction", "25001"}};

// The first phrase that stands in the message, outside of quotes, gives the state.
std::string_view StateOfPhrase(const Status& status, std::string_view otherwise,
                               std::span<const Phrase> phrases = kPhrasesOfValues) {
  const std::string message = WithoutQuotedParts(status.message());
  size_t first = std::string_view::npos;
  for (const auto& [words, state] : phrases) {
    const size_t at = message.find(words);
    if (at >= first) continue;
    first = at;
    otherwise = state;
  }
  return otherwise;
}

}  // namespace

Status SessionsHoldTooMuch() {
  return {ErrorCode::kTooMany,
          "sessions hold too much memory in cursors, prepared statements and messages "
          "(postgres.max_session_memory_bytes)"};
}

std::string_view SqlStateOf(const Status& status) {
  switch (status.code()) {
    case ErrorCode::kInvalidSql:
    case ErrorCode::kBatchParse:
    case ErrorCode::kEmptySql:
      if (status.message().starts_with("Unsupported")) return kNotSupported;
      return StateOfPhrase(status, "42601", kPhrasesOfTexts);
    case ErrorCode::kInvalidInput:
      return kProtocolViolation;
    case ErrorCode::kInvalidParameter:
      return "22P02";
    case ErrorCode::kParameterBinding:
    case ErrorCode::kParamsWithBatch:
      return "42P02";
    case ErrorCode::kPermissionDenied:
    case ErrorCode::kUnauthorized:
      return "42501";
    case ErrorCode::kAlreadyExists:
      return StateOfPhrase(status, status.message().starts_with("Namespace ") ? "42P06" : "42P07");
    case ErrorCode::kConstraintViolation:
      return StateOfPhrase(status, "23000");
    case ErrorCode::kConflict:
    case ErrorCode::kIdempotentConflict:
    case ErrorCode::kRetry:
      return "40001";
    case ErrorCode::kNotFound:
      if (status.message().starts_with("Table ")) return "42P01";
      if (status.message().starts_with("Namespace ")) return "3F000";
      if (status.message().starts_with("Savepoint ")) return "3B001";
      return "42704";
    case ErrorCode::kTableNotFound:
      return "42P01";
    case ErrorCode::kColumnNotFound:
      return "42703";
    case ErrorCode::kSystemColumn:
      return "42939";
    case ErrorCode::kInvalidOperation:
    case ErrorCode::kInvalidSchemaEvolution:
      if (WithoutQuotedParts(status.message()) == "Column  does not exist") return "42703";
      return status.code() == ErrorCode::kInvalidOperation ? StateOfPhrase(status, "55000")
                                                           : "55000";
    case ErrorCode::kExecution:
      return StateOfPhrase(status, "22000");
    case ErrorCode::kLimit:
      return "54000";
    case ErrorCode::kTimeout:
      return kCancelled;
    case ErrorCode::kNotImplemented:
      return kNotSupported;
    case ErrorCode::kTooMany:
      return "53400";
    case ErrorCode::kUnavailable:
      return "53000";
    case ErrorCode::kStorage:
      return "58030";
    case ErrorCode::kOutcomeUnknown:
      return "08007";
    default:
      return "XX000";
  }
}

void AppendError(std::string* out, const ErrorFields& fields) {
  const bool error = fields.severity == "ERROR" || fields.severity == "FATAL";
  // It may quote what the client has sent.
  const std::string_view text = CutAtCharacter(fields.message, kLongestMessage);
  MessageWriter message(out, error ? 'E' : 'N');
  message.Byte('S').Text(fields.severity).Byte('V').Text(fields.severity);
  message.Byte('C').Text(fields.state).Byte('M').Text(text);
  if (fields.message == kStalePlan) message.Byte('R').Text("RevalidateCachedQuery");
  if (!fields.hint.empty()) message.Byte('H').Text(fields.hint);
  if (fields.position != 0) message.Byte('P').Text(std::to_string(fields.position));
  message.Byte('\0');
}

void AppendError(std::string* out, const Status& status, Role reader, std::string_view sql,
                 size_t before) {
  ErrorFields fields;
  std::string worded;
  fields.state = SqlStateOf(status);
  fields.message = WithheldAs(status, reader);
  if (fields.message.empty()) {
    fields.message = status.message();
    if (status.code() == ErrorCode::kTableNotFound) {
      worded = fmt::format("relation \"{}\" does not exist", status.message());
      fields.message = worded;
    }
    const int64_t position = status.position();
    if (!sql.empty() && position >= 0 && position <= static_cast<int64_t>(sql.size())) {
      fields.position = before + CountCharacters(sql.substr(0, static_cast<size_t>(position))) + 1;
    }
  }
  AppendError(out, fields);
}

}  // namespace kalamdb::postgres
