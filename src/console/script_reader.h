// SQL scripts of any length, one statement at a time: only the current statement is in memory.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "console/input_file.h"

namespace kalamdb::console {

struct ScriptStatement {
  std::string text;     // trimmed, without its semicolon
  uint64_t number = 0;  // from 1
  uint64_t line = 0;    // of its first word, from 1
};

// Not for two threads at once.
class ScriptReader {
 public:
  // Twice the size that a server accepts; comments between statements do not count.
  static constexpr size_t kMaxStatementBytes = 2u << 20;

  // As InputFile::Open.
  static Result<ScriptReader> Open(std::string path, int interrupt = -1);

  // The next statement; nothing at the end. An unterminated quote or comment lasts to the end of
  // the file. Errors: the file cannot be read, a statement is too long.
  Result<std::optional<ScriptStatement>> Next();

  // Bytes that the statements so far have taken, and of the whole file (0 when it has no length).
  [[nodiscard]] uint64_t position() const { return dropped_ + at_; }
  [[nodiscard]] uint64_t size() const { return file_->size(); }

 private:
  explicit ScriptReader(std::unique_ptr<InputFile> file) : file_(std::move(file)) {}
  // Appends a block to the buffer; at the end of the file sets ended_.
  Status Fill();
  void Drop(size_t bytes);

  std::unique_ptr<InputFile> file_;
  std::string buffer_;
  size_t at_ = 0;         // what of the buffer has been given out
  uint64_t dropped_ = 0;  // bytes of the file in front of the buffer
  uint64_t line_ = 1;     // at at_
  uint64_t number_ = 0;
  bool ended_ = false;
};

}  // namespace kalamdb::console
