#include "admin/cluster_statements.h"

#include <fmt/format.h>

#include "admin/handmade_columns.h"
#include "base/ascii.h"
#include "ddl/table_access.h"

namespace kalamdb::admin {
namespace {

constexpr HandmadeColumn kColumns[] = {{"action", TypeKind::kText},
                                       {"group_id", TypeKind::kText},
                                       {"success", TypeKind::kBoolean},
                                       {"error", TypeKind::kText},
                                       {"snapshot_index", TypeKind::kBigInt},
                                       {"target_node_id", TypeKind::kBigInt},
                                       {"upto", TypeKind::kBigInt}};
// What system.cluster_groups calls the group of all writes.
constexpr const char* kGroup = "meta";

}  // namespace

std::vector<query::ResultColumn> ClusterChangeColumns() { return HandmadeColumns(kColumns); }

Status ChangeCluster(const Deps& deps, const Scope& scope, const sql::ClusterChange& change,
                     query::ResultSink& rows) {
  if (!deps.change_cluster) {
    return InvalidOperation(fmt::format(
        "CLUSTER {} requires cluster mode: this server's configuration has no [cluster] section",
        AsciiUpper(change.action)));
  }
  // First, because a node that has handed over its lead writes nothing.
  const std::string asked =
      change.node == 0 ? "requested" : fmt::format("requested for node {}", change.node);
  RecordAudit(deps, MakeAuditEntry(scope, "CLUSTER", change.action, asked));
  // Waits for the commit of the entry. If that fails the change goes on: it may be the remedy for a
  // full disk.
  (void)deps.executor->Execute(shard::Command());
  const Result<uint64_t> done = deps.change_cluster(change);
  const Status status = done.status();
  const auto number = [](uint64_t n) {
    return n == 0 ? Datum::Null(TypeKind::kBigInt) : Datum::BigInt(static_cast<int64_t>(n));
  };
  using Kind = sql::ClusterChange::Kind;
  const auto index = [&](Kind kind) {
    return number(done.ok() && change.kind == kind ? *done : 0);
  };
  KDB_RETURN_IF_ERROR(rows.Begin(ClusterChangeColumns()));
  const Datum cells[] = {Datum::Text(change.action),
                         Datum::Text(kGroup),
                         Datum::Bool(done.ok()),
                         done.ok() ? Datum::Null(TypeKind::kText) : Datum::Text(status.message()),
                         index(Kind::kSnapshot),
                         number(change.node),
                         index(Kind::kPurge)};
  return rows.Row(cells);
}

}  // namespace kalamdb::admin
