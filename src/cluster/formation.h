// How a server becomes a member of a cluster.
#pragma once

#include <memory>
#include <string>

#include "cluster/node.h"

namespace kalamdb::cluster {

// Before the store is opened. A node with a log goes on where it was. One with data but without a
// log was alone until now: it is the first of its cluster. One without data waits for a leader and
// copies its data, unless `first` says that the cluster is new: so a node that has lost its disk
// never begins a second one. kInvalidOperation when `interrupt_fd` becomes readable meanwhile.
Result<std::unique_ptr<Node>> Enter(const NodeOptions& options, const std::string& data_path,
                                    bool first, int interrupt_fd, const Clock* clock, Logger* log);
// For a server without a cluster. kInvalidOperation if its data belongs to a member of one: what it
// wrote alone would be in no log, and the member would return with data that differs from the others'.
Status CheckNotMember(const std::string& data_path);
// The same as Enter for a node whose duty is Duty::kCopy, and which has ended.
Result<std::unique_ptr<Node>> EnterAgain(const NodeOptions& options, const std::string& data_path,
                                         int interrupt_fd, const Clock* clock, Logger* log);

}  // namespace kalamdb::cluster
