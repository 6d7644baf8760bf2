// \cluster ...: statements about the cluster, and what their answers mean.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cli/context.h"

namespace kalamdb::cli {

// `arguments` is what follows \cluster. Tables of actions become summaries; in JSON and CSV the
// answer is printed as it is. A refusal of the server is an error, and so is a group that failed.
Status RunClusterCommand(Context* context, std::string_view arguments);
// A line for each subcommand: its usage, a tab and its explanation.
std::string ClusterHelp();
// The words that Tab offers behind \cluster.
std::vector<std::string_view> ClusterSubcommands();

// A CLUSTER statement that has failed answers with a row that says so, and not with an error.
// This returns the error of the first such row.
Status CheckClusterChanges(const client::SqlReply& reply);

// What system.cluster tells about the cluster as a whole.
struct ClusterView {
  std::string id;
  bool standalone = true;  // no node replicates
  size_t nodes = 0;
  size_t active = 0;
  size_t offline = 0;
};
Result<ClusterView> AskCluster(Context* context);

}  // namespace kalamdb::cli
