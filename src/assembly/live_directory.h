// The subscriptions of all nodes, for system.live and KILL LIVE QUERY. Each node knows only its own,
// and the leader, which answers all SQL, asks the others.
//
//   a page  for each subscription: the seven texts of live::LiveInfo, each behind its length, and its
//           four numbers; lengths and numbers are varints
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/logging.h"
#include "base/stop_token.h"
#include "cluster/gate.h"
#include "live/hub.h"
#include "system/sources.h"

namespace kalamdb::server {

// For worker threads. All pointers outlive it.
struct LiveDirectory {
  live::Hub* hub;
  cluster::Gate* gate;  // null: this server is alone
  int64_t node_id;
  const StopToken* stop;
  Logger* log;

  // See system::LiveView. It leaves out the rows that a node does not send, and logs that.
  Status ForEach(const std::function<bool(const system::LiveRow&)>& visit) const;
  // kNotFound: no node has its connection. kUnavailable: a node that may have it does not answer.
  Status Kill(std::string_view live_id) const;

  // The answers of this node to the leader.
  [[nodiscard]] std::string AnswerList(std::string_view after) const;  // see live::Hub::List
  [[nodiscard]] std::string AnswerKill(std::string_view live_id) const;

 private:
  [[nodiscard]] Result<std::vector<live::LiveInfo>> PageOf(int64_t node,
                                                           const std::string& after) const;
};

}  // namespace kalamdb::server
