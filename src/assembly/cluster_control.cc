#include "assembly/cluster_control.h"

#include "assembly/features.h"

namespace kalamdb::server {

cluster::NodeOptions NodeOptionsOf(const ServerConfig& config) {
  cluster::NodeOptions o;
  o.cluster_id = config.cluster.cluster_id;
  o.id = config.cluster.node_id;
  o.address = config.cluster.api_addr;
  o.allow_http = config.cluster.allow_http;
  for (const ClusterSection::Peer& peer : config.cluster.peers) {
    o.peers.push_back({peer.node_id, peer.api_addr});
  }
  o.heartbeat_millis = config.cluster.heartbeat_interval_ms;
  o.key = cluster::ClusterKey(config.auth.jwt_secret, config.cluster.cluster_id);
  o.program = kVersion;
  o.zone = config.cluster.zone;
  o.voters = config.cluster.voters;
  o.catch_up_bytes_per_second = uint64_t{config.cluster.catch_up_mb_per_sec} << 20;
  o.log_cache_bytes = config.memory.log_cache_bytes;
  o.data = storage::DataDirectory(config.storage.data_path);
  return o;
}

system::ClusterState ClusterStateOf(const cluster::Gate& gate) {
  const cluster::NodeStatus status = gate.status();
  system::ClusterState out;
  out.id = gate.options().cluster_id;
  out.term = static_cast<int64_t>(status.term);
  out.leader = static_cast<int64_t>(status.leader);
  out.last = static_cast<int64_t>(status.last);
  out.committed = static_cast<int64_t>(status.committed);
  out.applied = static_cast<int64_t>(status.applied);
  out.base = static_cast<int64_t>(status.base);
  out.millis_since_quorum = status.millis_since_quorum;
  for (const cluster::NodeStatus::Other& other : status.members) {
    out.members.push_back({static_cast<int64_t>(other.member.id), other.member.address, other.role,
                           other.status, static_cast<int64_t>(other.match),
                           static_cast<int64_t>(other.applied), other.program});
  }
  return out;
}

Result<uint64_t> ChangeCluster(cluster::Node* node, storage::HotStore* store,
                               const sql::ClusterChange& change) {
  using Kind = sql::ClusterChange::Kind;
  if (change.kind != Kind::kSnapshot && change.kind != Kind::kPurge) {
    KDB_RETURN_IF_ERROR(change.kind == Kind::kRemove  ? node->Remove(change.node)
                        : change.kind == Kind::kDrain ? node->Drain(change.node)
                                                      : node->HandOver(change.node, 1));
    return uint64_t{0};
  }
  KDB_ASSIGN_OR_RETURN(const uint64_t position, node->FlushStore(store));
  if (change.kind == Kind::kSnapshot) return position;
  return node->Purge(change.upto);
}

}  // namespace kalamdb::server
