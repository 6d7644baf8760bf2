// CLUSTER ...: who leads, and who belongs to the cluster.
#pragma once

#include "admin/deps.h"
#include "sql/statement.h"

namespace kalamdb::admin {

// Writes one row that says whether the change was made.
Status ChangeCluster(const Deps& deps, const Scope& scope, const sql::ClusterChange& change,
                     query::ResultSink& rows);
std::vector<query::ResultColumn> ClusterChangeColumns();

}  // namespace kalamdb::admin
