#include "base/withheld_errors.h"

#include "base/error_words.h"

namespace kalamdb {

namespace {

// What an ordinary account is told of a failed evaluation. The real message may quote any row.
std::string_view WithoutValues(Reason reason) {
  switch (reason) {
    case Reason::kIndexValueTooLong:
    case Reason::kActiveTransaction:
    case Reason::kRowTooExpensive:
      return {};  // their messages quote no value
    case Reason::kTsQuerySyntax:
      return "syntax error in tsquery: put &, | or <-> between words, or use websearch_to_tsquery";
    case Reason::kTsVectorSyntax:
      return "syntax error in tsvector";
    case Reason::kTsVectorTooLong:
      return "string is too long for tsvector";
    case Reason::kUndefinedLanguage:
      return "text search configuration does not exist";
    case Reason::kVectorDimensions:
      return "dimension mismatch: the vectors have different lengths";
    case Reason::kVectorText:
      return "a vector is the text of a JSON array of numbers";
    case Reason::kVectorSearchArguments:
      return "vector_search takes 3 or 4 literal arguments";
    case Reason::kDivisionByZero:
      return "division by zero";
    case Reason::kOutOfRange:
      return "a number is out of range";
    case Reason::kInvalidText:
      return "invalid input syntax: a text is no value of the wanted type";
    case Reason::kNumericOverflow:
      return "numeric field overflow";
    case Reason::kTimeOutOfRange:
    case Reason::kTimeFieldOutOfRange:
      return "date/time field value out of range";
    case Reason::kTimeFormat:
      return "a text does not fit the format of the date or time";
    case Reason::kUndefinedTimeZone:
      return "time zone not recognized";
    case Reason::kMalformedArray:
      return "malformed array literal";
    case Reason::kInvalidRegex:
    case Reason::kRegexOption:
      return "invalid regular expression";
    case Reason::kFieldPosition:
      return "field position must not be zero";
    default:
      return "SQL statement failed";
  }
}

}  // namespace

std::string_view WithheldAs(const Status& status, Role reader) {
  if (IsAdmin(reader)) return {};
  // The message is the same for a table that does not exist and for one that the reader may not
  // see.
  static constexpr std::string_view kNoSuchTable = "Table not found, or not yours to read";
  static_assert(kNoSuchTable.starts_with(error_words::kUnknownTable));
  if (status.code() == ErrorCode::kTableNotFound || status.reason() == Reason::kUndefinedTable) {
    return kNoSuchTable;
  }
  switch (status.code()) {
    case ErrorCode::kExecution:
      return WithoutValues(status.reason());
    case ErrorCode::kStorage:
    case ErrorCode::kCorruption:
    case ErrorCode::kInternal:
    case ErrorCode::kNeedsAnalytics:
    case ErrorCode::kPostponed:
    case ErrorCode::kDecideOutside:
    case ErrorCode::kNeedsWorker:
    case ErrorCode::kOk:
      return "SQL request failed";
    default:
      return {};
  }
}

}  // namespace kalamdb
