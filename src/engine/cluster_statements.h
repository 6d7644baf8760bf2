// CLUSTER ...: who leads, and who belongs to the cluster.
#pragma once

#include "engine/deps.h"
#include "engine/statement_rows.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// One row, which says whether it was done.
Status ChangeCluster(const EngineDeps& deps, const Scope& scope, const sql::ClusterChange& change,
                     StatementRows& rows);

}  // namespace kalamdb::engine
