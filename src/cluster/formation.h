// How a server becomes a member of a cluster.
#pragma once

#include <memory>
#include <string>

#include "cluster/node.h"

namespace kalamdb::cluster {

// Call it before the store is opened. A node with a log continues where it was. A node that was
// alone until now becomes the first of its cluster if it has the lowest id. A node without data
// waits for a leader and copies its data. Other nodes are refused, unless `first` says that the
// cluster is new. So no loss starts a second cluster. kInvalidOperation when `interrupt_fd`
// becomes readable meanwhile.
Result<std::unique_ptr<Node>> Enter(const NodeOptions& options, bool first, int interrupt_fd,
                                    const Clock* clock, Logger* log);
// For a server without a cluster. kInvalidOperation if its data belongs to a member of one: what it
// wrote alone would be in no log, and the member would return with data that differs from the
// others'. Enter afterwards refuses the old log of a former member.
Status PrepareToRunAlone(const storage::DataDirectory& data);
// The same as Enter for a node whose duty is Duty::kCopy, and which has ended.
Result<std::unique_ptr<Node>> EnterAgain(const NodeOptions& options, int interrupt_fd,
                                         const Clock* clock, Logger* log);

}  // namespace kalamdb::cluster
