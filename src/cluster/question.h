// Requests of one node to another that are no messages of Raft. They block.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client/http_client.h"
#include "cluster/gate.h"

namespace kalamdb::cluster {

// What only the asked node knows. All are POST.
inline constexpr char kListLivePath[] = "/v1/api/cluster/live/list";
inline constexpr char kKillLivePath[] = "/v1/api/cluster/live/kill";
inline constexpr char kRedeemLiveTicketPath[] = "/v1/api/cluster/live/redeem";

// Short ones, so that a node that hangs does not keep the others from being asked.
client::Timeouts QuestionTimeouts();

// The body of the answer. kUnavailable also if its status is no success.
Result<std::string> AskNode(const NodeOptions& options, client::HttpClient* http,
                            const char* method, std::string path, std::string body);
// The same for a POST to a member, over a new connection. It does not try one that is known to be
// offline. It gives up when the leader changes, because this node may then have to close its server.
Result<std::string> AskMember(Gate* gate, uint64_t id, std::string_view path, std::string body);

}  // namespace kalamdb::cluster
