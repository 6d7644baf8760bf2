#include "postgres/copy.h"

#include <fmt/format.h>

#include <charconv>

#include "base/ascii.h"
#include "base/json_text.h"
#include "postgres/messages.h"
#include "postgres/values.h"
#include "types/convert.h"

namespace kalamdb::postgres {

namespace {

constexpr size_t kLongestRow = 1 << 20;
// Of one INSERT, which must fit the least memory budget. A value takes hundreds of bytes there.
constexpr size_t kInsertBytes = 48 << 10, kInsertValues = 2048;
constexpr std::string_view kSignature("PGCOPY\n\377\r\n\0", 11);

// What a backslash and the next character mean in the text format.
struct Escape {
  char letter, byte;
};
constexpr Escape kEscapes[] = {{'b', '\b'}, {'f', '\f'}, {'n', '\n'},
                               {'r', '\r'}, {'t', '\t'}, {'v', '\v'}};

std::string Unescape(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      out += text[i];
      continue;
    }
    const char c = text[++i];
    // Up to three octal digits, or x and up to two hexadecimal ones.
    const std::string_view digits = c == 'x' ? text.substr(i + 1, 2) : text.substr(i, 3);
    unsigned value = 0;
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), value, c == 'x' ? 16 : 8);
    if (error == std::errc()) {
      out += static_cast<char>(value);
      i = static_cast<size_t>(end - text.data()) - 1;
      continue;
    }
    const auto* known = std::ranges::find(kEscapes, c, &Escape::letter);
    out += known == std::end(kEscapes) ? c : known->byte;
  }
  return out;
}

}  // namespace

void AppendCopyResponse(std::string* out, char type, const CopyFormat& format, size_t columns) {
  MessageWriter message(out, type);
  message.Byte(format.binary ? 1 : 0).Int16(static_cast<int>(columns));
  for (size_t i = 0; i < columns; ++i) message.Int16(format.binary ? 1 : 0);
}

CopyReader::CopyReader(CopyFormat format, std::string_view table,
                       const std::vector<query::ResultColumn>& columns)
    : format_(std::move(format)),
      head_(fmt::format("INSERT INTO {} ", table)),
      heading_(format_.header || format_.binary) {
  for (const query::ResultColumn& column : columns) {
    head_ += (types_.empty() ? '(' : ',') + QuoteName(column.name);
    types_.push_back(WireTypeOf(column.type).oid);
  }
  head_ += ") OVERRIDING SYSTEM VALUE VALUES ";
}

void CopyReader::Append(std::string_view bytes) {
  if (!closed_ || format_.binary) bytes_.erase(0, std::exchange(read_, 0)).append(bytes);
}

bool CopyReader::ready() const {
  return ended_ || bytes_.size() - read_ >= incomplete_ + kInsertBytes;
}

Status CopyReader::Malformed(std::string_view why) const {
  return {ErrorCode::kInvalidParameter, fmt::format("COPY, row {}: {}", rows_ + 1, why)};
}

Result<std::string> CopyReader::NextInsert(size_t most_rows) {
  std::string values;
  incomplete_ = 0;
  most_rows = std::clamp<size_t>(kInsertValues / std::max<size_t>(types_.size(), 1), 1, most_rows);
  for (const uint64_t first = rows_;
       read_ < bytes_.size() && rows_ - first < most_rows && values.size() < kInsertBytes;) {
    if (closed_) return Malformed("there is data behind the mark of the end");
    Row row;
    KDB_ASSIGN_OR_RETURN(const bool complete, format_.binary ? ReadBinary(&row) : ReadLine(&row));
    if (!complete) {
      incomplete_ = bytes_.size() - read_;
      if (incomplete_ > kLongestRow) return LimitExceeded("a row of COPY may have 1 MiB");
      if (ended_) return Malformed("the data ends within it");
      break;
    }
    if (closed_ && !format_.binary) read_ = bytes_.size();
    if (closed_ || std::exchange(heading_, false)) continue;
    if (row.size() != types_.size())
      return Malformed(fmt::format("{} fields are expected", types_.size()));
    values += values.empty() ? "(" : ",(";
    for (size_t i = 0; i < row.size(); ++i) {
      if (row[i] && !IsValidText(*row[i])) return Malformed(kInvalidText);
      std::string buffer;
      values +=
          row[i] ? QuoteText(WithoutOffset(*row[i], TypeOfOid(types_[i]).kind, &buffer)) : "NULL";
      values += ',';
    }
    values.back() = ')';
    ++rows_;
  }
  if (ended_ && format_.binary && heading_) return Malformed("the binary heading is missing");
  return values.empty() ? values : head_ + values;
}

Result<bool> CopyReader::ReadBinary(Row* row) {
  MessageReader in(std::string_view(bytes_).substr(read_));
  if (heading_) {
    const bool known = in.Bytes(kSignature.size()) == kSignature && in.Int32() >> 16 == 0;
    if (in.ok() && !known) return Malformed("the binary heading is not recognized");
    in.Field();
  } else {
    const int fields = in.Int16();
    closed_ = fields == -1;
    // With another number of fields the row has none, which is refused.
    for (size_t i = 0; std::cmp_equal(fields, types_.size()) && i < types_.size(); ++i) {
      const std::optional<std::string_view> field = in.Field();
      std::optional<std::string>& text = row->emplace_back();
      if (!field || !in.ok()) continue;
      KDB_ASSIGN_OR_RETURN(text, TextOfBinary(*field, types_[i]));
    }
  }
  if (in.ok()) read_ = bytes_.size() - in.rest().size();
  return in.ok();
}

size_t CopyReader::EndOfLine(std::string_view rest) const {
  bool quoted = false;
  for (size_t i = 0; i < rest.size(); ++i) {
    const char c = rest[i];
    if (format_.csv ? quoted && c == format_.escape && c != format_.quote : c == '\\') {
      ++i;
    } else if (format_.csv && c == format_.quote) {
      quoted = !quoted;
    } else if ((c == '\n' || c == '\r') && !quoted) {
      return i;
    }
  }
  return std::string_view::npos;
}

Result<bool> CopyReader::ReadLine(Row* row) {
  const std::string_view rest = std::string_view(bytes_).substr(read_);
  const std::string_view line = rest.substr(0, EndOfLine(rest));
  const std::string_view behind = rest.substr(line.size());
  const bool may_go_on = behind.empty() || (behind == "\r" && line_end_ != "\r");
  if (may_go_on && !ended_) return false;
  const std::string_view line_end = behind.substr(0, behind.starts_with("\r\n") ? 2 : 1);
  if (line_end_.empty()) line_end_ = line_end;
  // The mark at the end often comes from another program than the rows.
  if (!line_end.empty() && line_end != line_end_ && line != "\\.") {
    return Malformed("it has a carriage return or a newline that is neither escaped nor quoted");
  }
  read_ += line.size() + line_end.size();
  closed_ = line == "\\.";
  KDB_ASSIGN_OR_RETURN(*row, format_.csv ? SplitCsv(line) : SplitText(line));
  return true;
}

CopyReader::Row CopyReader::SplitText(std::string_view line) const {
  Row row;
  for (size_t begin = 0;;) {
    size_t end = begin;
    while (end < line.size() && line[end] != format_.delimiter) end += line[end] == '\\' ? 2 : 1;
    end = std::min(end, line.size());
    const std::string_view field = line.substr(begin, end - begin);
    if (field == format_.null_text) {
      row.emplace_back();
    } else {
      row.emplace_back(Unescape(field));
    }
    if (end == line.size() || row.size() > types_.size()) return row;
    begin = end + 1;
  }
}

Result<CopyReader::Row> CopyReader::SplitCsv(std::string_view line) const {
  Row row;
  for (size_t i = 0;; ++i) {
    std::string field;
    bool quoted = false;
    bool inside = false;
    for (; i < line.size() && (inside || line[i] != format_.delimiter); ++i) {
      const char c = line[i];
      const bool escapes = inside && c == format_.escape && i + 1 < line.size() &&
                           (line[i + 1] == format_.quote || line[i + 1] == format_.escape);
      if (escapes) {
        field += line[++i];
      } else if (c == format_.quote) {
        inside = !inside;
        quoted = true;
      } else {
        field += c;
      }
    }
    if (inside) return Malformed("a quote is not closed");
    if (!quoted && field == format_.null_text) {
      row.emplace_back();
    } else {
      row.emplace_back(std::move(field));
    }
    if (i >= line.size() || row.size() > types_.size()) return row;
  }
}

void CopyMessages::Begin(std::string* out, const std::vector<query::ResultColumn>& columns) {
  headed_ = false;
  AppendCopyResponse(out, 'H', format_, columns.size());
  if (format_.header) {
    types_.assign(columns.size(), DataType::Of(TypeKind::kText));
    std::vector<Datum> names;
    for (const query::ResultColumn& column : columns) names.push_back(Datum::Text(column.name));
    (void)Row(out, names);  // texts cannot fail
  }
  types_.clear();
  for (const query::ResultColumn& column : columns) types_.push_back(column.type);
}

void CopyMessages::AppendBinaryHeading(MessageWriter* message) {
  if (!std::exchange(headed_, true)) message->Raw(kSignature).Int32(0).Int32(0);
}

Status CopyMessages::Row(std::string* out, std::span<const Datum> cells) {
  MessageWriter message(out, 'd');
  if (format_.binary) {
    AppendBinaryHeading(&message);
    message.Int16(static_cast<int>(cells.size()));
    for (size_t i = 0; i < cells.size(); ++i) {
      KDB_RETURN_IF_ERROR(AppendCell(out, cells[i], types_[i], true));
    }
    return {};
  }
  for (size_t i = 0; i < cells.size(); ++i) {
    if (i != 0) message.Byte(format_.delimiter);
    if (cells[i].null) {
      out->append(format_.null_text);
      continue;
    }
    cell_.clear();
    AppendCellText(&cell_, cells[i], types_[i]);
    // psql would drop the rest of the line, and join the next row to this one.
    if (cell_.contains('\0')) {
      return InvalidOperation(
          fmt::format("COPY cannot write column {} as text: a value contains NUL", i + 1));
    }
    AppendField(out, cell_);
  }
  message.Byte('\n');
  return {};
}

void CopyMessages::End(std::string* out) {
  if (format_.binary) {
    MessageWriter message(out, 'd');
    AppendBinaryHeading(&message);
    message.Int16(-1);
  }
  MessageWriter(out, 'c');
}

void CopyMessages::AppendField(std::string* out, std::string_view text) const {
  if (format_.csv) {
    const char special[] = {format_.delimiter, format_.quote, '\n', '\r'};
    const bool plain = text.find_first_of({special, sizeof special}) == std::string_view::npos &&
                       text != format_.null_text && text != "\\.";
    if (plain) {
      out->append(text);
      return;
    }
    out->push_back(format_.quote);
    for (const char c : text) {
      if (c == format_.quote || c == format_.escape) out->push_back(format_.escape);
      out->push_back(c);
    }
    out->push_back(format_.quote);
    return;
  }
  for (const char c : text) {
    const auto* known = std::ranges::find(kEscapes, c, &Escape::byte);
    if (known != std::end(kEscapes)) {
      out->push_back('\\');
      out->push_back(known->letter);
      continue;
    }
    if (c == '\\' || c == format_.delimiter) out->push_back('\\');
    out->push_back(c);
  }
}

}  // namespace kalamdb::postgres
