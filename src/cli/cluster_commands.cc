// A server without a cluster also reports the role of leader. So a node counts as part of a cluster
// only if it has a term too.
#include "cli/cluster_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <map>
#include <span>

#include "cli/command_words.h"
#include "client/mistakes.h"
#include "client/text.h"

namespace kalamdb::cli {
namespace {

constexpr size_t kMaxListedGroups = 5;
constexpr size_t kMaxFailedGroups = 10;
constexpr size_t kSampledGroups = 8;

constexpr std::string_view kNodesQuery =
    "SELECT cluster_id, node_id, role, status, rpc_addr, api_addr, is_self, is_leader, "
    "groups_leading, total_groups, current_term, last_applied_log, leader_last_log_index, "
    "snapshot_index, catchup_progress_pct, replication_lag, hostname, memory_usage_mb, "
    "cpu_usage_percent, uptime_human FROM system.cluster ORDER BY is_leader DESC, node_id ASC";
constexpr std::string_view kGroupsQuery =
    "SELECT group_id, group_type, current_term, last_applied, snapshot, state, current_leader "
    "FROM system.cluster_groups ORDER BY group_id";

bool IsNumber(std::string_view text) {
  return !text.empty() && text.size() < 20 &&
         text.find_first_not_of("0123456789") == std::string_view::npos;
}

// The first result of an answer, its cells by column name.
class Table {
 public:
  explicit Table(const client::SqlReply& reply)
      : result_(reply.results.empty() ? nullptr : &reply.results[0]) {}
  [[nodiscard]] size_t rows() const {
    const boost::json::array* all = result_ == nullptr ? nullptr : result_->rows();
    return all == nullptr ? 0 : all->size();
  }
  [[nodiscard]] bool Has(std::string_view column) const {
    return result_ != nullptr && result_->Find(column) < result_->columns.size();
  }
  // "" for NULL and for columns that the answer lacks.
  [[nodiscard]] std::string Text(size_t row, std::string_view column) const {
    return result_ == nullptr ? std::string() : result_->TextOf(row, column);
  }
  [[nodiscard]] bool True(size_t row, std::string_view column) const {
    return Text(row, column) == "true";
  }

 private:
  const client::SqlResult* result_;
};

void PrintIf(const char* name, const std::string& value) {
  if (!value.empty()) PrintLine(fmt::format("{}: {}", name, value));
}

// What "CLUSTER SNAPSHOT" and the like answer: one row for each group.
void PrintGroupActions(const Table& table) {
  size_t succeeded = 0;
  std::string action;
  std::map<std::string, std::string> common;  // values that every row repeats
  std::vector<std::string> indexes;
  std::vector<std::string> failures;
  for (size_t i = 0; i < table.rows(); ++i) {
    if (action.empty()) action = table.Text(i, "action");
    for (const char* name : {"upto", "target_node_id", "snapshots_dir"}) {
      if (std::string value = table.Text(i, name); !value.empty()) common[name] = std::move(value);
    }
    const std::string group = table.Text(i, "group_id");
    if (!table.True(i, "success")) {
      failures.push_back(fmt::format("  ✗ {}: {}", group, table.Text(i, "error")));
      continue;
    }
    ++succeeded;
    if (const std::string index = table.Text(i, "snapshot_index"); !index.empty()) {
      indexes.push_back(fmt::format("  - {}: index {}", group, index));
    }
  }
  std::replace(action.begin(), action.end(), '_', ' ');
  PrintLine(fmt::format("Cluster {} completed: {}/{} groups succeeded", AsciiLower(action),
                        succeeded, table.rows()));
  PrintIf("Upto index", common["upto"]);
  PrintIf("Target node", common["target_node_id"]);
  PrintIf("Snapshots directory", common["snapshots_dir"]);
  const auto print = [](const std::vector<std::string>& lines, size_t most) {
    for (size_t i = 0; i < std::min(lines.size(), most); ++i) PrintLine(lines[i]);
    if (lines.size() > most) PrintLine(fmt::format("  ... and {} more", lines.size() - most));
  };
  print(indexes, kMaxListedGroups);
  if (!failures.empty()) PrintLine("Failed groups:");
  print(failures, kMaxFailedGroups);
}

// Sends a statement and tells what its rows say, as far as they are known.
Status RunAction(Context* context, std::string_view sql) {
  KDB_ASSIGN_OR_RETURN(const client::SqlReply reply, Execute(context, sql));
  const Table table(reply);
  if (!reply.ok() || context->output.format() != console::OutputFormat::kTable) {
    KDB_RETURN_IF_ERROR(context->output.Print(reply));
  } else if (table.Has("success") && table.Has("group_id")) {
    PrintGroupActions(table);
  } else {
    KDB_RETURN_IF_ERROR(context->output.Print(reply));
  }
  return CheckClusterChanges(reply).ok() ? Status() : Output::Reported();
}

bool Replicates(const Table& nodes, size_t row) {
  const std::string role = AsciiLower(nodes.Text(row, "role"));
  const bool raft =
      role == "leader" || role == "follower" || role == "learner" || role == "candidate";
  return raft && !nodes.Text(row, "current_term").empty();
}

ClusterView ViewOf(const Table& nodes) {
  ClusterView view;
  for (size_t i = 0; i < nodes.rows(); ++i) {
    if (view.id.empty()) view.id = nodes.Text(i, "cluster_id");
    const std::string status = nodes.Text(i, "status");
    ++view.nodes;
    view.active += status == "active" ? 1 : 0;
    view.offline += status == "offline" ? 1 : 0;
    if (Replicates(nodes, i)) view.standalone = false;
  }
  return view;
}

std::string OrDash(std::string text) { return text.empty() ? "-" : text; }

std::string GroupLabel(const Table& groups, size_t row) {
  const std::string type = groups.Text(row, "group_type");
  const std::string id = groups.Text(row, "group_id");
  int64_t number = 0;
  std::from_chars(id.data(), id.data() + id.size(), number);
  if (type == "meta") return "Meta";
  if (type == "user_data") return fmt::format("U{}", number - 100);
  if (type == "shared_data") return fmt::format("S{}", number - 200);
  return id;
}

void PrintGroups(const Table& groups, size_t most) {
  for (size_t i = 0; i < std::min(groups.rows(), most); ++i) {
    PrintLine(
        fmt::format("  {:<6} {:<10} term {:<6} applied {:<10} snapshot {:<10} leader {}",
                    GroupLabel(groups, i), OrDash(groups.Text(i, "state")),
                    OrDash(groups.Text(i, "current_term")), OrDash(groups.Text(i, "last_applied")),
                    OrDash(groups.Text(i, "snapshot")), OrDash(groups.Text(i, "current_leader"))));
  }
  if (groups.rows() > most) PrintLine(fmt::format("  ... and {} more", groups.rows() - most));
}

void PrintNode(const Table& nodes, size_t row) {
  std::string line =
      fmt::format("  node {} {} {} {}{}{}", nodes.Text(row, "node_id"), nodes.Text(row, "role"),
                  nodes.Text(row, "status"), nodes.Text(row, "api_addr"),
                  // In a cluster the leader answers, whichever node was asked.
                  nodes.True(row, "is_self") && !Replicates(nodes, row) ? " (this node)" : "",
                  nodes.True(row, "is_leader") ? " (leader)" : "");
  const auto add = [&](const char* column, const char* before, const char* after) {
    if (const std::string value = nodes.Text(row, column); !value.empty()) {
      line += fmt::format(", {}{}{}", before, value, after);
    }
  };
  if (Replicates(nodes, row)) {
    line += fmt::format(", rpc {}, leads {}/{} groups", nodes.Text(row, "rpc_addr"),
                        nodes.Text(row, "groups_leading"), nodes.Text(row, "total_groups"));
    add("last_applied_log", "applied ", "");
    add("replication_lag", "lag ", "");
    add("catchup_progress_pct", "caught up ", "%");
  }
  add("hostname", "host ", "");
  add("memory_usage_mb", "", " MB");
  if (const std::string cpu = nodes.Text(row, "cpu_usage_percent"); !cpu.empty()) {
    line += fmt::format(", CPU {:.1f}%", std::strtod(cpu.c_str(), nullptr));
  }
  add("uptime_human", "up ", "");
  PrintLine(line);
}

void PrintOverview(const Table& nodes, const ClusterView& view) {
  PrintLine("CLUSTER OVERVIEW");
  PrintLine(fmt::format("  Cluster: {}", OrDash(view.id)));
  PrintLine(fmt::format("  Mode: {}", view.standalone ? "Standalone" : "Cluster"));
  PrintLine(fmt::format("  Nodes: {} total, {} active, {} offline", view.nodes, view.active,
                        view.offline));
  PrintLine("\nNODES");
  for (size_t i = 0; i < nodes.rows(); ++i) PrintNode(nodes, i);
}

void PrintGroupSummary(const Table& groups) {
  std::map<std::string, std::map<std::string, size_t>> states;  // by type
  for (size_t i = 0; i < groups.rows(); ++i) {
    ++states[groups.Text(i, "group_type")][OrDash(groups.Text(i, "state"))];
  }
  PrintLine("\nGROUP STATUS SUMMARY");
  for (const auto& [type, counts] : states) {
    std::string line = fmt::format("  {}:", type);
    for (const auto& [state, count] : counts) line += fmt::format(" {} {}", count, state);
    PrintLine(line);
  }
}

Status List(Context* context, bool groups_only) {
  if (context->output.format() != console::OutputFormat::kTable) {
    return RunSql(context, groups_only ? kGroupsQuery : kNodesQuery);
  }
  KDB_ASSIGN_OR_RETURN(const client::SqlReply reply, Execute(context, kNodesQuery));
  if (!reply.ok()) return context->output.Print(reply);
  const Table nodes(reply);
  const ClusterView view = ViewOf(nodes);
  if (!groups_only) PrintOverview(nodes, view);
  if (view.standalone) {
    if (groups_only) PrintLine("Mode: Standalone (no Raft groups)");
    return Status::Ok();
  }
  KDB_ASSIGN_OR_RETURN(const client::SqlReply answer, Execute(context, kGroupsQuery));
  if (!answer.ok()) return context->output.Print(answer);
  const Table groups(answer);
  PrintGroupSummary(groups);
  PrintLine(groups_only ? "\nGROUPS" : "\nGROUP SAMPLE");
  PrintGroups(groups, groups_only ? groups.rows() : kSampledGroups);
  return Status::Ok();
}

// What follows the name of a subcommand. The first word is always a number.
struct Arguments {
  size_t count;
  std::string_view usage;
  std::string_view meaning;
};

constexpr Arguments kNoArguments{0, "", ""};
constexpr Arguments kNodeId{1, " N", "a node id"};
constexpr Arguments kLogIndex{1, " N", "a log index"};
constexpr Arguments kNewNode{3, " ID RPC API", "a node id and its RPC and API addresses"};

struct Subcommand {
  std::string_view name;
  std::string_view alias;
  Arguments arguments;
  std::string_view sql;  // the arguments follow it
  // Empty: not offered, because our server refuses it. Its refusal says what to do instead.
  std::string_view help;
};

constexpr Subcommand kSubcommands[] = {
    {"list", "ls", kNoArguments, kNodesQuery, "nodes"},
    {"list groups", "ls groups", kNoArguments, kGroupsQuery, "raft groups"},
    {"transfer-leader", "transfer leader", kNodeId, "CLUSTER TRANSFER-LEADER",
     "make node N the leader"},
    {"stepdown", "step-down", kNoArguments, "CLUSTER STEPDOWN", "make another node the leader"},
    {"rebalance", "", kNoArguments, "CLUSTER REBALANCE", "the same"},
    {"trigger-election", "trigger election", kNoArguments, "CLUSTER TRIGGER ELECTION", "the same"},
    {"drain", "", kNodeId, "CLUSTER DRAIN", "let a standby vote in the place of node N"},
    {"remove", "", kNodeId, "CLUSTER REMOVE", "stop counting node N, which is gone"},
    {"snapshot", "", kNoArguments, "CLUSTER SNAPSHOT", "write the leader's data to the disk"},
    // "--upto" is not sent: it is a comment to those servers that read it as SQL.
    {"purge", "purge --upto", kLogIndex, "CLUSTER PURGE", "cut the leader's log up to entry N"},
    {"clear", "", kNoArguments, "CLUSTER CLEAR", ""},
    {"join", "", kNewNode, "CLUSTER JOIN", ""},
};

// The subcommand with the longest name that `words` begin with, or null. Takes that name off.
const Subcommand* TakeSubcommand(std::span<const std::string_view>* words) {
  const Subcommand* found = nullptr;
  size_t length = 0;
  for (const Subcommand& subcommand : kSubcommands) {
    for (const std::string_view spelling : {subcommand.name, subcommand.alias}) {
      const std::vector<std::string_view> name = SplitWords(spelling);
      if (name.size() <= length || name.size() > words->size() ||
          !std::ranges::equal(name, words->first(name.size()))) {
        continue;
      }
      found = &subcommand;
      length = name.size();
    }
  }
  *words = words->subspan(length);
  return found;
}

}  // namespace

Result<ClusterView> AskCluster(Context* context) {
  // Not a statement of the person: it belongs to no transaction that is open.
  KDB_ASSIGN_OR_RETURN(const client::SqlReply reply, context->session->Query(kNodesQuery));
  return ViewOf(Table(reply));
}

Status CheckClusterChanges(const client::SqlReply& reply) {
  constexpr std::string_view kColumns[] = {"action",         "group_id",       "success", "error",
                                           "snapshot_index", "target_node_id", "upto"};
  for (const client::SqlResult& result : reply.results) {
    const auto has = [&](std::string_view name) {
      return result.Find(name) < result.columns.size();
    };
    if (result.rows() == nullptr || !std::ranges::all_of(kColumns, has)) continue;
    for (size_t i = 0; i < result.rows()->size(); ++i) {
      if (result.TextOf(i, "success") == "false")
        return InvalidOperation(result.TextOf(i, "error"));
    }
  }
  return {};
}

Status RunClusterCommand(Context* context, std::string_view arguments) {
  arguments = client::WithoutSemicolon(arguments);
  if (arguments.empty()) return client::ParseError("\\cluster requires a subcommand; see \\help");
  const std::vector<std::string_view> words = SplitWords(arguments);
  std::span<const std::string_view> rest = words;
  const Subcommand* subcommand = TakeSubcommand(&rest);
  if (subcommand == nullptr || (subcommand->arguments.count == 0 && !rest.empty()))
    return client::ParseError(fmt::format("Unknown cluster subcommand: {}; see \\help", arguments));
  if (rest.size() != subcommand->arguments.count || (!rest.empty() && !IsNumber(rest[0]))) {
    return client::ParseError(fmt::format("\\cluster {} requires {}, and nothing else",
                                          subcommand->name, subcommand->arguments.meaning));
  }
  std::string sql(subcommand->sql);
  if (sql == kNodesQuery || sql == kGroupsQuery) return List(context, sql == kGroupsQuery);
  for (const std::string_view word : rest) sql += fmt::format(" {}", word);
  return RunAction(context, sql);
}

std::string ClusterHelp() {
  std::string lines;
  for (const Subcommand& subcommand : kSubcommands) {
    if (subcommand.help.empty()) continue;
    lines += fmt::format("\\cluster {}{}\t{}\n", subcommand.name, subcommand.arguments.usage,
                         subcommand.help);
  }
  return lines;
}

std::vector<std::string_view> ClusterSubcommands() {
  std::vector<std::string_view> names;
  for (const Subcommand& subcommand : kSubcommands) {
    if (!subcommand.help.empty() && SplitWords(subcommand.name).size() == 1)
      names.push_back(subcommand.name);
  }
  return names;
}

}  // namespace kalamdb::cli
