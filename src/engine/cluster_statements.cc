#include "engine/cluster_statements.h"

#include "engine/ddl_checks.h"

namespace kalamdb::engine {
namespace {

constexpr HandmadeColumn kColumns[] = {{"action", TypeKind::kText},
                                       {"group_id", TypeKind::kText},
                                       {"success", TypeKind::kBoolean},
                                       {"error", TypeKind::kText},
                                       {"target_node_id", TypeKind::kBigInt}};
// What system.cluster_groups calls the group of all writes.
constexpr const char* kGroup = "meta";

}  // namespace

Status ChangeCluster(const EngineDeps& deps, const Scope& scope, const sql::ClusterChange& change,
                     StatementRows& rows) {
  if (!deps.change_cluster) {
    return InvalidOperation("This server is alone: its configuration has no [cluster] section");
  }
  const Status done = deps.change_cluster(change);
  if (done.ok()) {
    RecordAudit(deps, MakeAuditEntry(scope, "CLUSTER", change.action), "CLUSTER");
  }
  KDB_RETURN_IF_ERROR(rows.Begin(HandmadeColumns(kColumns)));
  const Datum cells[] = {Datum::Text(change.action), Datum::Text(kGroup), Datum::Bool(done.ok()),
                         done.ok() ? Datum::Null(TypeKind::kText) : Datum::Text(done.message()),
                         change.node == 0 ? Datum::Null(TypeKind::kBigInt)
                                          : Datum::BigInt(static_cast<int64_t>(change.node))};
  return rows.Row(cells);
}

}  // namespace kalamdb::engine
