#include <gtest/gtest.h>

#include "tree_text.h"

namespace kalamdb::sql {
namespace {

std::string Subscription(std::string_view sql) {
  Result<SelectPtr> s = ParseSubscription(sql);
  if (s.ok()) return TreeText(**s);
  EXPECT_EQ(s.code(), ErrorCode::kInvalidSql) << sql;
  return "error: " + std::string(s.status().message());
}

TEST(Subscriptions, AcceptedShapes) {
  EXPECT_EQ(Subscription("SELECT * FROM ns.t"), "select * from ns.t");
  EXPECT_EQ(Subscription("select ID, t.Body from NS.\"T\" where room = 'x' and n > -1; -- marker"),
            "select id t.body from ns.t where (and (= room 'x') (> n -1))");
  EXPECT_EQ(Subscription("SELECT m.*, id AS ID FROM ns.t m WHERE m.a IN (1, 2)"),
            "select m.* id:id from ns.t as m where (in m.a 1 2)");
  EXPECT_EQ(Subscription("SELECT ns.t.a FROM ns.t WHERE _seq > 5 AND u = CURRENT_USER()"),
            "select ns.t.a from ns.t where (and (> _seq 5) (= u current_user()))");
}

TEST(Subscriptions, OnlyAQueryIsOne) {
  for (const char* sql :
       {"", ";", "SELECT * FROM a.t; SELECT 1", "SELECT * FROM a.t WHERE 'x", "SUBSCRIBE TO a.t",
        "SELECT * FROM a.t OPTIONS (last_rows = 1)",
        "SELECT * FROM a.t WHERE b OPTIONS (last_rows = 1)", "SELECT * INTO x FROM a.t",
        "SELECT a FROM a.t FOR UPDATE", "DELETE FROM a.t WHERE b"}) {
    EXPECT_TRUE(Subscription(sql).starts_with("error: ")) << sql;
  }
}

TEST(Subscriptions, OnlyPlainColumnsOfOneTableChooseRows) {
  for (const char* sql : {"SELECT * FROM t", "SELECT m.*, id AS ID FROM ns.t m WHERE m.a IN (1, 2)",
                          "SELECT ns.t.a FROM ns.t WHERE _seq > 5"}) {
    EXPECT_TRUE(ChoosesRows(**ParseSubscription(sql))) << sql;
  }
  for (const char* sql : {"SELECT * FROM a.t ORDER BY id",
                          "SELECT * FROM a.t LIMIT 1",
                          "SELECT * FROM a.t OFFSET 1",
                          "SELECT DISTINCT a FROM a.t",
                          "SELECT * FROM a.t, a.u",
                          "SELECT * FROM a.t JOIN a.u ON true",
                          "SELECT * FROM (SELECT * FROM a.t) s",
                          "SELECT 1",
                          "WITH x AS (SELECT 1) SELECT * FROM a.t",
                          "SELECT a FROM a.t GROUP BY a",
                          "SELECT a FROM a.t HAVING true",
                          "SELECT a FROM a.t UNION SELECT a FROM a.u",
                          "SELECT a FROM a.t WINDOW w AS ()",
                          "SELECT a FROM a.t WHERE a IN (SELECT 1)",
                          "SELECT a FROM a.t WHERE NOT EXISTS (SELECT 1)",
                          "SELECT a FROM a.t WHERE CASE WHEN (SELECT true) THEN true END",
                          "SELECT a FROM a.t WHERE row_number() OVER () = 1",
                          "SELECT _SEQ FROM a.t",
                          "SELECT *, _deleted FROM a.t",
                          "SELECT a + 1 FROM a.t",
                          "SELECT a AS b FROM a.t",
                          "SELECT x.a FROM a.t",
                          "SELECT * EXCEPT (a) FROM a.t",
                          "SELECT t.a FROM a.t x"}) {
    const Result<SelectPtr> select = ParseSubscription(sql);
    ASSERT_TRUE(select.ok()) << sql;
    EXPECT_FALSE(ChoosesRows(**select)) << sql;
  }
}

TEST(SubscribeToStatement, TableForm) {
  Result<SubscribeTo> s = ParseAs<SubscribeTo>(
      "SUBSCRIBE TO Ns.T WHERE a = 'OPTIONS (' AND options = 1 OPTIONS (last_rows = 10, "
      "batch_size=5, from_seq_id = 123456789012345678)");
  ASSERT_TRUE(s.ok()) << s.status().message();
  EXPECT_EQ(s->query, "SELECT * FROM Ns.T WHERE a = 'OPTIONS (' AND options = 1");
  EXPECT_EQ(s->name.schema + "." + s->name.table, "ns.t");
  EXPECT_EQ(s->options_json, "{\"last_rows\":10,\"batch_size\":5,\"from\":123456789012345678}");
}

TEST(SubscribeToStatement, SelectForm) {
  Result<SubscribeTo> s = ParseAs<SubscribeTo>("SUBSCRIBE TO SELECT a FROM t WHERE b > 1");
  ASSERT_TRUE(s.ok());
  EXPECT_EQ(s->query, "SELECT a FROM t WHERE b > 1");
  EXPECT_EQ(s->name.schema, "");
  EXPECT_EQ(s->options_json, "");
}

TEST(SubscribeToStatement, Errors) {
  EXPECT_EQ(
      ErrorText("SUBSCRIBE TO t FOR UPDATE"),
      "Invalid subscription query: Invalid SQL: Subscription query does not support FOR UPDATE.");
  EXPECT_EQ(ErrorText("SUBSCRIBE TO t OPTIONS last_rows = 1"),
            "OPTIONS clause must be wrapped in parentheses, e.g., OPTIONS (last_rows=10)");
  EXPECT_EQ(ErrorText("SUBSCRIBE TO t OPTIONS (x = 1)"),
            "Unknown subscription option: 'x'. Valid options are: last_rows, batch_size, from");
  EXPECT_EQ(ErrorText("SUBSCRIBE TO t OPTIONS (last_rows = x)"), "Invalid last_rows value: x");
  EXPECT_EQ(ErrorText("SUBSCRIBE TO t OPTIONS (last_rows)"),
            "Invalid option format: 'last_rows'. Expected key=value");
  EXPECT_TRUE(ErrorText("SUBSCRIBE TO").starts_with("sql parser error: Expected"));
}

}  // namespace
}  // namespace kalamdb::sql
