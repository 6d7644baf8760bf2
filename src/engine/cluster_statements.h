// CLUSTER ...: who leads, and who belongs to the cluster.
#pragma once

#include "engine/deps.h"
#include "engine/statement_rows.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// Writes one row that says whether the change was made.
Status ChangeCluster(const EngineDeps& deps, const Scope& scope, const sql::ClusterChange& change,
                     StatementRows& rows);

}  // namespace kalamdb::engine
