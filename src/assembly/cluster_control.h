// Connects the configuration, statements and system tables to this server's cluster node.
#pragma once

#include "cluster/node.h"
#include "config/config.h"
#include "sql/statement.h"
#include "system/sources.h"

namespace kalamdb::server {

cluster::NodeOptions NodeOptionsOf(const ServerConfig& config);
system::ClusterState ClusterStateOf(const cluster::Gate& gate);
// See admin::Deps::change_cluster.
Result<uint64_t> ChangeCluster(cluster::Node* node, storage::HotStore* store,
                               const sql::ClusterChange& change);

}  // namespace kalamdb::server
