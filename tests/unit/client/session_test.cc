// What is sent again after a network error.
#include "client/session.h"

#include <gtest/gtest.h>

namespace kalamdb::client {
namespace {

TEST(OpensTransaction, WhereNothingEndsIt) {
  for (const char* text : {"BEGIN", "begin;", "START TRANSACTION; INSERT INTO t VALUES (1)",
                           "BEGIN; SAVEPOINT a; ROLLBACK TO a"}) {
    EXPECT_TRUE(OpensTransaction(text)) << text;
  }
  for (const char* text :
       {"", "BEGIN; SELECT 1; COMMIT", "BEGIN; ROLLBACK", "SELECT 1", "beginning", "COMMIT"}) {
    EXPECT_FALSE(OpensTransaction(text)) << text;
  }
  EXPECT_EQ(TransactionEndIn("SELECT 1; COMMIT"), TransactionEnd::kCommit);
  EXPECT_TRUE(OpensTransaction("/* a */ -- b\nBEGIN"));
  EXPECT_EQ(TransactionEndIn("-- done\nCOMMIT"), TransactionEnd::kCommit);
  EXPECT_EQ(TransactionEndIn("ROLLBACK  WORK\nTO a"), TransactionEnd::kNone);
  EXPECT_EQ(TransactionEndIn("rollback;"), TransactionEnd::kRollback);
  EXPECT_EQ(TransactionEndIn("ROLLBACK TO a"), TransactionEnd::kNone);
}

TEST(ReadOnlyText, ChangesNothingHoweverOftenItRuns) {
  for (const char* sql : {"SELECT 1", "(select 1) UNION SELECT 2;", "-- note\nSELECT 'DELETE'",
                          "SHOW TABLES; DESC a.b", "EXPLAIN DELETE FROM t",
                          "WITH x AS (SELECT 'insert') SELECT \"update\" FROM x"}) {
    EXPECT_TRUE(IsReadOnlyText(sql)) << sql;
  }
  for (const char* sql :
       {"", ";", "INSERT INTO t SELECT 1", "SELECT 1; DELETE FROM t",
        "WITH x AS (SELECT 1) INSERT INTO t SELECT * FROM x", "CREATE NAMESPACE n",
        "SELECT NextVal('s')", "SELECT 1, \"setval\"('s', 1)"}) {
    EXPECT_FALSE(IsReadOnlyText(sql)) << sql;
  }
}

}  // namespace
}  // namespace kalamdb::client
