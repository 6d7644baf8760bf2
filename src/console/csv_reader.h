// Comma-separated values, read row by row (RFC 4180).
#pragma once

#include <cstdint>
#include <istream>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"

namespace kalamdb::console {

// An empty field is NULL, a quoted empty one an empty text: what RenderCsv() writes comes back the
// same.
using CsvRow = std::vector<std::optional<std::string>>;

class CsvReader {
 public:
  static constexpr size_t kMaxRowBytes = 1u << 20;

  // `source` outlives the reader.
  explicit CsvReader(std::istream* source);

  // False at the end. Errors name the line: an open quote, text behind a closing quote, a row that
  // is too long, a file that cannot be read.
  Result<bool> Next(CsvRow* row);
  // The line of the row's beginning, from 1.
  [[nodiscard]] uint64_t line() const { return row_line_; }
  [[nodiscard]] uint64_t position() const { return position_; }  // bytes that have been read

 private:
  // Fills the buffer; false at the end, and when the file cannot be read any further.
  bool Fill();
  int Get();
  Status Field(int first, std::optional<std::string>* field, int* behind);
  [[nodiscard]] Status Wrong(std::string_view what) const;

  std::istream* source_;
  std::string buffer_;
  size_t at_ = 0;  // in the buffer
  uint64_t position_ = 0;
  uint64_t line_ = 1;
  uint64_t row_line_ = 1;
  size_t row_bytes_ = 0;
};

}  // namespace kalamdb::console
