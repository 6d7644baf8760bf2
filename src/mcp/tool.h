// What a tool is given, and the tools that there are. An error of a tool is shown to the model, so
// its message says what to do.
#pragma once

#include <boost/json/object.hpp>
#include <set>
#include <string_view>

#include "mcp/account.h"

namespace kalamdb::mcp {

struct ToolCall {
  Account& account;
  // They fit the tool's schema, and have its defaults.
  const boost::json::object& arguments;
  int stop;  // readable when nobody waits for the result any more
};
using ToolResult = Result<boost::json::object>;

// The list for `tools/list`.
boost::json::array DescribeTools(const Settings& settings);
// kNotFound only when no such tool is offered.
ToolResult CallTool(Account* account, std::string_view name, boost::json::object arguments,
                    int stop);

// sql_tools.cc
// `namespace.table` of all that the account may read, without the system tables.
Result<std::set<std::string>> TableNames(Account* account, int stop);
ToolResult ListTables(const ToolCall& call);
ToolResult DescribeTable(const ToolCall& call);
ToolResult Query(const ToolCall& call);
ToolResult Execute(const ToolCall& call);
// change_tool.cc
ToolResult WaitForChanges(const ToolCall& call);
// memory_tools.cc
ToolResult Remember(const ToolCall& call);
ToolResult Recall(const ToolCall& call);
ToolResult Forget(const ToolCall& call);

// `namespace.table` or `table` with each part in quotes, and in lower case as the server keeps
// names.
std::string QuotedTable(std::string_view name);

// Counts the bytes that still fit into a result.
class ResultRoom {
 public:
  explicit ResultRoom(const Settings& settings) : left_(settings.max_result_bytes - kFrameBytes) {}
  // False, and nothing is taken, when the JSON of `value` does not fit.
  bool Take(const boost::json::value& value);
  [[nodiscard]] bool Fits(size_t json_bytes) const { return json_bytes < left_; }

 private:
  static constexpr size_t kFrameBytes = 512;  // for names of members, counts and a note
  size_t left_;
};

}  // namespace kalamdb::mcp
