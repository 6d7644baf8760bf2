#include "base/withheld_errors.h"

#include <cctype>

#include "base/error_words.h"

namespace kalamdb {

namespace {

bool IsUnknownTable(const Status& status) {
  return status.code() == ErrorCode::kTableNotFound ||
         (status.code() == ErrorCode::kNotFound && status.message().starts_with("Table "));
}

// Whether the message names a column and no value. Only its first word decides, because any later
// one may come from a row.
bool IsAboutAColumn(std::string_view message) { return message.starts_with("Column "); }

// The kind of a common mistake, without the values in its message: those may come from any row.
std::string_view WithoutValues(std::string_view message) {
  struct Mistake {
    std::string_view sign, told;
  };
  static constexpr Mistake kMistakes[] = {
      {"syntax error in tsquery",
       "syntax error in tsquery: put &, | or <-> between words, or use websearch_to_tsquery"},
      {"syntax error in tsvector", "syntax error in tsvector"},
      {"string is too long for tsvector", "string is too long for tsvector"},
      {"text search configuration ", "text search configuration does not exist"},
      {"dimension mismatch", "dimension mismatch: the vectors have different lengths"},
      {"dimensions mismatch", "dimension mismatch: the vectors have different lengths"},
      {"failed to parse JSON query vector", "a vector is the text of a JSON array of numbers"},
      {"vector_search(table_id", "vector_search takes 3 or 4 literal arguments"},
      {"numeric field overflow", "numeric field overflow"},
      {"field value out of range", "date/time field value out of range"},
      {"invalid value  for ", "a text does not fit the format of the date or time"},
      {"time zone  not recognized", "time zone not recognized"},
      {"malformed array literal", "malformed array literal"},
      {"invalid regular expression", "invalid regular expression"},
      {"takes too much work", "the filter of the subscription takes too much work"},
      {"field position must not be zero", "field position must not be zero"}};
  const std::string words = WithoutQuotedParts(message);
  for (const Mistake& mistake : kMistakes) {
    if (words.find(mistake.sign) != std::string::npos) return mistake.told;
  }
  return "SQL statement failed";
}

}  // namespace

std::string WithoutQuotedParts(std::string_view message) {
  constexpr size_t kMostBytes = 1024;
  message = message.substr(0, kMostBytes);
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

std::string_view WithheldAs(const Status& status, Role reader) {
  if (IsAdmin(reader)) return {};
  // The message is the same for a table that does not exist and for one that the reader may not
  // see.
  static constexpr std::string_view kNoSuchTable = "Table not found, or not yours to read";
  static_assert(kNoSuchTable.starts_with(error_words::kUnknownTable));
  if (IsUnknownTable(status)) return kNoSuchTable;
  switch (status.code()) {
    case ErrorCode::kExecution:
      return IsAboutAColumn(status.message()) ? std::string_view()
                                              : WithoutValues(status.message());
    case ErrorCode::kStorage:
    case ErrorCode::kCorruption:
    case ErrorCode::kInternal:
    case ErrorCode::kNeedsAnalytics:
    case ErrorCode::kNeedsPool:
    case ErrorCode::kOk:
      return "SQL request failed";
    default:
      return {};
  }
}

}  // namespace kalamdb
