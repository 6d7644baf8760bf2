// What is read from tokens is what the grammar makes of the same text, and the rest is left to it.
#include "sql/plain_insert.h"

#include <gtest/gtest.h>

#include "sql/query_parser.h"
#include "tree_text.h"

namespace kalamdb::sql {
namespace {

std::vector<Token> TokensOf(std::string_view sql) {
  std::vector<Token> tokens;
  EXPECT_TRUE(Lex(sql, &tokens).ok()) << sql;
  return tokens;
}

TEST(PlainInsert, IsWhatTheGrammarMakesOfIt) {
  for (const std::string_view sql : {
           "INSERT INTO t VALUES (1)",
           "insert into Ns.T (Id, \"B\", `c d`) values (1, 'x', NULL), (DEFAULT, 'it''s', '')",
           "INSERT INTO t VALUES (TRUE, false, null)",
           "INSERT INTO t VALUES (0, -0, 7, 007, -1, 2147483647, 2147483648, -2147483648)",
           "INSERT INTO t VALUES (9223372036854775807, -9223372036854775808, 9223372036854775808)",
           "INSERT INTO t VALUES (1.5, -1.50, .5, 5., -0.0, 123456789012345678901234567890.1)",
           "INSERT INTO t VALUES ( - /* minus */ 5 , 'a;b--c' ) -- done",
           "INSERT INTO t (name, type, key, value, text, timestamp) VALUES (1, 2, 3, 4, 5, 6)",
           "INSERT INTO t VALUES (1 -- one\r, 2 -- two\n)",
           "INSERT INTO t VALUES ('back\\slash', 'Ünï', ' ')",
       }) {
    const std::vector<Token> tokens = TokensOf(sql);
    const std::optional<Insert> plain = ParsePlainInsert(sql, tokens);
    ASSERT_TRUE(plain) << sql;
    Result<ParsedQuery> parsed = ParseQuery(sql, tokens);
    ASSERT_TRUE(parsed.ok()) << sql << parsed.status().message();
    EXPECT_EQ(TreeTextWithPlaces(*plain), TreeTextWithPlaces(std::get<Insert>(parsed->body)));
  }
}

TEST(PlainInsert, LeavesTheRestToTheGrammar) {
  for (const std::string_view sql : {
           "INSERT INTO t (a) VALUES ($1)",
           "INSERT INTO t VALUES (NOW())",
           "INSERT INTO t VALUES (1 + 1)",
           "INSERT INTO t VALUES (-'1')",
           "INSERT INTO t VALUES (1e3)",
           "INSERT INTO t VALUES (E'\\n')",
           "INSERT INTO t VALUES (X'00')",
           "INSERT INTO t VALUES ('a'\n'b')",
           "INSERT INTO t VALUES ('1'::INT)",
           "INSERT INTO t VALUES (1) RETURNING *",
           "INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING",
           "INSERT INTO t DEFAULT VALUES",
           "INSERT INTO t SELECT 1",
           "INSERT INTO t AS u VALUES (1)",
           "INSERT INTO t (U&\"a\") VALUES (1)",
           "INSERT INTO t (\"a\x01\") VALUES (1)",
           "INSERT INTO a.b.c VALUES (1)",
           "INSERT t VALUES (1)",
           "INSERT INTO t (a, A) VALUES (1, 2)",
           "INSERT INTO t () VALUES (1)",
           "INSERT INTO t VALUES ()",
           "INSERT INTO t VALUES (1,)",
           "INSERT INTO t VALUES (1),",
           "INSERT INTO select VALUES (1)",
           "INSERT INTO t (left) VALUES (1)",
           "INSERT INTO t (user) VALUES (1)",
       }) {
    EXPECT_FALSE(ParsePlainInsert(sql, TokensOf(sql))) << sql;
  }
}

}  // namespace
}  // namespace kalamdb::sql
