// wait_for_changes: a live query for assistants that only call tools. Nothing is kept between two
// calls. The cursor is a _seq, from which the server resumes.

#include <map>

#include "base/whole_number.h"
#include "client/json.h"
#include "mcp/table_changes.h"
#include "mcp/tool.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

// After the first change, others of the same moment may join it for so long.
constexpr std::chrono::milliseconds kGathering{50};
constexpr size_t kEnoughChanges = 100;

// A cursor cannot point into a step, so its largest rows keep only their keys until it fits. False:
// not even the keys fit.
bool TakeShortened(const std::vector<client::ReplyColumn>& columns, json::array* changes,
                   ResultRoom* room) {
  std::multimap<size_t, json::object*, std::greater<>> by_size;
  for (json::value& change : *changes)
    by_size.emplace(client::CompactJson(change).size(), &change.get_object());
  size_t bytes = client::CompactJson(*changes).size();
  for (const auto& [before, change] : by_size) {
    // A row has its key also if the query does not select it.
    json::object& row = (*change)["row"].get_object();
    for (const client::ReplyColumn& column : columns) {
      if (!column.key) row.erase(column.name);
    }
    (*change)["key_only"] = true;
    bytes = bytes - before + client::CompactJson(*change).size();
    if (room->Fits(bytes)) break;
  }
  return room->Take(*changes);
}

Result<std::optional<int64_t>> CursorOf(const json::object& arguments) {
  const std::string_view text = client::StringMember(arguments, "cursor");
  if (text.empty()) return std::optional<int64_t>();
  const int64_t seq = ParseWhole<int64_t>(text).value_or(-1);
  if (seq < 0) {
    return InvalidOperation("'cursor' must be the cursor of an earlier result.");
  }
  return std::optional(seq);
}

}  // namespace

ToolResult WaitForChanges(const ToolCall& call) {
  KDB_ASSIGN_OR_RETURN(const std::optional<int64_t> from, CursorOf(call.arguments));
  client::Deadline deadline =
      client::In(std::chrono::seconds(client::IntMember(call.arguments, "timeout_seconds")));
  TableChanges table(&call.account, std::string(client::StringMember(call.arguments, "sql")), from,
                     call.stop);
  // With a cursor nothing is missed while the server is away, so the call can wait for it.
  const Status started = table.Start();
  if (!started.ok() && !(from && started.code() == ErrorCode::kUnavailable)) return started;
  int64_t cursor = table.position();
  ResultRoom room(call.account.settings());
  json::array changes;
  bool reload = false;
  while (!reload && changes.size() < kEnoughChanges) {
    Result<std::optional<Step>> next = table.Next(deadline);
    if (!next.ok() || !*next) {
      if (!changes.empty()) break;
      KDB_RETURN_IF_ERROR(next.ok() ? table.outage() : next.status());
      cursor = table.position();
      break;
    }
    Step& step = **next;
    const bool fits = !step.reload && room.Take(step.changes);
    if (!fits && !changes.empty()) break;  // the next call begins with it
    if (!fits) reload = step.reload || !TakeShortened(table.columns(), &step.changes, &room);
    if (changes.empty()) deadline = client::In(kGathering);
    if (!reload) changes.insert(changes.end(), step.changes.begin(), step.changes.end());
    cursor = step.position;
  }
  json::object result{{"changes", std::move(changes)}, {"cursor", std::to_string(cursor)}};
  if (reload) {
    result["reload"] = true;
    result["note"] =
        "The changes since the old cursor cannot be listed. Read the rows again with query, those "
        "with _seq <= the new cursor, and go on with that cursor.";
  }
  return result;
}

}  // namespace kalamdb::mcp
