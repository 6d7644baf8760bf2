// What DuckDB is not given because it could not be stopped in it, and what its texts may take.
#include "analytics_fixture.h"
#include "base/process_memory.h"
#include "duckdb_sql/planning_size.h"

namespace kalamdb::query {
namespace {

std::string Repeated(std::string_view text, size_t times) {
  std::string out;
  for (size_t i = 0; i < times; ++i) out += text;
  return out;
}

// "SELECT count(*) FROM rooms t0 JOIN rooms t1 ON t1.id = t0.id ..."
std::string Joined(size_t tables) {
  std::string sql = "SELECT count(*) FROM rooms t0";
  for (size_t i = 1; i < tables; ++i) sql += fmt::format(" JOIN rooms t{0} ON t{0}.id = t0.id", i);
  return sql;
}

class PlanningBoundsTest : public AnalyticsTest {
 protected:
  void ExpectRefused(const std::string& sql, std::string_view reason) {
    const Status status = Refused(sql);
    EXPECT_EQ(status.code(), ErrorCode::kInvalidSql);
    EXPECT_NE(status.message().find(reason), std::string::npos) << status.message();
    EXPECT_FALSE(engine_->loaded()) << "DuckDB was asked to plan it";
  }
};

TEST_F(PlanningBoundsTest, ColumnsThatDoubleAreRefused) {
  std::string sql = "WITH c0 AS (SELECT 1 AS a, 2 AS b)";
  for (int i = 1; i < 18; ++i) {
    sql += fmt::format(", c{0} AS (SELECT * FROM c{1} x, c{1} y)", i, i - 1);
  }
  ExpectRefused(sql + " SELECT * FROM c17", "");
  ExpectRefused("SELECT a.*, b.* FROM (SELECT " + Repeated("1, ", 999) + "1) a, (SELECT " +
                    Repeated("1, ", 999) + "1) b",
                "1600");
}

TEST_F(PlanningBoundsTest, ManyTablesAreRefused) {
  ExpectRefused(Joined(analytics::kMaxJoinedTables + 1), "joins more than 48 tables");
  std::string sql = "SELECT 1 FROM rooms";
  for (size_t i = 0; i < analytics::kMaxTables; ++i) sql += " UNION ALL SELECT 1 FROM rooms";
  ExpectRefused(sql, "reads more than 200 tables");
}

TEST_F(PlanningBoundsTest, DeepAndLongExpressionsAreRefused) {
  const auto depth = static_cast<size_t>(analytics::kMaxExpressionDepth);
  ExpectRefused("SELECT " + Repeated("upper(", depth) + "'a'" + Repeated(")", depth),
                "nested too deeply");
  const auto subqueries = static_cast<size_t>(analytics::kMaxSubqueryDepth) + 1;
  ExpectRefused("SELECT " + Repeated("(SELECT max(id) + ", subqueries) + "1" +
                    Repeated(" FROM rooms)", subqueries),
                "Subqueries are nested too deeply");
  ExpectRefused("SELECT a.id = 1" + Repeated(" OR a.id = 2", analytics::kMaxOperations) +
                    " FROM rooms a, rooms b",
                "more than 5000 operators");
}

TEST_F(PlanningBoundsTest, WhatLiesWithinIsAnswered) {
  EXPECT_EQ(One(Joined(12)), R"("3")");
  EXPECT_EQ(One("SELECT count(*) FROM (SELECT a.*, b.* FROM rooms a, rooms b) x"), R"("9")");
}

TEST_F(AnalyticsTest, TextsInVectorsCountAsMemory) {
  const uint64_t before = ReadAnonymousBytes();
  for (const char* sql :
       {"SELECT max(length(repeat('x', 16000000) || i)) FROM generate_series(1, 3000) s(i)",
        "SELECT length(string_agg(repeat('x', 100000), ',')) FROM generate_series(1, 100000) "
        "s(i)"}) {
    const Status status = Refused(sql);
    EXPECT_EQ(status.message(), "Query memory limit exceeded") << sql;
    EXPECT_EQ(status.code(), ErrorCode::kLimit) << sql;
  }
  EXPECT_EQ(One("SELECT count(*) FROM rooms a, rooms b"), R"("9")");
  EXPECT_LT(ReadAnonymousBytes(), before + analytics::AnalyticsOptions().memory_limit_bytes);
}

TEST_F(AnalyticsTest, FunctionsThatCannotBeStoppedTakeBoundedTexts) {
  EXPECT_EQ(One("SELECT levenshtein('kitten', 'sitting')"), "3");
  for (const char* sql :
       {"SELECT levenshtein(repeat('a', 100000), repeat('b', 100000))",
        "SELECT regexp_replace(repeat('a', 1000000), 'a', repeat('b', 1000), 'g')",
        // One long text in every row.
        "SELECT max(md5(a.v)) FROM (SELECT repeat('a', 4000000) AS v) a, "
        "generate_series(1, 2000) s(i)"}) {
    const ErrorCode code = Refused(sql).code();
    EXPECT_TRUE(code == ErrorCode::kExecution || code == ErrorCode::kLimit) << sql;
  }
}

TEST_F(AnalyticsTest, TextsThatCanBeStoppedBetweenRowsMayBeLong) {
  Change("INSERT INTO notes (id, body) VALUES (100, repeat('long text ', 10000))");
  // 200 MB in one step of rows.
  EXPECT_EQ(One("SELECT max(length(a.body)), count(*) FILTER (WHERE a.body LIKE '%g text ') FROM "
                "notes a, generate_series(1, 2048) s(i) WHERE a.id = 100"),
            R"(100000 "2048")");
}

TEST_F(AnalyticsTest, FunctionsOfArraysTakeSoManyElements) {
  const std::string big = "(SELECT array_agg(i) AS a FROM generate_series(1, 1000000) s(i)) x";
  EXPECT_EQ(One("SELECT cardinality(array_sort(a)), array_max(a), 7 = ANY (a) FROM " + big),
            R"(1000000 "1000000" true)");
  for (const char* call : {"array_max(array_sort(a))", "array_max(array_distinct(a))",
                           "array_position(a, 1000000)", "array_max(a)", "a @> a", "0 = ANY (a)"}) {
    const Status status =
        Refused(fmt::format("SELECT count({}) FROM {}, generate_series(1, 2048) g", call, big));
    EXPECT_EQ(status.code(), ErrorCode::kLimit) << call << ": " << status.message();
  }
}

TEST_F(AnalyticsTest, ComparingWithAnArrayKnowsNull) {
  EXPECT_EQ(One("SELECT 1 = ANY (array_agg(i)), 9 = ANY (array_agg(i)), 9 > ALL (array_agg(i)), "
                "2 < ANY (array_agg(i)) FROM generate_series(1, 3) s(i)"),
            "true false true true");
  EXPECT_EQ(One("SELECT 10 = ANY (array_agg(n)), 11 = ANY (array_agg(n)), 5 < ALL (array_agg(n)), "
                "15 < ALL (array_agg(n)), NULL = ANY (array_agg(n)) FROM notes"),
            "true null null false null");
}

TEST_F(AnalyticsTest, AggregatesKeepSoManyValues) {
  EXPECT_EQ(One("SELECT median(i) FILTER (WHERE i < 4) FROM generate_series(1, 100000) s(i)"),
            "2.0");
  EXPECT_EQ(Refused("SELECT median(i) FROM generate_series(1, 100000000) s(i)").message(),
            "Query memory limit exceeded");
}

}  // namespace
}  // namespace kalamdb::query
