// Results as text: the formats of the command line.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "client/cell_text.h"
#include "client/sql_reply.h"

namespace kalamdb::console {

enum class OutputFormat { kTable, kJson, kJsonLines, kCsv };
std::optional<OutputFormat> OutputFormatByName(std::string_view name);
std::string_view OutputFormatName(OutputFormat format);

struct RenderOptions {
  OutputFormat format = OutputFormat::kTable;
  client::TimestampFormat timestamps = client::TimestampFormat::kIso8601;
  size_t width = 80;   // of the terminal, for tables
  bool timing = true;  // a table ends with "Took:"
  std::string user;    // "As:" is printed only for other users
};

// One result as a box and its row count, or its message; no trailing line of timing. Columns of
// running text shrink until the box fits into `width` columns of a terminal; numbers, instants,
// keys and other short words are never cut. Where that is not enough, each row is a list of its
// columns instead.
std::string RenderTable(const client::SqlResult& result, size_t width,
                        client::TimestampFormat timestamps);
// Header and rows after RFC 4180; NULL is an empty field, an empty text is "". Nothing for a
// statement that returns no rows.
std::string RenderCsv(const client::SqlResult& result, client::TimestampFormat timestamps);
// An object for each row, a line each. Nothing for a statement that returns no rows.
std::string RenderJsonLines(const client::SqlResult& result, client::TimestampFormat timestamps);
// A whole successful reply, ending in a line end: all results in order.
std::string RenderReply(const client::SqlReply& reply, const RenderOptions& options);

}  // namespace kalamdb::console
