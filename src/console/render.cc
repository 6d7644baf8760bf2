// Boxes, records, commas and JSON.
#include "console/render.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "client/json.h"
#include "console/display_width.h"

namespace kalamdb::console {
namespace json = boost::json;
namespace {

// Columns are not narrowed further than this: nobody could read them.
constexpr size_t kReadableWidth = 8;
// A word of this length may be a name or an identifier, which is useless when it is cut.
constexpr size_t kLongestWord = 40;

using Cells = std::vector<std::vector<std::string>>;

Cells TextOfRows(const client::SqlResult& result, client::TimestampFormat timestamps) {
  Cells table;
  const json::array* rows = result.rows();
  if (rows == nullptr) return table;
  table.reserve(rows->size());
  for (const json::value& row : *rows) {
    std::vector<std::string>& line = table.emplace_back(result.columns.size());
    const json::array* cells = row.if_array();
    if (cells == nullptr) continue;
    for (size_t i = 0; i < line.size() && i < cells->size(); ++i) {
      line[i] = client::CellText((*cells)[i], result.columns[i].data_type, timestamps);
    }
  }
  return table;
}

bool HasLines(std::string_view text) { return text.contains('\n'); }

// Takes the first line off *text, or as much of its beginning as fits into `width` columns.
std::string_view TakeLine(std::string_view* text, size_t width) {
  const std::string_view line = text->substr(0, text->find('\n'));
  // No character takes more columns than bytes.
  size_t bytes = line.size() <= width ? line.size() : 0;
  for (size_t used = 0; bytes < line.size();) {
    const Character next = FirstCharacter(line.substr(bytes));
    used += next.width;
    if (used > width && bytes > 0) break;
    bytes += next.bytes;
  }
  text->remove_prefix(bytes);
  if (bytes == line.size() && !text->empty()) text->remove_prefix(1);
  return line.substr(0, bytes);
}

size_t WidthOfLines(std::string_view text) {
  size_t width = 0;
  while (!text.empty()) {
    width = std::max(width, DisplayWidth(TakeLine(&text, std::string_view::npos)));
  }
  return width;
}

// What is to be shown: names and cells are printable.
struct Grid {
  std::vector<std::string> names;
  Cells rows;
  std::vector<size_t> widths;      // of columns that show everything
  std::vector<bool> running_text;  // columns that may be cut
  bool has_lines = false;          // some cell has several
};

bool IsTextType(const client::ReplyColumn& column) {
  for (const std::string_view type : {"Text", "Json", "Bytes", "Embedding", "File"}) {
    if (column.data_type == type) return !column.key;
  }
  return false;
}

bool IsRunningText(std::string_view text) {
  return text.size() > kLongestWord || text.find_first_of(" \n") != std::string_view::npos;
}

Grid GridOf(const client::SqlResult& result, client::TimestampFormat timestamps) {
  Grid grid;
  grid.rows = TextOfRows(result, timestamps);
  for (const client::ReplyColumn& column : result.columns) {
    grid.names.push_back(EscapeControls(column.name));
    grid.widths.push_back(std::max<size_t>(1, DisplayWidth(grid.names.back())));
    grid.running_text.push_back(false);
  }
  for (std::vector<std::string>& row : grid.rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      row[i] = Printable(row[i]);
      grid.widths[i] = std::max(grid.widths[i], WidthOfLines(row[i]));
      if (IsTextType(result.columns[i]) && IsRunningText(row[i])) grid.running_text[i] = true;
      grid.has_lines = grid.has_lines || HasLines(row[i]);
    }
  }
  return grid;
}

size_t BoxWidth(const std::vector<size_t>& widths) {
  size_t total = widths.size() * 3 + 1;
  for (const size_t w : widths) total += w;
  return total;
}

// Narrows the widest columns of running text until the box fits into `limit`; false when they would
// become unreadable.
bool Shrink(const std::vector<bool>& running_text, std::vector<size_t>* widths, size_t limit) {
  for (size_t i = 0; i < widths->size(); ++i) {
    if (running_text[i]) (*widths)[i] = std::min((*widths)[i], std::max(limit, kReadableWidth));
  }
  while (BoxWidth(*widths) > limit) {
    size_t* widest = nullptr;
    for (size_t i = 0; i < widths->size(); ++i) {
      size_t& width = (*widths)[i];
      if (running_text[i] && (widest == nullptr || width > *widest)) widest = &width;
    }
    if (widest == nullptr || *widest <= kReadableWidth) return false;
    --*widest;
  }
  return true;
}

void AppendRule(std::string* out, const std::vector<size_t>& widths, const char* left,
                const char* middle, const char* right) {
  *out += left;
  for (size_t i = 0; i < widths.size(); ++i) {
    if (i > 0) *out += middle;
    for (size_t k = 0; k < widths[i] + 2; ++k) *out += "─";
  }
  *out += right;
  *out += '\n';
}

// A text of one line is cut where its column ends. A text of several is made to be read as a whole:
// its long lines go on below.
void AppendRow(std::string* out, const std::vector<size_t>& widths,
               const std::vector<std::string>& cells) {
  std::vector<std::string_view> rest(cells.begin(), cells.end());
  for (bool more = true; more;) {
    more = false;
    *out += "│";
    for (size_t i = 0; i < widths.size(); ++i) {
      std::string line;
      if (HasLines(cells[i])) {
        line = TakeLine(&rest[i], widths[i]);
      } else {
        line = FitToWidth(std::exchange(rest[i], {}), widths[i]);
      }
      *out += ' ';
      *out += line;
      out->append(widths[i] - std::min(widths[i], DisplayWidth(line)) + 1, ' ');
      *out += "│";
      more = more || !rest[i].empty();
    }
    *out += '\n';
  }
}

std::string RenderBox(const Grid& grid, const std::vector<size_t>& widths) {
  std::string out;
  AppendRule(&out, widths, "┌", "┬", "┐");
  AppendRow(&out, widths, grid.names);
  AppendRule(&out, widths, "├", "┼", "┤");
  for (size_t i = 0; i < grid.rows.size(); ++i) {
    // Else nobody could tell the next line from the next row.
    if (i > 0 && grid.has_lines) AppendRule(&out, widths, "├", "┼", "┤");
    AppendRow(&out, widths, grid.rows[i]);
  }
  AppendRule(&out, widths, "└", "┴", "┘");
  return out;
}

// A line for each column, below a heading for each row. Nothing is cut.
std::string RenderRecords(const Grid& grid) {
  size_t name_width = 0;
  for (const std::string& name : grid.names) name_width = std::max(name_width, DisplayWidth(name));
  std::string out;
  for (size_t row = 0; row < grid.rows.size(); ++row) {
    out += fmt::format("── row {} ──\n", row + 1);
    for (size_t i = 0; i < grid.names.size(); ++i) {
      std::string_view name = grid.names[i];
      std::string_view rest = grid.rows[row][i];
      do {
        out += name;
        out.append(name_width - DisplayWidth(name), ' ');
        out += " │ ";
        out += TakeLine(&rest, std::string_view::npos);
        out += '\n';
        name = {};
      } while (!rest.empty());
    }
  }
  return out;
}

std::string RenderRows(const client::SqlResult& result, size_t width,
                       client::TimestampFormat timestamps) {
  const Grid grid = GridOf(result, timestamps);
  std::vector<size_t> widths = grid.widths;
  std::string out =
      Shrink(grid.running_text, &widths, width) ? RenderBox(grid, widths) : RenderRecords(grid);
  out += fmt::format("({} {}{})\n", grid.rows.size(), grid.rows.size() == 1 ? "row" : "rows",
                     result.truncated ? "; a limit of the server has cut the answer" : "");
  return out;
}

// An empty text has quotes: without them it is NULL. So has \. since psql ends its input there.
void AppendCsvText(std::string* out, std::string_view text) {
  if (!text.empty() && text != "\\." && text.find_first_of(",\"\r\n") == std::string_view::npos) {
    out->append(text);
    return;
  }
  *out += '"';
  for (const char c : text) {
    if (c == '"') *out += '"';
    *out += c;
  }
  *out += '"';
}

}  // namespace

std::optional<OutputFormat> OutputFormatByName(std::string_view name) {
  if (name == "table") return OutputFormat::kTable;
  if (name == "json") return OutputFormat::kJson;
  if (name == "jsonl") return OutputFormat::kJsonLines;
  if (name == "csv") return OutputFormat::kCsv;
  return std::nullopt;
}

std::string_view OutputFormatName(OutputFormat format) {
  switch (format) {
    case OutputFormat::kTable:
      return "table";
    case OutputFormat::kJson:
      return "json";
    case OutputFormat::kJsonLines:
      return "jsonl";
    case OutputFormat::kCsv:
      return "csv";
  }
  return "table";
}

std::string RenderTable(const client::SqlResult& result, size_t width,
                        client::TimestampFormat timestamps) {
  if (!result.message.empty()) {
    return fmt::format("{}\nQuery OK, {} rows affected\n", Printable(result.message),
                       result.row_count);
  }
  if (result.columns.empty()) return fmt::format("Query OK, {} rows affected\n", result.row_count);
  return RenderRows(result, width, timestamps);
}

std::string RenderCsv(const client::SqlResult& result, client::TimestampFormat timestamps) {
  if (result.columns.empty()) return {};
  std::string out;
  for (size_t i = 0; i < result.columns.size(); ++i) {
    if (i > 0) out += ',';
    AppendCsvText(&out, result.columns[i].name);
  }
  out += '\n';
  const json::array* rows = result.rows();
  if (rows == nullptr) return out;
  for (const json::value& row : *rows) {
    const json::array* cells = row.if_array();
    for (size_t i = 0; i < result.columns.size(); ++i) {
      if (i > 0) out += ',';
      if (cells == nullptr || i >= cells->size() || (*cells)[i].is_null()) continue;
      AppendCsvText(&out, client::CellText((*cells)[i], result.columns[i].data_type, timestamps));
    }
    out += '\n';
  }
  return out;
}

// The names of the columns. A name that repeats gets a number that no other column has.
static std::vector<std::string> DistinctNames(const client::SqlResult& result) {
  std::set<std::string> taken, seen;
  for (const client::ReplyColumn& column : result.columns) taken.insert(column.name);
  std::vector<std::string> names;
  for (const client::ReplyColumn& column : result.columns) {
    std::string& name = names.emplace_back(column.name);
    if (seen.insert(name).second) continue;
    for (int n = 2; !taken.insert(name).second; ++n) name = fmt::format("{}_{}", column.name, n);
  }
  return names;
}

std::string RenderJsonLines(const client::SqlResult& result, client::TimestampFormat timestamps) {
  std::string out;
  const json::array* rows = result.rows();
  if (rows == nullptr) return out;
  const std::vector<std::string> names = DistinctNames(result);
  for (const json::value& row : *rows) {
    const json::array* cells = row.if_array();
    if (cells == nullptr) continue;
    json::object line;
    for (size_t i = 0; i < result.columns.size() && i < cells->size(); ++i) {
      line[names[i]] = client::ReadableCell((*cells)[i], result.columns[i].data_type, timestamps);
    }
    client::AppendCompactJson(&out, line);
    out += '\n';
  }
  return out;
}

std::string RenderReply(const client::SqlReply& reply, const RenderOptions& options) {
  std::string out;
  switch (options.format) {
    case OutputFormat::kJson:
      return client::PrettyJson(reply.Document()) + "\n";
    case OutputFormat::kCsv:
      for (const client::SqlResult& result : reply.results) {
        const std::string text = RenderCsv(result, options.timestamps);
        if (!out.empty() && !text.empty()) out += '\n';
        out += text;
      }
      return out;
    case OutputFormat::kJsonLines:
      for (const client::SqlResult& result : reply.results) {
        out += RenderJsonLines(result, options.timestamps);
      }
      return out;
    case OutputFormat::kTable:
      break;
  }
  if (reply.results.empty()) out = "Query OK, 0 rows affected\n";
  for (const client::SqlResult& result : reply.results) {
    out += RenderTable(result, options.width, options.timestamps);
    out += '\n';
    if (!result.as_user.empty() && result.as_user != options.user) {
      out += fmt::format("As: {}\n", EscapeControls(result.as_user));
    }
  }
  if (reply.results.empty()) out += '\n';
  if (options.timing) out += fmt::format("Took: {:.3f} ms\n", reply.took_ms);
  return out;
}

}  // namespace kalamdb::console
