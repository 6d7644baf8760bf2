// The table of tools. The schema that a client is shown is also what its arguments are checked
// against.
#include "mcp/tool.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/ascii.h"
#include "client/json.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

enum class Effect { kReads, kAdds, kDestroys };

struct Tool {
  std::string_view name;
  Effect effect;
  ToolResult (*run)(const ToolCall&);
  std::string_view description;
  std::string_view required;    // a JSON array
  std::string_view properties;  // a JSON object
};

constexpr Tool kTools[] = {
    {"list_tables", Effect::kReads, ListTables,
     "Lists the tables that you may read. In a table of the type 'user' or 'stream' you see only "
     "your own rows; a 'shared' table has the same rows for everybody who may see them.",
     "[]", R"({"namespace": {"type": "string", "description": "Only tables of this namespace."}})"},
    {"describe_table", Effect::kReads, DescribeTable,
     "Shows the columns of a table with their types, keys, defaults and comments, and its indexes "
     "other than those of vectors.",
     R"(["table"])", R"({"table": {"type": "string", "description": "namespace.table"}})"},
    {"query", Effect::kReads, Query,
     "Runs SQL that only reads (PostgreSQL's dialect) and returns the rows. The database refuses "
     "anything that would change data. Write tables as namespace.table. BIGINT and DECIMAL values "
     "come as strings. Nearest vectors: ORDER BY COSINE_DISTANCE(column, $1) LIMIT 10. Words: "
     "WHERE to_tsvector('english', column) @@ websearch_to_tsquery($1), best first with ORDER BY "
     "ts_rank(the same document, the same query) DESC LIMIT 10.",
     R"(["sql"])",
     R"({"sql": {"type": "string", "description": "A statement, with $1, $2, ... for values."},
         "params": {"type": "array", "items": {}, "description": "The values of $1, $2, ..."},
         "max_rows": {"type": "integer", "minimum": 1, "maximum": 10000, "default": 100}})"},
    {"execute", Effect::kDestroys, Execute,
     "Runs SQL that changes something: INSERT, UPDATE, DELETE (also with RETURNING), CREATE, ALTER "
     "or DROP. It is committed at once. DELETE needs a WHERE clause. Several statements, separated "
     "by semicolons, cannot have params.",
     R"(["sql"])",
     R"({"sql": {"type": "string", "description": "A statement, with $1, $2, ... for values."},
         "params": {"type": "array", "items": {}, "description": "The values of $1, $2, ..."},
         "atomic": {"type": "boolean", "default": false,
                    "description": "All INSERT, UPDATE and DELETE statements take effect, or none."},
         "max_rows": {"type": "integer", "minimum": 1, "maximum": 10000, "default": 100}})"},
    {"wait_for_changes", Effect::kReads, WaitForChanges,
     "Subscribes to a table: waits until rows of a query are written or deleted, and returns them "
     "with a cursor. Call it again with the same sql and that cursor to get what has changed "
     "since, including changes between the calls. Without a cursor it begins now.",
     R"(["sql"])",
     R"({"sql": {"type": "string",
                 "description": "SELECT * or columns FROM namespace.table [WHERE ...], without joins, ORDER BY or LIMIT."},
         "cursor": {"type": "string", "description": "From the previous result."},
         "timeout_seconds": {"type": "integer", "minimum": 0, "maximum": 300, "default": 25,
                             "description": "0 returns at once."}})"},
    {"remember", Effect::kAdds, Remember,
     "Stores a text in your private long-term memory, where recall finds it by meaning. Write one "
     "fact that can be understood by itself.",
     R"(["text"])",
     R"({"text": {"type": "string"},
         "tag": {"type": "string", "description": "A label by which recall can filter."},
         "vector": {"type": "array", "items": {"type": "number"},
                    "description": "The embedding of the text. Leave it out unless a program computed it."}})"},
    {"recall", Effect::kReads, Recall,
     "Returns the memories that are closest in meaning to a text, the closest first. A similarity "
     "near 1 means the same meaning, near 0 an unrelated one.",
     "[]",
     R"({"text": {"type": "string", "description": "A question or subject."},
         "tag": {"type": "string", "description": "Only memories with this label."},
         "limit": {"type": "integer", "minimum": 1, "maximum": 100, "default": 5},
         "vector": {"type": "array", "items": {"type": "number"},
                    "description": "An embedding instead of the text. Leave it out unless a program computed it."}})"},
    {"forget", Effect::kDestroys, Forget, "Deletes one memory.", R"(["id"])",
     R"({"id": {"type": "string", "description": "As remember or recall returned it."}})"},
};

bool IsOffered(const Tool& tool, const Settings& settings) {
  return tool.effect == Effect::kReads || !settings.read_only;
}

// A number such as 5.0 becomes an integer where the schema wants one.
Status CheckArgument(std::string_view name, const json::object& schema, json::value* value) {
  const std::string_view type = client::StringMember(schema, "type");
  if (type == "integer") {
    const int64_t least = client::IntMember(schema, "minimum");
    const int64_t most = client::IntMember(schema, "maximum");
    const double number = value->is_number() ? value->to_number<double>() : std::nan("");
    if (number != std::floor(number) || number < static_cast<double>(least) ||
        number > static_cast<double>(most)) {
      return InvalidOperation(
          fmt::format("'{}' must be an integer from {} to {}.", name, least, most));
    }
    *value = static_cast<int64_t>(number);
    return {};
  }
  const bool fits = type == "string"  ? value->is_string()
                    : type == "array" ? value->is_array()
                                      : value->is_bool();
  return fits ? Status() : InvalidOperation(fmt::format("'{}' must be of type {}.", name, type));
}

Result<json::object> CheckedArguments(const Tool& tool, json::object given) {
  KDB_ASSIGN_OR_RETURN(const json::value properties, client::ParseJson(tool.properties));
  KDB_ASSIGN_OR_RETURN(const json::value required, client::ParseJson(tool.required));
  json::object checked;
  for (auto& argument : given) {
    const std::string_view name = argument.key();
    const json::object* schema = client::ObjectMember(properties.get_object(), name);
    if (schema == nullptr) {
      return InvalidOperation(fmt::format("{} has no argument '{:.100}'.", tool.name, name));
    }
    if (argument.value().is_null()) continue;
    KDB_RETURN_IF_ERROR(CheckArgument(name, *schema, &argument.value()));
    checked[name] = std::move(argument.value());
  }
  for (const auto& property : properties.get_object()) {
    const json::value* fallback = property.value().get_object().if_contains("default");
    if (fallback != nullptr) checked.emplace(property.key(), *fallback);
  }
  for (const json::value& name : required.get_array()) {
    if (checked.contains(name.get_string())) continue;
    return InvalidOperation(
        fmt::format("{} needs the argument '{}'.", tool.name, name.get_string().c_str()));
  }
  return checked;
}

}  // namespace

json::array DescribeTools(const Settings& settings) {
  json::array tools;
  for (const Tool& tool : kTools) {
    if (!IsOffered(tool, settings)) continue;
    tools.push_back(*client::ParseJson(fmt::format(
        R"({{"name":"{}","description":{},"inputSchema":{{"type":"object","properties":{},)"
        R"("required":{},"additionalProperties":false}},)"
        R"("annotations":{{"readOnlyHint":{},"destructiveHint":{},"openWorldHint":false}}}})",
        tool.name, client::JsonText(tool.description), tool.properties, tool.required,
        tool.effect == Effect::kReads, tool.effect == Effect::kDestroys)));
  }
  return tools;
}

ToolResult CallTool(Account* account, std::string_view name, json::object arguments, int stop) {
  for (const Tool& tool : kTools) {
    if (tool.name != name || !IsOffered(tool, account->settings())) continue;
    KDB_ASSIGN_OR_RETURN(const json::object checked, CheckedArguments(tool, std::move(arguments)));
    return tool.run({*account, checked, stop});
  }
  return NotFound(fmt::format("Unknown tool: {:.100}", name));
}

std::string QuotedTable(std::string_view name) {
  std::string plain = AsciiLower(Trim(name));
  std::erase(plain, '"');
  const size_t dot = plain.find('.');
  if (dot == std::string::npos) return QuoteName(plain);
  return QuoteName(plain.substr(0, dot)) + "." + QuoteName(plain.substr(dot + 1));
}

bool ResultRoom::Take(const json::value& value) {
  const size_t bytes = client::CompactJson(value).size();
  if (!Fits(bytes)) return false;
  left_ -= bytes + 1;  // with a comma
  return true;
}

}  // namespace kalamdb::mcp
