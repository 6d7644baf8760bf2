// A session of PostgreSQL's wire judges a statement by its first words, and the engine by its syntax
// tree. The two must agree on what can be part of a transaction.
#include <gtest/gtest.h>

#include <set>

#include "engine/statement_traits.h"
#include "postgres/statement.h"
#include "sql/parser.h"

namespace kalamdb::postgres {
namespace {

constexpr std::string_view kOneOfEachKind = R"(
  SELECT 1; WITH a AS (SELECT 1) SELECT * FROM a; VALUES (1); TABLE t; (SELECT 1);
  INSERT INTO t VALUES (1); UPDATE t SET a = 1; DELETE FROM t; EXPLAIN SELECT 1;
  EXECUTE AS USER a (SELECT 1); SUBSCRIBE TO t;
  BEGIN; COMMIT; ROLLBACK; SAVEPOINT a; RELEASE a; ROLLBACK TO a; USE a; SET NAMESPACE a; SET a = 1;
  DESCRIBE TABLE t; DESC t; SHOW CREATE TABLE t; SHOW TABLES; SHOW NAMESPACES; SHOW STORAGES;
  SHOW MANIFEST; SHOW EXPORT; SHOW STATS FOR TABLE t; SHOW COLUMNS FROM t; SHOW ALL;
  CREATE NAMESPACE a; CREATE SCHEMA a; ALTER NAMESPACE a SET OPTIONS (a = 1); DROP NAMESPACE a;
  DROP SCHEMA a; ALTER SCHEMA a OWNER TO b;
  CREATE TABLE t (a INT PRIMARY KEY); CREATE USER TABLE t (a INT PRIMARY KEY); DROP SHARED TABLE t;
  ALTER TABLE t DROP a; ALTER TABLE t DROP a, DROP b; ALTER TABLE t ADD CHECK (a > 0);
  ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES p (id); ALTER TABLE t OWNER TO b; TRUNCATE t;
  COMMENT ON TABLE t IS 'c'; COMMENT ON COLUMN t.a IS 'c';
  CREATE UNIQUE INDEX i ON t (a); DROP INDEX i; CREATE OR REPLACE VIEW v AS SELECT 1; DROP VIEW v;
  CREATE TYPE e AS ENUM ('a'); ALTER TYPE e ADD VALUE 'b'; DROP TYPE e; CREATE DOMAIN d AS INT;
  DROP DOMAIN d; CREATE SEQUENCE s; ALTER SEQUENCE s RESTART WITH 2; DROP SEQUENCE s;
  CREATE POLICY p ON t USING (true); ALTER POLICY p ON t USING (false); DROP POLICY p ON t;
  CREATE USER a WITH PASSWORD 'p' ROLE user; ALTER USER a SET EMAIL 'x'; DROP USER a;
  KILL TRANSACTION '1'; KILL STATEMENT '1'; KILL LIVE QUERY 'a-b-c'; KILL JOB '1'; CLUSTER STEPDOWN;
  CREATE STORAGE s TYPE filesystem PATH '/a'; ALTER STORAGE s SET NAME 'n'; DROP STORAGE s;
  STORAGE CHECK s; STORAGE FLUSH TABLE a.t; STORAGE COMPACT ALL;
  BACKUP DATABASE TO '/a'; RESTORE DATABASE FROM '/a'; EXPORT USER DATA;
  CREATE TOPIC a.t; ALTER TOPIC a.t CLEAR RETENTION; ALTER TOPIC a.t ADD SOURCE a.m ON INSERT;
  CLEAR TOPIC a.t; DROP TOPIC a.t; CONSUME FROM a.t; ACK a.t GROUP g UPTO OFFSET 1;
  RESET CONSUMER GROUP g ON a.t TO 0; DROP CONSUMER GROUP g ON a.t; CALL f())";

TEST(PostgresStatement, JoinsBlocksIfTheEngineAllowsItInATransaction) {
  const Result<std::vector<Statement>> statements = ReadStatements(kOneOfEachKind);
  ASSERT_TRUE(statements.ok()) << statements.status().message();
  std::set<size_t> kinds;
  for (const Statement& statement : *statements) {
    const auto parsed = sql::ParseStatement(statement.sql, sql::Dialect::kPostgres);
    if (!parsed.ok()) {
      ADD_FAILURE() << statement.sql << ": " << parsed.status().message();
      continue;
    }
    kinds.insert(parsed->body.index());
    // The session runs its own statements, and the engine refuses unsupported ones anywhere.
    if (statement.own != nullptr || std::holds_alternative<sql::Unsupported>(parsed->body))
      continue;
    const engine::StatementTraits traits = engine::TraitsOf(*parsed);
    EXPECT_EQ(statement.joins_blocks(), traits.fits_transactions || traits.changes_tables)
        << statement.sql;
  }
  for (size_t kind = 0; kind < std::variant_size_v<sql::StatementVariant::variant>; ++kind)
    EXPECT_TRUE(kinds.contains(kind)) << "StatementVariant has no example of its kind " << kind;
}

}  // namespace
}  // namespace kalamdb::postgres
