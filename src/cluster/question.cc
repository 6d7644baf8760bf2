#include "cluster/question.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/peer_link.h"

namespace kalamdb::cluster {

client::Timeouts QuestionTimeouts() {
  client::Timeouts t;
  t.connect = std::chrono::seconds(1);
  t.request = t.receive = std::chrono::seconds(2);
  return t;
}

Result<std::string> AskNode(const NodeOptions& options, client::HttpClient* http,
                            const char* method, std::string path, std::string body) {
  client::HttpRequest request;
  request.method = method;
  request.path = std::move(path);
  request.bearer = options.key;
  request.body = std::move(body);
  KDB_ASSIGN_OR_RETURN(client::HttpResponse response, http->Send(request));
  if (response.status / 100 == 2) return std::move(response.body);
  return Status(ErrorCode::kUnavailable, fmt::format("{} answers {} {}", http->endpoint().Url(),
                                                     response.status, response.body));
}

Result<std::string> AskMember(Gate* gate, uint64_t id, std::string_view path, std::string body) {
  const NodeStatus status = gate->status();
  const auto found = std::ranges::find_if(
      status.members, [id](const NodeStatus::Other& other) { return other.member.id == id; });
  if (found == status.members.end()) return NotFound(fmt::format("node {} is no member", id));
  if (found->away) return Status(ErrorCode::kUnavailable, "it is offline");
  KDB_ASSIGN_OR_RETURN(const client::Endpoint endpoint, gate->EndpointOf(found->member.address));
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<Alarm> give_up, gate->watch().GiveUpAlarm());
  client::HttpClient http(endpoint, QuestionTimeouts());
  http.SetInterrupt(give_up->fd());
  return AskNode(gate->options(), &http, "POST", WithHistory(path, gate->history()),
                 std::move(body));
}

}  // namespace kalamdb::cluster
