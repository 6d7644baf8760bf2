// The rows of COPY, from the client and to it: lines of text or CSV, or binary.
//
//   binary: signature (11) | flags (4) | length (4) | so many bytes | rows | -1 (2)
//   a row:  fields (2) | for each: length (4; -1: NULL) | bytes
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "postgres/messages.h"
#include "postgres/result_writer.h"
#include "postgres/session_statements.h"

namespace kalamdb::postgres {

// 'G' or 'H', with which rows begin.
void AppendCopyResponse(std::string* out, char type, const CopyFormat& format, size_t columns);

// Turns the COPY data of a client into INSERTs. The data may be split at any byte.
class CopyReader {
 public:
  static constexpr size_t kInsertRows = 500;
  // For an ordinary account, whose commits count index entries too (execution.max_user_writes).
  static constexpr size_t kRowsOfUserCommit = 100;

  // `table`: as SQL names it.
  CopyReader(CopyFormat format, std::string_view table,
             const std::vector<query::ResultColumn>& columns);

  void Append(std::string_view bytes);
  void End() { ended_ = true; }
  [[nodiscard]] bool ended() const { return ended_; }
  // Whether NextInsert has enough to do.
  [[nodiscard]] bool ready() const;
  // An INSERT of some rows; empty: no row is complete. Errors: kInvalidParameter, kLimit. Not for
  // I/O threads.
  Result<std::string> NextInsert(size_t most_rows = kInsertRows);
  [[nodiscard]] size_t memory_bytes() const {
    return head_.size() + format_.null_text.size() + bytes_.capacity();
  }

 private:
  using Row = std::vector<std::optional<std::string>>;

  // Each takes the next row or heading off `bytes_`; false: it is not complete.
  Result<bool> ReadLine(Row* row);
  Result<bool> ReadBinary(Row* row);
  [[nodiscard]] size_t EndOfLine(std::string_view rest) const;
  [[nodiscard]] Row SplitText(std::string_view line) const;
  Result<Row> SplitCsv(std::string_view line) const;
  [[nodiscard]] Status Malformed(std::string_view why) const;

  const CopyFormat format_;
  std::string head_;            // of each INSERT
  std::vector<int32_t> types_;  // of the columns
  std::string line_end_;        // of the first line; all have the same
  std::string bytes_;
  size_t read_ = 0;        // bytes of bytes_ that are consumed
  size_t incomplete_ = 0;  // bytes after read_ that are known to hold no whole row
  uint64_t rows_ = 0;
  bool heading_;         // comes next
  bool closed_ = false;  // by a mark within the data
  bool ended_ = false;
};

// Rows as 'd' messages between 'H' and 'c'.
class CopyMessages final : public RowFormat {
 public:
  explicit CopyMessages(CopyFormat format) : format_(std::move(format)) {}
  void Begin(std::string* out, const std::vector<query::ResultColumn>& columns) override;
  Status Row(std::string* out, std::span<const Datum> cells) override;
  void End(std::string* out) override;
  [[nodiscard]] bool is_export() const override { return true; }

 private:
  void AppendField(std::string* out, std::string_view text) const;
  // Clients expect it in one message with what follows.
  void AppendBinaryHeading(MessageWriter* message);

  const CopyFormat format_;
  std::vector<DataType> types_;
  bool headed_ = false;
  std::string cell_;
};

}  // namespace kalamdb::postgres
