// See table_changes.h.
#include "mcp/table_changes.h"

#include "base/error_words.h"
#include "client/cell_text.h"
#include "client/json.h"
#include "client/system_columns.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

// A page of a resume is one step, which has to fit into one result.
constexpr int64_t kPageRows = 20;
constexpr std::string_view kWhatIsFollowed =
    "Only the rows of one table can be followed: SELECT columns FROM namespace.table [WHERE ...], "
    "without joins, aggregates, GROUP BY, ORDER BY or LIMIT. Follow the table, and run this query "
    "again when it has changed.";

client::LiveQuery::Options ChangesOnly(Account* account, std::string sql,
                                       std::optional<int64_t> from, int stop) {
  client::LiveQuery::Options options;
  options.open = [account] { return account->OpenLive(); };
  options.sql = std::move(sql);
  options.subscribe.batch_size = kPageRows;
  options.subscribe.last_rows = 0;  // no rows, but a position
  options.subscribe.from = from;
  options.timeouts = account->settings().timeouts;
  options.stop = stop;
  return options;
}

}  // namespace

TableChanges::TableChanges(Account* account, std::string sql, std::optional<int64_t> from, int stop)
    : query_(ChangesOnly(account, std::move(sql), from, stop)) {}

Status TableChanges::Explained(Status status) const {
  // The server refuses this option, which the caller never gave, for a query that it runs anew.
  const bool is_answer = query_.server_code() == "UNSUPPORTED" &&
                         status.message().contains(error_words::kLastRowsOfAnswer);
  return is_answer ? ExecutionError(kWhatIsFollowed) : status;
}

Result<std::optional<Step>> TableChanges::Next(client::Deadline deadline) {
  using Kind = client::LiveEvent::Kind;
  for (;;) {
    const Result<std::optional<client::LiveStep>> next = query_.Next(deadline);
    if (!next.ok()) return Explained(next.status());
    if (!*next) return std::optional<Step>();
    Step step{json::array(), (*next)->reload, position()};
    for (const client::LiveEvent& event : (*next)->events) {
      if (event.kind == Kind::kAck || event.kind == Kind::kColumns) columns_ = event.columns;
      const bool deleted = event.kind == Kind::kDelete;
      for (const json::value& row : deleted ? event.old_values : event.rows) {
        if (row.is_object()) step.changes.push_back(Change(deleted, row.get_object()));
      }
    }
    if (step.reload || !step.changes.empty()) return std::optional(std::move(step));
  }
}

json::object TableChanges::Change(bool deleted, const json::object& row) const {
  json::object shown;
  for (const auto& cell : row) {
    // `_row_id` is the key of a table without a key of one column.
    if (!client::IsSystemColumn(cell.key()) || cell.key() == "_row_id")
      shown[cell.key()] = cell.value();
  }
  for (const client::ReplyColumn& column : columns_) {
    if (client::IsSystemColumn(column.name) || (deleted && !shown.contains(column.name))) continue;
    // An update leaves out what is NULL.
    json::value& cell = shown[column.name];
    cell = client::ReadableCell(cell, column.data_type, client::TimestampFormat::kIso8601);
  }
  return {{"type", deleted ? "deleted" : "written"}, {"row", std::move(shown)}};
}

}  // namespace kalamdb::mcp
