// EXECUTE AS USER, and what the dialect has not.
#include <gtest/gtest.h>

#include "tree_text.h"

namespace kalamdb::sql {
namespace {

TEST(Classification, LaterFeaturesAreNamed) {
  const std::pair<const char*, const char*> cases[] = {
      {"CREATE TOPIC a.b TYPE a.t", "CREATE TOPIC ... TYPE"},
      {"CREATE TEMPORARY VIEW v AS SELECT 1", "CREATE TEMPORARY VIEW"},
      {"CREATE OR REPLACE FUNCTION a.f() RETURNS INT LANGUAGE JAVASCRIPT AS $$ a; b $$",
       "CREATE FUNCTION"},
      {"CALL a.p(1)", "CALL"},
      {"GRANT EXECUTE ON FUNCTION f TO user", "GRANT"},
      {"DESCRIBE SELECT 1", "DESCRIBE of a query"},
  };
  for (const auto& [sql, what] : cases) {
    Result<Unsupported> u = ParseAs<Unsupported>(sql);
    ASSERT_TRUE(u.ok()) << sql << ": " << u.status().message();
    EXPECT_EQ(u->what, what) << sql;
  }
  EXPECT_EQ(ErrorText("CREATE MATERIALIZED VIEW v AS SELECT 1"),
            "MATERIALIZED VIEWS are not supported yet");
  EXPECT_TRUE(ErrorText("CLUSTER CLEAR").starts_with("CLUSTER CLEAR is not needed"));
  EXPECT_TRUE(ErrorText("CLUSTER REMOVE").contains("the number of a node"));
  EXPECT_TRUE(ErrorText("CLUSTER STATUS").starts_with("CLUSTER LIST is a CLI-only command"));
  EXPECT_EQ(ErrorText("EXPORT USER DATA now"), "Unexpected tokens after EXPORT USER DATA: 'now'");
}

TEST(Classification, WhatTheDialectLacksIsTold) {
  for (const char* sql : {"VALUES (1)", "TABLE t", "CREATE DATABASE x", "VACUUM",
                          "COPY t FROM '/etc/passwd'", "CREATE TEMP TABLE t (a INT)", "LISTEN x",
                          "PREPARE p AS SELECT 1", "DO $$ $$", "LOAD 'x'"}) {
    EXPECT_EQ(ErrorText(sql), fmt::format("Unsupported statement type: {}", sql));
  }
  for (const char* sql : {"ATTACH 'x'", "PRAGMA x", "INSTALL httpfs", "FROM t", "'a'", "1", "()"}) {
    EXPECT_TRUE(ErrorText(sql).starts_with("sql parser error: ")) << sql << ": " << ErrorText(sql);
  }
  EXPECT_LT(ErrorText("VALUES ('" + std::string(100000, 'x') + "')").size(), 400u);
}

TEST(Classification, NothingIsNoStatement) {
  for (const char* sql : {"", " ", ";", "-- x", "/* */"}) {
    EXPECT_EQ(ParseStatement(sql).code(), ErrorCode::kInvalidSql) << sql;
  }
}

TEST(ExecuteAsUser, WrapsOneStatement) {
  for (const char* sql :
       {"EXECUTE AS USER 'Bob' (SELECT 1)", "execute  as\nuser \"Bob\" ( SELECT 1 ) ;",
        "EXECUTE AS USER Bob(SELECT 1)", "EXECUTE AS USER Bob (SELECT 1)"}) {
    Result<Statement> s = ParseStatement(sql);
    ASSERT_TRUE(s.ok()) << sql << ": " << s.status().message();
    EXPECT_EQ(s->execute_as->user, "Bob");
    EXPECT_EQ(TreeText(*std::get<SelectPtr>(s->body)), "select 1");
  }
  EXPECT_EQ(ParseStatement("EXECUTE AS USER a.b-c@d (SELECT (1))")->execute_as->user, "a.b-c@d");
  EXPECT_EQ(ParseStatement("EXECUTE AS USER 'o''x' (SELECT 1)")->execute_as->user, "o'x");
  EXPECT_EQ(ParseStatement("EXECUTE AS USER 'a' (SELECT $2)")->max_param, 2);
}

TEST(ExecuteAsUser, MalformedWrappers) {
  const std::pair<const char*, const char*> cases[] = {
      {"EXECUTE AS USER", "username cannot be empty"},
      {"EXECUTE AS USER '' (SELECT 1)", "username cannot be empty"},
      {"EXECUTE AS USER (SELECT 1)", "username cannot be empty"},
      {"EXECUTE AS USER 'a (SELECT 1)", "username quote was not closed"},
      {"EXECUTE AS USER 'a' SELECT 1", "must wrap SQL in parentheses"},
      {"EXECUTE AS USER 'a'", "must wrap SQL in parentheses"},
      {"EXECUTE AS USER 'a' (SELECT 1", "missing closing ')'"},
      {"EXECUTE AS USER 'a' ()", "requires a non-empty inner SQL statement"},
      {"EXECUTE AS USER 'a' ( -- x\n )", "requires a non-empty inner SQL statement"},
      {"EXECUTE AS USER 'a' (SELECT 1) SELECT 2", "must contain exactly one wrapped SQL statement"},
      {"EXECUTE AS USER 'a' (SELECT 1; SELECT 2)", "can only wrap a single SQL statement"},
      {"EXECUTE AS USER '../x' (SELECT 1)", "username must not contain '..'"},
      {"EXECUTE AS USER 'a/b' (SELECT 1)", "username must not contain a slash or backslash"},
  };
  for (const auto& [sql, problem] : cases) {
    Result<Statement> s = ParseStatement(sql);
    EXPECT_EQ(s.code(), ErrorCode::kInvalidInput) << sql;
    EXPECT_EQ(s.status().message(), fmt::format("EXECUTE AS USER {}", problem)) << sql;
  }
  EXPECT_EQ(ParseStatement("EXECUTE AS USER a (EXECUTE AS USER b (SELECT 1))").code(),
            ErrorCode::kInvalidSql);
}

TEST(ExecuteAsUser, ErrorsInsideAreLocatedInTheWholeText) {
  EXPECT_EQ(ErrorText("EXECUTE AS USER a (SELECT x y z)"),
            "sql parser error: syntax error at or near \"z\" at Line: 1, Column: 31");
}

}  // namespace
}  // namespace kalamdb::sql
