// Queries that a node of a cluster can answer without a leader, because they read no replicated data.
#pragma once

#include <string_view>

namespace kalamdb::system {

// Whether `request` is one short SELECT from one table that describes the node itself: system.cluster,
// cluster_groups, memory, server_logs, settings or stats. It is false for aliases, joins and
// subqueries too. It does not parse, so an I/O thread may call it.
bool IsNodeQuery(std::string_view request);

}  // namespace kalamdb::system
