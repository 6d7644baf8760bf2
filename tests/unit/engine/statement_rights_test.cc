// Which role may send which statement.
#include "engine/statement_rights.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "sql/parser.h"

namespace kalamdb::engine {
namespace {

Result<sql::Statement> ParseFor(std::string_view text, Role sender) {
  const auto check = [&](const sql::Heading& heading) { return CheckRightToSend(heading, sender); };
  return sql::ParseStatement(text, sql::Dialect::kKalam, nullptr, check);
}

std::string ErrorText(std::string_view text, Role sender) {
  return std::string(ParseFor(text, sender).status().message());
}

TEST(StatementRights, AdminStatementsAreRefusedBeforeAnythingElse) {
  const std::pair<const char*, const char*> cases[] = {
      {"CREATE NAMESPACE", "namespace operations"},
      {"/* c */ create -- x\n namespace a", "namespace operations"},
      {"ALTER NAMESPACE a", "namespace operations"},
      {"DROP NAMESPACE a", "namespace operations"},
      {"CREATE STORAGE x", "storage operations"},
      {"ALTER STORAGE x", "storage operations"},
      {"DROP STORAGE x", "storage operations"},
      {"STORAGE CHECK x", "storage operations"},
      {"KILL JOB", "job management"},
      {"CLUSTER SNAPSHOT", "cluster operations"},
      {"CREATE TOPIC a.b", "topic management"},
      {"ALTER TOPIC a", "topic management"},
      {"DROP TOPIC a", "topic management"},
      {"CLEAR TOPIC a", "topic management"},
      {"BACKUP DATABASE TO 'x'", "backup operations"},
      {"RESTORE DATABASE FROM 'x'", "restore operations"},
      {"CREATE USER garbage", "user management"},
      {"DROP USER a", "user management"},
      {"EXPLAIN SELECT 1", "EXPLAIN commands"},
      {"SET a = 1", "SET commands"},
      {"SHOW COLUMNS FROM t", "SHOW COLUMNS"},
      {"SHOW ALL", "SHOW ALL"},
      {"DESCRIBE t", "DESCRIBE"},
      {"DESC t", "DESC"},
  };
  for (const auto& [text, what] : cases) {
    for (Role role : {Role::kAnonymous, Role::kUser, Role::kService}) {
      Result<sql::Statement> s = ParseFor(text, role);
      EXPECT_EQ(s.code(), ErrorCode::kPermissionDenied) << text;
      EXPECT_EQ(s.status().message(),
                fmt::format("Admin privileges (DBA or System role) required for {}", what));
    }
    EXPECT_NE(ParseFor(text, Role::kDba).code(), ErrorCode::kPermissionDenied) << text;
  }
}

TEST(StatementRights, OrdinaryStatementsAreForEverybody) {
  for (const char* text : {"SELECT 1",
                           "WITH a AS (SELECT 1) SELECT * FROM a",
                           "INSERT INTO t VALUES (1)",
                           "UPDATE t SET a = 1 WHERE b",
                           "DELETE FROM t WHERE b",
                           "SHOW NAMESPACES",
                           "USE a",
                           "SET NAMESPACE a",
                           "SHOW STORAGES",
                           "CREATE TABLE t (id INT)",
                           "ALTER TABLE t DROP a",
                           "DROP TABLE t",
                           "SHOW TABLES",
                           "DESCRIBE TABLE t",
                           "DESC TABLE t",
                           "SHOW STATS FOR TABLE t",
                           "SHOW MANIFEST",
                           "KILL LIVE QUERY 'a-b-c'",
                           "BEGIN",
                           "COMMIT",
                           "ROLLBACK",
                           "SUBSCRIBE TO t",
                           "ALTER USER a SET EMAIL 'x'",
                           "EXPORT USER DATA",
                           "SHOW EXPORT"}) {
    EXPECT_TRUE(ParseFor(text, Role::kUser).ok()) << text << ": " << ErrorText(text, Role::kUser);
  }
}

TEST(StatementRights, ExecuteAsUserAdministersNothingAndExplainsForAdministrators) {
  for (const char* text :
       {"DROP NAMESPACE x", "CREATE USER b WITH PASSWORD 'x' ROLE dba", "DROP USER b",
        "KILL JOB 'j'", "RESTORE DATABASE FROM '/x'", "BACKUP DATABASE TO '/x'", "DROP VIEW v",
        "DROP STORAGE s", "DROP TOPIC a.b", "CLUSTER STEPDOWN", "STORAGE FLUSH ALL"}) {
    EXPECT_TRUE(ParseFor(text, Role::kSystem).ok()) << text;
    EXPECT_EQ(ParseFor(fmt::format("EXECUTE AS USER a ({})", text), Role::kSystem).code(),
              ErrorCode::kPermissionDenied)
        << text;
  }
  const char* const explain = "EXECUTE AS USER a (EXPLAIN SELECT 1)";
  EXPECT_TRUE(ParseFor(explain, Role::kDba).ok());
  EXPECT_EQ(ParseFor(explain, Role::kService).code(), ErrorCode::kPermissionDenied);
}

TEST(StatementRights, RefusalsNameTheRolesThatMay) {
  EXPECT_EQ(ErrorText("STORAGE FLUSH TABLE a.b", Role::kUser),
            "STORAGE FLUSH TABLE requires Service, DBA, or System role");
  EXPECT_EQ(ErrorText("CREATE VIEW v AS SELECT 1", Role::kUser),
            "Only DBA or System roles can create views");
  EXPECT_EQ(ErrorText("DROP VIEW v", Role::kService), "Only DBA or System roles can drop views");
  EXPECT_EQ(ErrorText("GRANT x", Role::kService), "GRANT requires DBA or System role");
  EXPECT_EQ(ErrorText("CREATE FUNCTION f", Role::kUser),
            "CREATE FUNCTION requires DBA or System role");
  EXPECT_TRUE(ParseFor("STORAGE COMPACT ALL", Role::kService).ok());
}

}  // namespace
}  // namespace kalamdb::engine
