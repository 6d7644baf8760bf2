// Values travel as texts in both directions: the server gives each the type of its column.
#include "cli/copy_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <istream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/sql_scanner.h"
#include "cli/progress_line.h"
#include "cli/terminal.h"
#include "cli/user_files.h"
#include "client/json.h"
#include "client/mistakes.h"
#include "client/statement_split.h"
#include "client/system_columns.h"
#include "client/text.h"
#include "console/csv_reader.h"
#include "console/input_file.h"
#include "console/render.h"

namespace kalamdb::cli {
namespace {

// A request holds at most so much, or one row; the server takes 1 MiB of SQL.
constexpr size_t kBatchRows = 500;
constexpr size_t kBatchBytes = 256u << 10;
// Of a file that is read as a whole.
constexpr uint64_t kMaxJsonFileBytes = 256u << 20;
constexpr std::string_view kStandardOutput = "/dev/stdout";

enum class FileFormat { kCsv, kJson, kJsonLines };

struct CopyRequest {
  std::string subject;  // a table, or a query in parentheses
  bool into_table = false;
  std::string path;
  FileFormat format = FileFormat::kCsv;
};

Status Wrong(std::string text) { return {ErrorCode::kInvalidInput, std::move(text)}; }

// The last word of `rest`, which loses it; one in quotes may hold blanks.
std::string_view TakeLastWord(std::string_view* rest, bool* quoted) {
  *rest = Trim(*rest);
  *quoted = rest->size() > 1 && (rest->back() == '\'' || rest->back() == '"');
  const size_t before =
      *quoted ? rest->rfind(rest->back(), rest->size() - 2) : rest->find_last_of(" \t\r\n");
  const size_t begin = before == std::string_view::npos ? 0 : before + 1;
  std::string_view word = rest->substr(begin);
  if (*quoted) word.remove_suffix(1);
  rest->remove_suffix(rest->size() - (before == std::string_view::npos ? 0 : before));
  return word;
}

std::optional<FileFormat> FormatByName(std::string_view name) {
  if (name == "csv") return FileFormat::kCsv;
  if (name == "json") return FileFormat::kJson;
  if (name == "jsonl" || name == "ndjson") return FileFormat::kJsonLines;
  return std::nullopt;
}

// Takes the options behind the file off `text`: a format's name, or as psql's users write them,
// [WITH] CSV HEADER and [WITH] (FORMAT CSV, HEADER). Nothing: they name no format.
Result<std::optional<FileFormat>> TakeFormat(std::string_view* text) {
  std::optional<FileFormat> format;
  const auto take = [text](const auto& is_wanted) {
    std::string_view rest = *text;
    bool quoted = false;
    if (const std::string word = AsciiLower(TakeLastWord(&rest, &quoted));
        !quoted && is_wanted(word))
      *text = rest;
  };
  *text = Trim(*text);
  const size_t open = text->rfind('(');
  if (text->ends_with(')') && open != std::string_view::npos &&
      (text->substr(0, open).ends_with(' ') ||
       AsciiLower(text->substr(0, open)).ends_with(" with"))) {
    const std::string_view list = text->substr(open);
    for (SqlScanner scanner(list); !scanner.AtEnd();) {
      std::string word = AsciiLower(Trim(scanner.Next().In(list)));
      std::erase(word, '\'');
      if (const auto named = FormatByName(word)) {
        format = named;
      } else if (!IsOneOf(word, {"", "(", ")", ",", "format", "header", "true", "on", "1"})) {
        return client::ParseError(
            "the only options of \\copy are FORMAT and HEADER, and CSV always has a header");
      }
    }
    *text = text->substr(0, open);
  } else {
    take([](const std::string& word) { return word == "header"; });
    take([&](const std::string& word) { return (format = FormatByName(word)).has_value(); });
  }
  take([](const std::string& word) { return word == "with"; });
  return format;
}

Result<CopyRequest> ParseCopy(std::string_view text) {
  const Status usage = client::ParseError(
      "\\copy TABLE FROM FILE, or \\copy TABLE|(SELECT ...) TO FILE; csv, json or jsonl may "
      "follow");
  text = client::WithoutSemicolon(text);
  CopyRequest request;
  KDB_ASSIGN_OR_RETURN(std::optional<FileFormat> format, TakeFormat(&text));
  bool quoted = false;
  const std::string_view word = TakeLastWord(&text, &quoted);
  request.path = ExpandHome(std::string(word));
  if (!quoted && AsciiLower(word) == "stdin") request.path = console::kStandardInput;
  if (!quoted && AsciiLower(word) == "stdout") request.path = kStandardOutput;
  if (!format) {
    format = FormatByName(AsciiLower(word.substr(std::min(word.size(), word.rfind('.') + 1))));
  }
  const std::string direction = AsciiLower(TakeLastWord(&text, &quoted));
  request.subject = Trim(text);
  if (request.subject.empty() || request.path.empty() || quoted ||
      (direction != "from" && direction != "to")) {
    return usage;
  }
  if (request.subject.front() == '(' && request.subject.back() != ')') return usage;
  if (!format) return client::ParseError("name the format behind the file: csv, json or jsonl");
  request.format = *format;
  request.into_table = direction == "from";
  if (request.into_table && request.subject.back() == ')') {
    return client::ParseError("the first line of the file names the columns, not the command");
  }
  return request;
}

// Whether TO comes before FROM outside parentheses, also in a command that ParseCopy() refuses.
bool SaysTo(std::string_view text) {
  int depth = 0;
  for (SqlScanner scanner(text); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    if (token.symbol == '(') ++depth;
    if (token.symbol == ')') --depth;
    const std::string word = depth == 0 ? AsciiLower(token.In(text)) : "";
    if (word == "to" || word == "from") return word == "to";
  }
  return false;
}

struct TextRow {
  std::vector<std::string> columns;
  std::vector<std::optional<std::string>> values;
  std::vector<size_t> arrays;  // the places of the values that were JSON arrays
};

// The rows of a file, whatever its format.
class RowSource {
 public:
  virtual ~RowSource() = default;
  // False at the end.
  virtual Result<bool> Next(TextRow* row) = 0;
  [[nodiscard]] virtual uint64_t line() const = 0;
  [[nodiscard]] virtual uint64_t position() const = 0;  // in bytes
};

class CsvSource : public RowSource {
 public:
  explicit CsvSource(std::istream* in) : reader_(in) {}

  Result<bool> Next(TextRow* row) override {
    if (columns_.empty()) {
      console::CsvRow header;
      KDB_ASSIGN_OR_RETURN(const bool any, reader_.Next(&header));
      if (!any) return false;
      for (const std::optional<std::string>& name : header) {
        columns_.push_back(name.value_or(""));
        if (columns_.back().empty()) return Wrong("line 1: a column has no name");
        if (columns_.back().contains('\r'))
          return Wrong("line 1: lines have to end with LF or CR LF");
      }
    }
    for (;;) {
      KDB_ASSIGN_OR_RETURN(const bool more, reader_.Next(&row->values));
      if (!more) return false;
      // An empty line is a row only where there is one column.
      if (columns_.size() == 1 || row->values.size() > 1 || row->values[0]) break;
    }
    if (row->values.size() != columns_.size()) {
      return Wrong(fmt::format("line {}: {} fields, and {} columns", reader_.line(),
                               row->values.size(), columns_.size()));
    }
    row->columns = columns_;
    return true;
  }
  [[nodiscard]] uint64_t line() const override { return reader_.line(); }
  [[nodiscard]] uint64_t position() const override { return reader_.position(); }

 private:
  console::CsvReader reader_;
  std::vector<std::string> columns_;
};

// `text` is what `value` was parsed from.
Status ReadObject(const boost::json::value& value, std::string_view text, uint64_t line,
                  TextRow* row) {
  const boost::json::object* object = value.if_object();
  if (object == nullptr || object->empty()) {
    return Wrong(fmt::format("line {}: a row is an object with columns", line));
  }
  *row = {};
  const std::vector<std::string> written = client::WrittenValues(text);
  if (written.size() != object->size())
    return Wrong(fmt::format("line {}: a column is named twice", line));
  for (const auto& [name, cell] : *object) {
    const std::string& own_text = written[row->columns.size()];
    row->columns.emplace_back(name);
    if (cell.is_null()) {
      row->values.emplace_back();
    } else if (cell.is_string()) {
      row->values.emplace_back(std::string(cell.get_string()));
    } else {
      if (cell.is_array()) row->arrays.push_back(row->values.size());
      row->values.emplace_back(own_text);
    }
  }
  return Status::Ok();
}

// The text of a BYTES value that HTTP and --json give as an array of numbers.
Result<std::string> BytesOfArray(std::string_view json) {
  KDB_ASSIGN_OR_RETURN(const boost::json::value array, client::ParseJson(json));
  std::string bytes;
  for (const boost::json::value& number : array.get_array()) {
    if (!number.is_int64() || number.get_int64() < 0 || number.get_int64() > 255) {
      return Wrong("an array for a BYTES column holds numbers from 0 to 255");
    }
    bytes += static_cast<char>(number.get_int64());
  }
  return "\\x" + HexEncode(bytes);
}

class JsonLinesSource : public RowSource {
 public:
  explicit JsonLinesSource(std::istream* in) : in_(in) {}

  Result<bool> Next(TextRow* row) override {
    std::string text;
    do {
      KDB_ASSIGN_OR_RETURN(const bool more, ReadLine(&text));
      if (!more) return false;
      ++line_;
      position_ += text.size() + 1;
      if (line_ == 1) client::DropByteOrderMark(&text);
    } while (Trim(text).empty());
    const Result<boost::json::value> value = client::ParseJson(text);
    if (!value.ok()) return Wrong(fmt::format("line {}: {}", line_, value.status().message()));
    KDB_RETURN_IF_ERROR(ReadObject(*value, text, line_, row));
    return true;
  }
  [[nodiscard]] uint64_t line() const override { return line_; }
  [[nodiscard]] uint64_t position() const override { return position_; }

 private:
  Result<bool> ReadLine(std::string* line) {
    line->clear();
    char c = 0;
    while (in_->get(c) && c != '\n') {
      *line += c;
      if (line->size() > console::CsvReader::kMaxRowBytes) {
        return Wrong(fmt::format("line {}: the row is longer than 1 MiB", line_ + 1));
      }
    }
    if (in_->bad()) return Wrong("the file cannot be read any further");
    return !in_->eof() || !line->empty();
  }

  std::istream* in_;
  uint64_t line_ = 0;
  uint64_t position_ = 0;
};

// An array of objects, read as a whole.
class JsonArraySource : public RowSource {
 public:
  static Result<std::unique_ptr<RowSource>> Open(console::InputFile* file) {
    if (file->size() > kMaxJsonFileBytes) {
      return Wrong(
          "the file is too large for one JSON array; jsonl, an object a line, has no limit");
    }
    KDB_ASSIGN_OR_RETURN(std::string text, file->ReadAll(kMaxJsonFileBytes));
    client::DropByteOrderMark(&text);
    KDB_ASSIGN_OR_RETURN(boost::json::value value, client::ParseJson(text));
    if (!value.is_array()) return Wrong("a JSON file holds an array of rows");
    return std::unique_ptr<RowSource>(new JsonArraySource(std::move(value.get_array()), text));
  }

  Result<bool> Next(TextRow* row) override {
    if (at_ == rows_.size()) return false;
    KDB_RETURN_IF_ERROR(ReadObject(rows_[at_], texts_[at_], at_ + 1, row));
    ++at_;
    return true;
  }
  [[nodiscard]] uint64_t line() const override { return at_; }
  [[nodiscard]] uint64_t position() const override { return bytes_ * at_ / rows_.size(); }

 private:
  JsonArraySource(boost::json::array rows, std::string_view text)
      : rows_(std::move(rows)), texts_(client::WrittenValues(text)), bytes_(text.size()) {}

  boost::json::array rows_;
  std::vector<std::string> texts_;  // of the rows
  uint64_t bytes_;
  size_t at_ = 0;
};

// Rows of the same columns on their way into a table.
class Batch {
 public:
  Batch(Context* context, std::string table) : context_(context), table_(std::move(table)) {}

  // Fails if there is no such table.
  Status ReadColumns() {
    if (shape_) return {};
    KDB_ASSIGN_OR_RETURN(client::SqlReply reply,
                         Execute(context_, fmt::format("SELECT * FROM {} LIMIT 0", table_)));
    KDB_RETURN_IF_ERROR(reply.ToStatus());
    shape_ = reply.results.empty() ? client::SqlResult() : std::move(reply.results[0]);
    return {};
  }

  Status Add(TextRow row) {
    for (const size_t i : row.arrays) {
      KDB_RETURN_IF_ERROR(ReadColumns());
      const size_t at = shape_->Find(AsciiLower(row.columns[i]));
      if (at == shape_->columns.size() || shape_->columns[at].data_type != "Bytes") continue;
      KDB_ASSIGN_OR_RETURN(row.values[i], BytesOfArray(*row.values[i]));
    }
    // The server keeps these by itself; `kalam --csv` writes them.
    for (size_t i = row.columns.size(); i-- > 0;) {
      if (!client::IsSystemColumn(row.columns[i])) continue;
      row.columns.erase(row.columns.begin() + static_cast<ptrdiff_t>(i));
      row.values.erase(row.values.begin() + static_cast<ptrdiff_t>(i));
    }
    std::string text = "(";
    for (size_t i = 0; i < row.values.size(); ++i) {
      if (i > 0) text += ", ";
      text += row.values[i] ? client::QuoteLiteral(*row.values[i]) : "NULL";
    }
    text += ')';
    if (rows_.size() >= most_rows_ || bytes_ + text.size() > kBatchBytes ||
        row.columns != columns_) {
      KDB_RETURN_IF_ERROR(Send());
      columns_ = std::move(row.columns);
    }
    bytes_ += text.size() + 2;
    rows_.push_back(std::move(text));
    return Status::Ok();
  }

  // Halves the requests, from then on, while the server refuses so much at once.
  Status Send() {
    while (!rows_.empty()) {
      const size_t count = std::min(rows_.size(), most_rows_);
      const bool may_repeat = count > 1 && !context_->transaction.open();
      const Result<client::SqlReply> reply = Execute(context_, InsertOf(count));
      const Status status = reply.ok() ? reply->ToStatus() : reply.status();
      if (may_repeat && status.reason() == Reason::kTooMuchAtOnce) {
        most_rows_ = count / 2;
        continue;
      }
      KDB_RETURN_IF_ERROR(status);
      rows_.erase(rows_.begin(), rows_.begin() + static_cast<ptrdiff_t>(count));
      sent_ += count;
    }
    bytes_ = 0;
    return Status::Ok();
  }

  [[nodiscard]] uint64_t sent() const { return sent_; }
  [[nodiscard]] uint64_t waiting() const { return std::min(rows_.size(), most_rows_); }

 private:
  // Of the first `count` rows.
  [[nodiscard]] std::string InsertOf(size_t count) const {
    std::string names;
    for (const std::string& column : columns_) {
      names += (names.empty() ? "" : ", ") + QuoteName(column);
    }
    std::string sql =
        fmt::format("INSERT INTO {} ({}) OVERRIDING SYSTEM VALUE VALUES ", table_, names);
    for (size_t i = 0; i < count; ++i) sql.append(i == 0 ? "" : ", ").append(rows_[i]);
    return sql;
  }

  Context* context_;
  std::string table_;
  std::optional<client::SqlResult> shape_;  // the table's columns, once they are needed
  std::vector<std::string> columns_;
  std::vector<std::string> rows_;  // each in parentheses
  size_t bytes_ = 0;
  size_t most_rows_ = kBatchRows;
  uint64_t sent_ = 0;
};

Status SendAll(const Context& context, RowSource* source, uint64_t bytes, Batch* batch) {
  ProgressLine progress(!context.options.no_spinner);
  TextRow row;
  for (;;) {
    KDB_ASSIGN_OR_RETURN(const bool more, source->Next(&row));
    if (!more) return batch->sent() + batch->waiting() == 0 ? batch->ReadColumns() : batch->Send();
    KDB_RETURN_IF_ERROR(batch->Add(row));
    if (progress.Due()) {
      progress.Show(fmt::format("{} rows, {}%", batch->sent(),
                                bytes == 0 ? 0 : source->position() * 100 / bytes));
    }
  }
}

// What of an interrupted copy stays.
std::string WhatStays(const Context& context, const Status& status, const Batch& batch) {
  if (context.transaction.open()) return "Nothing stays: the transaction has failed";
  const bool refused = status.code() == ErrorCode::kExecution ||
                       status.code() == ErrorCode::kUnauthorized ||
                       status.code() == ErrorCode::kInvalidInput;
  if (refused || batch.waiting() == 0) {
    return fmt::format("{} rows were copied", batch.sent());
  }
  return fmt::format("{} rows were copied, and perhaps {} more", batch.sent(), batch.waiting());
}

Status CopyIntoTable(Context* context, const CopyRequest& request) {
  if (request.path == console::kStandardInput && context->piped && !InputIsTerminal()) {
    return Wrong(
        "Standard input has the commands; give the rows in a file, or the command with -c");
  }
  KDB_ASSIGN_OR_RETURN(const auto file,
                       console::InputFile::Open(request.path, context->interrupt()));
  std::unique_ptr<RowSource> source;
  switch (request.format) {
    case FileFormat::kCsv:
      source = std::make_unique<CsvSource>(file->stream());
      break;
    case FileFormat::kJsonLines:
      source = std::make_unique<JsonLinesSource>(file->stream());
      break;
    case FileFormat::kJson: {
      KDB_ASSIGN_OR_RETURN(source, JsonArraySource::Open(file.get()));
      break;
    }
  }
  Batch batch(context, request.subject);
  if (Status status = SendAll(*context, source.get(), file->size(), &batch); !status.ok()) {
    if (!file->stream_error().ok()) status = file->stream_error();
    return {status.code(),
            fmt::format("{}\n{}; {} had been read up to line {}", status.message(),
                        WhatStays(*context, status, batch), request.path, source->line())};
  }
  context->output.PrintNote(fmt::format("{} rows copied", batch.sent()));
  return Status::Ok();
}

std::string FileText(const client::SqlResult& result, FileFormat format) {
  constexpr auto kInstants = client::TimestampFormat::kIso8601;
  if (format == FileFormat::kCsv) return console::RenderCsv(result, kInstants);
  std::string lines = console::RenderJsonLines(result, kInstants);
  if (format == FileFormat::kJsonLines) return lines;
  if (lines.empty()) return "[]\n";
  std::string array = "[\n";
  lines.pop_back();
  for (const char c : lines) {
    if (c == '\n') array += ',';
    array += c;
  }
  return array + "\n]\n";
}

Status CopyIntoFile(Context* context, const CopyRequest& request) {
  const bool query = request.subject.front() == '(';
  const std::string sql = query ? request.subject.substr(1, request.subject.size() - 2)
                                : fmt::format("SELECT * FROM {}", request.subject);
  const Status not_one = Wrong("\\copy writes the rows of one query");
  if (client::SplitStatements(sql).size() != 1) return not_one;
  // A change would be committed also if its rows never reach the file.
  KDB_ASSIGN_OR_RETURN(client::SqlReply reply, Execute(context, sql, /*read_only=*/true));
  KDB_RETURN_IF_ERROR(reply.ToStatus());
  client::HideSystemColumns(sql, &reply);
  if (reply.results.size() != 1 || reply.results[0].columns.empty()) return not_one;
  const client::SqlResult& result = reply.results[0];
  if (result.truncated) {
    return Wrong(
        fmt::format("The server answers no more than {} rows at a time; nothing was written",
                    result.row_count));
  }
  for (size_t i = 0; i < result.columns.size() && request.format != FileFormat::kCsv; ++i) {
    if (result.Find(result.columns[i].name) != i) {
      return Wrong(fmt::format("Two columns have the name '{}', which JSON cannot tell apart",
                               result.columns[i].name));
    }
  }
  const std::string text = FileText(result, request.format);
  if (request.path == kStandardOutput) return WriteStandardOutput(text);
  KDB_RETURN_IF_ERROR(OverwriteFile(request.path, text));
  context->output.PrintNote(fmt::format("{} rows copied", result.row_count));
  return Status::Ok();
}

}  // namespace

Status CopyRows(Context* context, std::string_view arguments) {
  const Result<CopyRequest> request = ParseCopy(arguments);
  if (request.ok() && !request->into_table) return CopyIntoFile(context, *request);
  if (!request.ok() && SaysTo(arguments)) return request.status();
  Status status = request.ok() ? CopyIntoTable(context, *request) : request.status();
  // Else COMMIT would keep the first rows, and the DELETE that has made room for all of them.
  if (!status.ok()) context->transaction.Fail();
  return status;
}

}  // namespace kalamdb::cli
