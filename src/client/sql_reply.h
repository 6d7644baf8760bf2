// The answer to a SQL request.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace kalamdb::client {

struct ReplyColumn {
  std::string name;
  std::string data_type;  // "BigInt"; of a type with arguments its name: "Decimal", "Embedding"
  bool key = false;       // it belongs to the primary key
};

// The `schema` of an answer or of a live query.
std::vector<ReplyColumn> ReadColumns(const boost::json::array& schema);

struct SqlResult {
  std::vector<ReplyColumn> columns;  // empty for statements without rows
  int64_t row_count = 0;             // rows returned or affected
  bool truncated = false;            // a limit of the server has cut the rows
  std::string message;
  std::vector<std::string> job_ids;  // of the jobs that the statement has started
  std::string namespace_id;          // the one that USE has chosen
  std::string as_user;
  boost::json::object fields;  // everything as the server sent it

  // Arrays of cells in the order of columns; null for statements without rows.
  [[nodiscard]] const boost::json::array* rows() const;
  // The cell at (row, column) as text, "" where there is none or it is null.
  [[nodiscard]] std::string Text(size_t row, size_t column) const;
  // The place of a column; columns.size() when there is none of that name.
  [[nodiscard]] size_t Find(std::string_view column) const;
  [[nodiscard]] std::string TextOf(size_t row, std::string_view column) const {
    return Text(row, Find(column));
  }
};

struct SqlError {
  std::string code;
  std::string message;
  std::string details;
  // The line of the statement with a caret, for people; empty when nobody has made one.
  std::string excerpt;

  // Of the statement that failed while it ran, from 1; 0 if the message names none.
  [[nodiscard]] size_t StatementNumber() const;
};

struct SqlReply {
  int http_status = 200;
  std::vector<SqlResult> results;
  double took_ms = 0;
  std::optional<SqlError> error;
  // The id of the transaction that is open after this request; empty without one.
  std::string transaction;

  [[nodiscard]] bool ok() const { return !error.has_value(); }
  // The reply for people who asked for JSON: members in the order status, results, took, error,
  // absent ones left out.
  [[nodiscard]] boost::json::object Document() const;
  // What went wrong in one plain line, and the place below it, when error is set. Its reason is that of ReasonOf (server_error.h).
  [[nodiscard]] Status ToStatus() const;
};

// Reads the body of an answer. An error when it is no SQL reply at all; the text then quotes its
// beginning.
Result<SqlReply> ParseSqlReply(int http_status, std::string_view body);

}  // namespace kalamdb::client
