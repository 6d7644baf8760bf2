#include "engine/withheld_errors.h"

#include <array>

#include "base/error_words.h"

namespace kalamdb::engine {

namespace {

bool IsUnknownTable(const Status& status) {
  return status.code() == ErrorCode::kTableNotFound ||
         (status.code() == ErrorCode::kNotFound && status.message().starts_with("Table "));
}

bool EqualsIgnoringCase(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  for (size_t i = 0; i < a.size(); ++i) {
    if ((a[i] | 0x20) != (b[i] | 0x20)) return false;
  }
  return true;
}

// Messages that help to repair a statement and tell nothing about data of others.
bool IsAboutColumnsOrKeys(std::string_view message) {
  static constexpr std::array<std::string_view, 7> kTopics = {
      "column", "field", "primary key", "duplicate", "unique", "constraint", "not null"};
  for (std::string_view topic : kTopics) {
    for (size_t i = 0; i + topic.size() <= message.size(); ++i) {
      if (EqualsIgnoringCase(message.substr(i, topic.size()), topic)) return true;
    }
  }
  return false;
}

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
      {"text search configuration \"", "text search configuration does not exist"},
      {"dimension mismatch", "dimension mismatch: the vectors have different lengths"},
      {"dimensions mismatch", "dimension mismatch: the vectors have different lengths"},
      {"failed to parse JSON query vector", "a vector is the text of a JSON array of numbers"}};
  for (const Mistake& mistake : kMistakes) {
    if (message.find(mistake.sign) != std::string_view::npos) return mistake.told;
  }
  return "SQL statement failed";
}

}  // namespace

std::string_view WithheldAs(const Status& status, Role reader) {
  if (IsAdmin(reader)) return {};
  // The same for tables that there are not and for those that are none of the reader's business.
  static constexpr std::string_view kNoSuchTable = "Table not found, or not yours to read";
  static_assert(kNoSuchTable.starts_with(error_words::kUnknownTable));
  if (IsUnknownTable(status)) return kNoSuchTable;
  switch (status.code()) {
    case ErrorCode::kExecution:
      return IsAboutColumnsOrKeys(status.message()) ? std::string_view()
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

}  // namespace kalamdb::engine
