// system.cluster and system.cluster_groups. A stand-alone server shows itself as a cluster of one
// node that leads its three groups; a cluster has one group, as the node that is asked sees it.
#include <fmt/format.h>

#include "base/ip_address.h"
#include "base/process_memory.h"
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

constexpr int kGroups = 3;

std::string ClusterId(const Machine& machine) {
  return machine.hostname.empty() ? "kalamdb" : machine.hostname;
}

constexpr ColumnSpec kCluster[] = {{"cluster_id", T},
                                   {"node_id", B},
                                   {"role", T},
                                   {"status", T},
                                   {"rpc_addr", T},
                                   {"api_addr", T},
                                   {"is_self", Flag},
                                   {"is_leader", Flag},
                                   {"groups_leading", I},
                                   {"total_groups", I},
                                   {"current_term", B, kNullable},
                                   {"last_applied_log", B, kNullable},
                                   {"leader_last_log_index", B, kNullable},
                                   {"snapshot_index", B, kNullable},
                                   {"catchup_progress_pct", S, kNullable},
                                   {"replication_lag", B, kNullable},
                                   {"hostname", T, kNullable},
                                   {"version", T, kNullable},
                                   {"memory_mb", B, kNullable},
                                   {"memory_usage_mb", B, kNullable},
                                   {"cpu_usage_percent", F, kNullable},
                                   {"uptime_seconds", B, kNullable},
                                   {"uptime_human", T, kNullable},
                                   {"os", T, kNullable},
                                   {"arch", T, kNullable}};

// The columns from `hostname` on, of this server.
void WriteOwnMachine(const SystemSources& sources, const Machine& machine, RowWriter& rows) {
  const int64_t uptime = sources.uptime_seconds();
  const auto mib = [](uint64_t bytes) { return static_cast<int64_t>(bytes >> 20); };
  rows.TextOrNull(machine.hostname)
      .Text(sources.build.version)
      .Number(mib(machine.total_memory_bytes))
      .Number(mib(ReadProcessMemory().rss_bytes))
      .Real(sources.cpu->UsagePercent())
      .Number(uptime)
      .Owned(HumanUptime(uptime))
      .TextOrNull(machine.os)
      .TextOrNull(machine.arch);
}

void WriteIfKnown(bool is_known, int64_t number, RowWriter& rows) {
  is_known ? rows.Number(number) : rows.Null();
}

Status FillMembers(const SystemSources& sources, RowWriter& rows) {
  const ClusterState cluster = sources.cluster();
  const Machine machine = ReadMachine();
  // Only the leader knows how far the others are.
  const bool knows_all = cluster.leader == sources.node_id;
  for (const ClusterState::Member& m : cluster.members) {
    const bool self = m.id == sources.node_id;
    const bool leads = m.id == cluster.leader;
    rows.Text(cluster.id)
        .Number(m.id)
        .Text(m.role)
        .Text(m.status)
        .Text(m.address)
        .Text(m.address)
        .Bool(self)
        .Bool(leads)
        .Number(leads ? 1 : 0)
        .Number(1)
        .Number(cluster.term);
    WriteIfKnown(knows_all || self, m.applied, rows);
    WriteIfKnown(knows_all, cluster.last, rows);
    rows.Number(cluster.base).Null();
    WriteIfKnown(knows_all, cluster.last - m.match, rows);
    if (self) {
      WriteOwnMachine(sources, machine, rows);
    } else {
      // Nodes tell each other their version, and nothing of their machines.
      rows.Null().TextOrNull(m.version);
      for (int i = 0; i < 7; ++i) rows.Null();
    }
    if (!rows.Emit()) break;
  }
  return {};
}

Status FillCluster(const ScanContext& context, RowWriter& rows) {
  const SystemSources& sources = context.sources;
  if (sources.cluster) return FillMembers(sources, rows);
  const Machine machine = ReadMachine();
  std::string address = "127.0.0.1:0";
  if (sources.config != nullptr) {
    address = HostAndPort(sources.config->server.host, sources.config->server.port);
  }
  rows.Owned(ClusterId(machine))
      .Number(sources.node_id)
      .Text("leader")
      .Text("active")
      .Text("127.0.0.1:0")
      .Text(address)
      .Bool(true)
      .Bool(true)
      .Number(kGroups)
      .Number(kGroups);
  for (int i = 0; i < 6; ++i) rows.Null();  // there is no replicated log
  WriteOwnMachine(sources, machine, rows);
  rows.Emit();
  return {};
}

constexpr ColumnSpec kClusterGroups[] = {{"group_id", B},
                                         {"cluster_id", T},
                                         {"node_id", B},
                                         {"group_type", T},
                                         {"current_term", B, kNullable},
                                         {"vote", J, kNullable},
                                         {"last_log_index", B, kNullable},
                                         {"last_applied", B, kNullable},
                                         {"snapshot", B, kNullable},
                                         {"purged", B, kNullable},
                                         {"committed", B, kNullable},
                                         {"state", T, kNullable},
                                         {"current_leader", B, kNullable},
                                         {"millis_since_quorum_ack", B, kNullable}};

struct Group {
  int64_t id;
  std::string_view type;
};
constexpr Group kStandaloneGroups[kGroups] = {
    {10, "meta"}, {100, "user_data"}, {200, "shared_data"}};

Status FillClusterGroups(const ScanContext& context, RowWriter& rows) {
  if (context.sources.cluster) {
    const ClusterState c = context.sources.cluster();
    const bool leads = c.leader == context.sources.node_id;
    rows.Number(kStandaloneGroups[0].id)
        .Text(c.id)
        .Number(context.sources.node_id)
        .Text(kStandaloneGroups[0].type)
        .Number(c.term)
        .Null()
        .Number(c.last)
        .Number(c.applied)
        .Number(c.base)
        .Number(c.base)
        .Number(c.committed)
        .Text(leads ? "Leader" : "Follower");
    WriteIfKnown(c.leader != 0, c.leader, rows);
    WriteIfKnown(c.millis_since_quorum >= 0, c.millis_since_quorum, rows);
    rows.Emit();
    return {};
  }
  const std::string cluster = ClusterId(ReadMachine());
  for (const Group& group : kStandaloneGroups) {
    rows.Number(group.id).Text(cluster).Number(context.sources.node_id).Text(group.type);
    for (int i = 0; i < 7; ++i) rows.Null();  // there is no replicated log
    if (!rows.Text("Leader").Number(context.sources.node_id).Null().Emit()) break;
  }
  return {};
}

constexpr TableSpec kClusterTables[] = {
    {"system", "cluster", false, kCluster, FillCluster},
    {"system", "cluster_groups", false, kClusterGroups, FillClusterGroups}};

}  // namespace

std::span<const TableSpec> ClusterTables() { return kClusterTables; }

}  // namespace kalamdb::system
