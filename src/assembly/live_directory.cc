#include "assembly/features.h"

#if KDB_LIVE
#include "assembly/live_directory.h"

#include "base/bytes.h"
#include "cluster/question.h"

namespace kalamdb::server {
namespace {

using live::LiveInfo;

constexpr std::string_view kKilled = "killed";

constexpr std::string LiveInfo::* kLiveTexts[] = {
    &LiveInfo::user,  &LiveInfo::connection_id, &LiveInfo::subscription_id, &LiveInfo::ns,
    &LiveInfo::table, &LiveInfo::query,         &LiveInfo::options_json};
constexpr int64_t LiveInfo::* kLiveNumbers[] = {&LiveInfo::created_millis,
                                                &LiveInfo::last_update_millis,
                                                &LiveInfo::last_ping_millis, &LiveInfo::changes};

LiveInfo ReadLiveInfo(ByteReader* in) {
  LiveInfo info;
  for (const auto text : kLiveTexts) info.*text = in->LengthPrefixed();
  for (const auto number : kLiveNumbers) info.*number = static_cast<int64_t>(in->Varint());
  return info;
}

system::LiveRow RowOf(LiveInfo i, int64_t node_id) {
  return {.user = std::move(i.user),
          .connection_id = std::move(i.connection_id),
          .subscription_id = std::move(i.subscription_id),
          .ns = std::move(i.ns),
          .table = std::move(i.table),
          .query = std::move(i.query),
          .options_json = std::move(i.options_json),
          .created_millis = i.created_millis,
          .last_update_millis = i.last_update_millis,
          .last_ping_millis = i.last_ping_millis,
          .changes = i.changes,
          .node_id = node_id};
}

std::vector<int64_t> OtherNodes(const cluster::Gate* gate) {
  std::vector<int64_t> ids;
  if (gate == nullptr) return ids;
  for (const cluster::NodeStatus::Other& other : gate->status().members) {
    if (other.member.id != gate->options().id) ids.push_back(static_cast<int64_t>(other.member.id));
  }
  return ids;
}

}  // namespace

Result<std::vector<LiveInfo>> LiveDirectory::PageOf(int64_t node, const std::string& after) const {
  if (node == node_id) return hub->List(after);
  KDB_ASSIGN_OR_RETURN(const std::string bytes,
                       cluster::AskMember(gate, node, cluster::kListLivePath, after));
  std::vector<LiveInfo> page;
  ByteReader in(bytes);
  while (in.ok() && !in.empty()) page.push_back(ReadLiveInfo(&in));
  if (in.ok() && (page.empty() || page.back().position() > after)) return page;
  return Corruption("its answer is damaged");
}

Status LiveDirectory::ForEach(const std::function<bool(const system::LiveRow&)>& visit) const {
  std::vector<int64_t> nodes = OtherNodes(gate);
  nodes.insert(nodes.begin(), node_id);
  for (const int64_t node : nodes) {
    for (std::string after;;) {
      KDB_RETURN_IF_ERROR(stop->Check());
      Result<std::vector<LiveInfo>> page = PageOf(node, after);
      if (!page.ok()) {
        log->Repeated(LogLevel::kWarn, "cluster", "system.live lacks the rows of node {}: {}", node,
                      page.status().message());
      }
      if (!page.ok() || page->empty()) break;
      after = page->back().position();
      for (LiveInfo& info : *page) {
        if (!visit(RowOf(std::move(info), node))) return {};
      }
    }
  }
  return {};
}

Status LiveDirectory::Kill(std::string_view live_id) const {
  Status outcome = hub->Kill(live_id);
  if (outcome.code() != ErrorCode::kNotFound) return outcome;
  for (const int64_t id : OtherNodes(gate)) {
    KDB_RETURN_IF_ERROR(stop->Check());
    const auto answer = cluster::AskMember(gate, id, cluster::kKillLivePath, std::string(live_id));
    if (answer.ok() && *answer == kKilled) return {};
    if (answer.ok()) continue;
    outcome = {ErrorCode::kUnavailable,
               fmt::format("Node {} may have the live query, and does not answer: {}", id,
                           answer.status().message())};
  }
  return outcome;
}

std::string LiveDirectory::AnswerList(std::string_view after) const {
  std::string list;
  for (const LiveInfo& info : hub->List(after)) {
    for (const auto text : kLiveTexts) AppendLengthPrefixed(&list, info.*text);
    for (const auto number : kLiveNumbers) AppendVarint(&list, static_cast<uint64_t>(info.*number));
  }
  return list;
}

std::string LiveDirectory::AnswerKill(std::string_view live_id) const {
  return std::string(hub->Kill(live_id).ok() ? kKilled : "");
}

}  // namespace kalamdb::server
#endif
