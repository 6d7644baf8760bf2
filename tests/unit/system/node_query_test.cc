#include "system/node_query.h"

#include <gtest/gtest.h>

#include <string>

namespace kalamdb::system {
namespace {

TEST(IsNodeQuery, TakesOneSelectFromATableOfTheNode) {
  for (const char* text :
       {"SELECT * FROM system.cluster", "select node_id from SYSTEM . Cluster_Groups;",
        "/* from */ SELECT count(*) FROM system.server_logs WHERE message = 'select; from t'",
        "SELECT \"from\" FROM system.memory ORDER BY 1, 2 LIMIT $1",
        "SELECT name FROM system.settings GROUP BY name", "SELECT * FROM system.stats LIMIT 1",
        "SELECT * FROM system.stats OFFSET 1"}) {
    EXPECT_TRUE(IsNodeQuery(text)) << text;
  }
}

TEST(IsNodeQuery, RefusesWhatMayReadOrChangeAnythingElse) {
  for (const char* text :
       {"", ";", "SELECT 1", "SELECT 1; SELECT 2", "SELECT * FROM", "SELECT * FROM system.users",
        "SELECT * FROM app.cluster", "SELECT * FROM cluster", "DELETE FROM system.cluster",
        "SELECT * FROM system.cluster.t", "SELECT * FROM system.cluster, app.t",
        "SELECT * FROM system.cluster c, app.t", "SELECT * FROM system.cluster NATURAL JOIN app.t",
        "SELECT (SELECT 1 FROM app.t) FROM system.cluster",
        "SELECT * FROM system.cluster WHERE 1 IN (TABLE app.t)",
        "SELECT 1 FROM system.cluster WHERE true UNION TABLE app.t",
        "SELECT 1 FROM system.cluster WHERE true; DROP USER ann",
        "WITH t AS (TABLE app.t) SELECT * FROM system.cluster"}) {
    EXPECT_FALSE(IsNodeQuery(text)) << text;
  }
  EXPECT_FALSE(IsNodeQuery("SELECT * FROM system.cluster" + std::string(5000, ' ')));
}

}  // namespace
}  // namespace kalamdb::system
