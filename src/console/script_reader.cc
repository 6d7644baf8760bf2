// A statement is scanned from its beginning whenever more of it has been read: where it ends
// depends on nothing behind its semicolon, so a block that ends anywhere does no harm.
#include "console/script_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/sql_scanner.h"
#include "client/mistakes.h"
#include "client/text.h"

namespace kalamdb::console {
namespace {

constexpr size_t kBlockBytes = 64u << 10;

}  // namespace

Result<ScriptReader> ScriptReader::Open(std::string path, int interrupt) {
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<InputFile> file,
                       InputFile::Open(std::move(path), interrupt));
  return ScriptReader(std::move(file));
}

Status ScriptReader::Fill() {
  buffer_.erase(0, at_);
  dropped_ += at_;
  at_ = 0;
  const size_t before = buffer_.size();
  // A long statement is read in ever larger pieces, so that scanning it again stays cheap.
  const size_t wanted = std::max(kBlockBytes, before);
  buffer_.resize(before + wanted);
  const Result<size_t> n = file_->Read(buffer_.data() + before, wanted);
  buffer_.resize(before + (n.ok() ? *n : 0));
  KDB_RETURN_IF_ERROR(n.status());
  ended_ = *n == 0;
  if (dropped_ == 0 && before == 0 && buffer_.starts_with(client::kByteOrderMark)) {
    at_ = client::kByteOrderMark.size();
  }
  return Status::Ok();
}

void ScriptReader::Drop(size_t bytes) {
  const auto from = buffer_.begin() + static_cast<std::ptrdiff_t>(at_);
  line_ += static_cast<uint64_t>(std::count(from, from + static_cast<std::ptrdiff_t>(bytes), '\n'));
  at_ += bytes;
}

Result<std::optional<ScriptStatement>> ScriptReader::Next() {
  for (;;) {
    const std::string_view rest = std::string_view(buffer_).substr(at_);
    SqlScanner scanner(rest);
    size_t first = std::string_view::npos;  // of the statement's own text
    size_t last = 0;                        // its end
    size_t settled = 0;                     // blanks and comments that are over for sure
    bool closed = false;
    while (!scanner.AtEnd() && !closed) {
      const SqlToken token = scanner.Next();
      if (token.symbol == ';') {
        closed = true;
        last = token.end();
      } else if (first == std::string_view::npos) {
        // The server refuses a comment without an end, which may have swallowed statements.
        if (!token.is_blank_or_comment() || (ended_ && scanner.open())) {
          first = token.offset;
        } else if (!scanner.AtEnd()) {  // a token at the end of the block may go on behind it
          settled = token.end();
        }
      }
    }
    if (!closed && !ended_) {
      if (first == std::string_view::npos) Drop(settled);
      if (buffer_.size() - at_ > kMaxStatementBytes) {
        return client::FileError(fmt::format("{}: statement {} at line {} is longer than {} bytes",
                                             file_->path(), number_ + 1, line_,
                                             kMaxStatementBytes));
      }
      KDB_RETURN_IF_ERROR(Fill());
      continue;
    }
    if (first == std::string_view::npos) {  // nothing before the semicolon, or at the end
      Drop(closed ? last : rest.size());
      if (!closed) return std::optional<ScriptStatement>();
      continue;
    }
    ScriptStatement statement;
    const size_t end = closed ? last - 1 : rest.size();
    statement.text = Trim(rest.substr(first, end - first));
    statement.number = ++number_;
    Drop(first);
    statement.line = line_;
    Drop((closed ? last : rest.size()) - first);
    return std::optional<ScriptStatement>(std::move(statement));
  }
}

}  // namespace kalamdb::console
