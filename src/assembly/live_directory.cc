#include "assembly/features.h"

#if KDB_LIVE
#include "assembly/live_directory.h"

#include <vector>

#include "base/bytes.h"
#include "cluster/question.h"

namespace kalamdb::server {
namespace {

using live::LiveInfo;

constexpr std::string_view kKilled = "killed";

constexpr std::string LiveInfo::*kLiveTexts[] = {
    &LiveInfo::user,  &LiveInfo::connection_id, &LiveInfo::subscription_id, &LiveInfo::ns,
    &LiveInfo::table, &LiveInfo::query,         &LiveInfo::options_json};
constexpr int64_t LiveInfo::*kLiveNumbers[] = {&LiveInfo::created_millis,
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

// A node that is cut off from the leader ends its live queries, so only these can have some.
std::vector<uint64_t> OtherNodesInTouch(const cluster::Gate* gate) {
  std::vector<uint64_t> ids;
  if (gate == nullptr) return ids;
  for (const cluster::NodeStatus::Other& other : gate->status().members) {
    if (other.heard && other.member.id != gate->options().id) ids.push_back(other.member.id);
  }
  return ids;
}

}  // namespace

Status LiveDirectory::ForEach(const std::function<bool(const system::LiveRow&)>& visit) const {
  for (LiveInfo& info : hub->List()) {
    if (!visit(RowOf(std::move(info), node_id))) return {};
  }
  for (const uint64_t id : OtherNodesInTouch(gate)) {
    KDB_RETURN_IF_ERROR(stop->Check());
    const Result<std::string> list = cluster::AskMember(gate, id, cluster::kListLivePath, {});
    if (!list.ok()) {
      log->Repeated(LogLevel::kWarn, "cluster", "system.live lacks the rows of node {}: {}", id,
                    list.status().message());
      continue;
    }
    for (ByteReader in(*list); !in.empty();) {
      LiveInfo info = ReadLiveInfo(&in);
      if (!in.ok()) return InternalError(fmt::format("node {} sent a damaged list", id));
      if (!visit(RowOf(std::move(info), static_cast<int64_t>(id)))) return {};
    }
  }
  return {};
}

Status LiveDirectory::Kill(std::string_view live_id) const {
  Status outcome = hub->Kill(live_id);
  if (outcome.code() != ErrorCode::kNotFound) return outcome;
  for (const uint64_t id : OtherNodesInTouch(gate)) {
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

std::string LiveDirectory::AnswerList() const {
  std::string list;
  for (const LiveInfo& info : hub->List()) {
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
