// A field at a time, each known by its first character.
#include "console/csv_reader.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "client/text.h"

namespace kalamdb::console {
namespace {

constexpr int kEnd = std::char_traits<char>::eof();

bool EndsField(int c) { return c == ',' || c == '\n' || c == kEnd; }

}  // namespace

CsvReader::CsvReader(std::istream* source) : source_(source) {
  // Some programs mark UTF-8 at the beginning of the file.
  if (Fill() && std::string_view(buffer_).starts_with(client::kByteOrderMark)) {
    at_ = client::kByteOrderMark.size();
    position_ = client::kByteOrderMark.size();
  }
}

bool CsvReader::Fill() {
  constexpr size_t kBlockBytes = 64u << 10;
  buffer_.resize(kBlockBytes);
  // It catches what reading may throw.
  source_->read(buffer_.data(), static_cast<std::streamsize>(buffer_.size()));
  buffer_.resize(static_cast<size_t>(source_->gcount()));
  at_ = 0;
  return !buffer_.empty();
}

int CsvReader::Get() {
  if (at_ == buffer_.size() && !Fill()) return kEnd;
  const char c = buffer_[at_++];
  ++position_;
  ++row_bytes_;
  if (c == '\n') ++line_;
  return static_cast<unsigned char>(c);
}

Status CsvReader::Wrong(std::string_view what) const {
  return {ErrorCode::kInvalidInput, fmt::format("line {}: {}", row_line_, what)};
}

Status CsvReader::Field(int first, std::optional<std::string>* field, int* behind) {
  std::string text;
  const bool quoted = first == '"';
  int c = quoted ? Get() : first;
  for (; row_bytes_ <= kMaxRowBytes; c = Get()) {
    if (quoted && c == '"') {
      c = Get();
      if (c != '"') break;
    } else if (quoted && c == kEnd) {
      return Wrong("a quote is not closed");
    } else if (!quoted && EndsField(c)) {
      break;
    }
    text += static_cast<char>(c);
  }
  if (row_bytes_ > kMaxRowBytes) return Wrong("the row is longer than 1 MiB");
  if (quoted && c == '\r') c = Get();
  if (!EndsField(c)) return Wrong("text behind a closing quote");
  if (!quoted && c != ',' && !text.empty() && text.back() == '\r') text.pop_back();
  *behind = c;
  if (quoted || !text.empty()) {
    *field = std::move(text);
  } else {
    field->reset();
  }
  return Status::Ok();
}

Result<bool> CsvReader::Next(CsvRow* row) {
  row->clear();
  row_line_ = line_;
  row_bytes_ = 0;
  int c = Get();
  if (source_->bad()) return Wrong("the file cannot be read");
  if (c == kEnd) return false;
  for (;;) {
    KDB_RETURN_IF_ERROR(Field(c, &row->emplace_back(), &c));
    if (source_->bad()) return Wrong("the file cannot be read any further");
    if (c != ',') return true;
    c = Get();
  }
}

}  // namespace kalamdb::console
