// Cutting SQL text into statements, and telling their kinds apart.
#include "client/statement_split.h"

#include <gtest/gtest.h>

namespace kalamdb::client {
namespace {

using Statements = std::vector<std::string>;

TEST(StatementSplit, CutsAtSemicolonsAndTrims) {
  EXPECT_EQ(SplitStatements("SELECT 1; SELECT 2 ;\n"), (Statements{"SELECT 1", "SELECT 2"}));
  EXPECT_EQ(SplitStatements("SELECT 1"), Statements{"SELECT 1"});
  EXPECT_EQ(SplitStatements(" ;; ; "), Statements{});
  EXPECT_EQ(SplitStatements(""), Statements{});
}

TEST(StatementSplit, LeavesSemicolonsInQuotesAlone) {
  EXPECT_EQ(SplitStatements("SELECT 'a;b', 'it''s;'; X"),
            (Statements{"SELECT 'a;b', 'it''s;'", "X"}));
  EXPECT_EQ(SplitStatements(R"(SELECT "a;""b"; X)"), (Statements{R"(SELECT "a;""b")", "X"}));
  EXPECT_EQ(SplitStatements(R"(SELECT E'a\';b', 'c\'; X)"),
            (Statements{R"(SELECT E'a\';b', 'c\')", "X"}));
  EXPECT_EQ(SplitStatements("SELECT $$a;b$$, $t$;$$;$t$; X"),
            (Statements{"SELECT $$a;b$$, $t$;$$;$t$", "X"}));
}

TEST(StatementSplit, TellsParametersFromDollarQuotes) {
  EXPECT_EQ(SplitStatements("SELECT $1; SELECT $2"), (Statements{"SELECT $1", "SELECT $2"}));
  EXPECT_EQ(SplitStatements("SELECT a$b; SELECT c$d"), (Statements{"SELECT a$b", "SELECT c$d"}));
}

TEST(StatementSplit, SkipsCommentsAndPiecesOfNothingElse) {
  EXPECT_EQ(SplitStatements("-- a; b\nSELECT 1; -- the end;\n/* ; /* ; */ ; */ ;"),
            Statements{"-- a; b\nSELECT 1"});
  EXPECT_EQ(SplitStatements("SELECT 1 /* ; */ + 2; -- only a comment"),
            Statements{"SELECT 1 /* ; */ + 2"});
}

TEST(StatementSplit, KeepsAnOpenQuoteInOnePiece) {
  EXPECT_EQ(SplitStatements("SELECT 'a; b"), Statements{"SELECT 'a; b"});
  EXPECT_EQ(SplitStatements("SELECT E'a\\"), Statements{"SELECT E'a\\"});
  EXPECT_EQ(SplitStatements("SELECT $x$ a; $y$"), Statements{"SELECT $x$ a; $y$"});
  EXPECT_EQ(SplitStatements("X; /* a /* b */ Y;"), (Statements{"X", "/* a /* b */ Y;"}));
}

TEST(StatementEnd, KnowsWhenATypedTextIsComplete) {
  EXPECT_TRUE(EndOf("SELECT 1;").terminated);
  EXPECT_TRUE(EndOf("SELECT 1; -- done").terminated);
  EXPECT_FALSE(EndOf("SELECT 1").terminated);
  EXPECT_FALSE(EndOf("SELECT ';").terminated);
  EXPECT_FALSE(EndOf("SELECT 1; /* open").terminated);
  EXPECT_FALSE(EndOf("SELECT 1; SELECT 2").terminated);
  EXPECT_TRUE(EndOf(" -- only words\n").blank);
  EXPECT_FALSE(EndOf("x").blank);
}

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
