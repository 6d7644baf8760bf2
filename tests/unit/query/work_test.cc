// Statements are paid for where others wait: on a thread with a budget, and in the writer.
#include <thread>

#include "catalog/changes.h"
#include "query_fixture.h"

namespace kalamdb::query {
namespace {

// Hours of work for a search that is not linear, seconds for one that is.
constexpr const char* kExpensive = "strpos(repeat('a', 16000000), repeat('a', 8000000) || 'b')";

class WorkTest : public QueryTest {
 protected:
  WorkTest() {
    Create("CREATE TABLE app.t (id BIGINT PRIMARY KEY, n INT, v TEXT) WITH (TYPE='USER')");
    Change("INSERT INTO t (id, n, v) VALUES (1, 1, 'a'), (2, 2, 'b')");
  }
  // What a thread with a budget of about a millisecond says.
  ErrorCode Inline(const std::string& text) {
    budget_ = 1 << 20;
    const ErrorCode code = Run(text).status.code();
    budget_ = 0;
    return code;
  }
};

TEST_F(WorkTest, ExpensiveExpressionsAskForAWorkerWhereverTheyStand) {
  const std::string e = kExpensive;
  for (const std::string& text : std::initializer_list<std::string>{
           "SELECT " + e, "SELECT n FROM t WHERE id = 1 AND n = " + e,
           "SELECT n FROM t WHERE id = " + e, "SELECT id FROM t WHERE n > " + e,
           "SELECT id FROM t ORDER BY n + " + e, "SELECT max(" + e + ") FROM t",
           "SELECT id FROM t LIMIT " + e, "INSERT INTO t (id, n) VALUES (3, " + e + ")",
           "UPDATE t SET n = " + e + " WHERE n = 1", "DELETE FROM t WHERE n = " + e,
           "SELECT id FROM t WHERE repeat(v, 9000000) ~ 'a+b'"}) {
    EXPECT_EQ(Inline(text), ErrorCode::kNeedsWorker) << text;
  }
  EXPECT_EQ(Inline("SELECT upper(v), n + 1 FROM t WHERE v LIKE 'a%'"), ErrorCode::kOk);
}

TEST_F(WorkTest, PlanningHasABudgetToo) {
  std::string patterns = "SELECT id FROM t WHERE v ~ '(?:(?:ab){255}){7}'";
  WorkMeter work(nullptr, 1 << 20, ErrorCode::kNeedsWorker);
  const auto plan = [&](const std::string& text) {
    Result<sql::Statement> parsed = sql::ParseStatement(text);
    EXPECT_TRUE(parsed.ok());
    PlanOptions options = Options();
    options.work = &work;
    return PlanSelect(*std::get<sql::SelectPtr>(parsed->body), sources_, nullptr, options).code();
  };
  EXPECT_EQ(plan(patterns), ErrorCode::kOk);
  for (int i = 0; i < 50; ++i) patterns += " OR v ~ '(?:(?:ab){255}){7}'";
  EXPECT_EQ(plan(patterns), ErrorCode::kNeedsWorker);
}

TEST_F(WorkTest, AShortTextCannotGrowIntoAnEndlessExpression) {
  std::string nested = "(n = 1)";
  for (int i = 0; i < 60; ++i) nested = "(" + nested + " BETWEEN SYMMETRIC NULL AND true)";
  EXPECT_EQ(
      Error("SELECT " + nested + " FROM t"),
      "Unsupported SQL: comparisons of rows and BETWEEN SYMMETRIC nested more than 4 levels deep");
}

// What one statement does in the writer must not keep the others waiting: it is decided outside.
TEST_F(WorkTest, TheWriterEvaluatesOnlyWhatIsSoonDone) {
  const std::string e = "length(repeat(v, 4000000) || repeat(v, 4000000))";
  Answer updated = Run("UPDATE t SET n = " + e + " WHERE id = 1");
  EXPECT_TRUE(updated.status.ok()) << updated.status.message();
  EXPECT_EQ(updated.changed, 1u);
  EXPECT_EQ(updated.prepared, 2);
  EXPECT_EQ(Query("SELECT n FROM t WHERE id = 1"), Rows{"8000000"});

  Answer upserted =
      Run("INSERT INTO t (id, n) VALUES (1, 1), (5, 5) ON CONFLICT (id) DO UPDATE SET n = " + e +
          " + 1 RETURNING id, n");
  EXPECT_TRUE(upserted.status.ok()) << upserted.status.message();
  EXPECT_EQ(upserted.prepared, 2);
  EXPECT_EQ(upserted.rows, (Rows{R"("1" 8000001)", R"("5" 5)"}));

  Answer deleted = Run("DELETE FROM t WHERE id IN (1, 2) AND " + e + " = 8000000 AND v = 'a'");
  EXPECT_EQ(deleted.prepared, 2);
  EXPECT_EQ(deleted.changed, 1u);
  EXPECT_EQ(Query("SELECT id FROM t"), (Rows{R"("2")", R"("5")"}));

  Answer cheap = Run("UPDATE t SET n = n + length(v) WHERE id = 2");
  EXPECT_EQ(cheap.prepared, 1) << "decided in the writer";
}

TEST_F(WorkTest, AThreadWithABudgetPaysForTheMutationsThatItDecides) {
  in_transaction_ = true;
  const std::string e = "length(repeat(t.v, 4000000))";
  for (const std::string& text :
       {"UPDATE t SET n = " + e + " WHERE id = 1", "DELETE FROM t WHERE id = 1 AND " + e + " = 0",
        "INSERT INTO t (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET n = " + e}) {
    EXPECT_EQ(Inline(text), ErrorCode::kNeedsWorker) << text;
    EXPECT_TRUE(Run(text).status.ok()) << text;
  }
  EXPECT_EQ(Inline("UPDATE t SET n = n + 1 WHERE id = 1"), ErrorCode::kOk);
}

TEST_F(WorkTest, ARowThatIsReadCostsItsBytesAlsoIfNothingIsDoneToIt) {
  Change("UPDATE t SET v = repeat('x', 2000000) WHERE id > 0");
  Change("DELETE FROM t WHERE id = 2");
  in_transaction_ = true;
  EXPECT_EQ(Inline("INSERT INTO t (id) VALUES (1) ON CONFLICT DO NOTHING"),
            ErrorCode::kNeedsWorker);
  EXPECT_EQ(Inline("DELETE FROM t WHERE id = 2"), ErrorCode::kNeedsWorker);
  EXPECT_EQ(Inline("DELETE FROM t WHERE id = 3"), ErrorCode::kOk);
}

TEST_F(WorkTest, WhatWasDecidedOutsideHoldsForThatVersionOnly) {
  int calls = 0;
  // Before the writer refuses, before the decided write, and never again.
  std::function<void()> change = [&] {
    ++calls;
    shard::Command command;
    Result<sql::Statement> parsed = sql::ParseStatement("UPDATE t SET v = 'aa' WHERE id = 1");
    command.rows = PlanUpdate(std::get<sql::Update>(parsed->body), sources_, nullptr, Options())
                       .Take()
                       ->Prepare(RunContext{.user = user_, .role = role_})
                       .Take()
                       .rows;
    EXPECT_TRUE(executor_->Execute(std::move(command)).status.ok());
  };
  between_ = [&] { between_ = change; };
  const Answer answer = Run("UPDATE t SET n = length(repeat(v, 2000000)) WHERE id = 1");
  EXPECT_TRUE(answer.status.ok()) << answer.status.message();
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(answer.prepared, 3);
  EXPECT_EQ(Query("SELECT n, v FROM t WHERE id = 1"), Rows{R"(4000000 "aa")"});
}

TEST_F(WorkTest, BytesThatAStatementWritesAreBoundedByEveryWay) {
  std::string insert = "INSERT INTO t (id, n) VALUES (100, 0)";
  std::string keys = "100";
  for (int i = 101; i < 110; ++i) {
    insert += fmt::format(", ({}, 0)", i);
    keys += fmt::format(", {}", i);
  }
  Change(insert);
  const std::string refused =
      "The statement writes more than 67108864 bytes (execution.max_write_bytes)";
  const std::string large = "repeat('x', 8000000)";
  EXPECT_EQ(Error("UPDATE t SET v = " + large + " WHERE id IN (" + keys + ")"), refused);
  EXPECT_EQ(Error("UPDATE t SET v = " + large + " WHERE id >= 100"), refused);
  std::string rows = "(100, " + large + ")";
  for (int i = 101; i < 110; ++i) rows += fmt::format(", ({}, {})", i, large);
  EXPECT_EQ(Error("INSERT INTO t (id, v) VALUES " + rows +
                  " ON CONFLICT (id) DO UPDATE SET v = excluded.v"),
            refused);
  EXPECT_EQ(Query("SELECT count(v) FROM t WHERE id >= 100"), Rows{R"("0")"});
}

TEST_F(WorkTest, RowsHaveAWidth) {
  std::string list = "1";
  for (int i = 1; i < 1600; ++i) list += ",1";
  EXPECT_TRUE(Run("SELECT " + list).status.ok());
  EXPECT_EQ(Error("SELECT " + list + ",1"), "A select list can have 1600 columns, not 1601");
  EXPECT_EQ(Error("INSERT INTO t VALUES (" + list + ",1)"),
            "A row of VALUES can have 1600 columns, not 1601");
  std::string stars = "SELECT *";
  for (int i = 0; i < 400; ++i) stars += ",*";
  // The stars after the limit are not expanded.
  EXPECT_EQ(Error(stars + " FROM t"), "A select list can have 1600 columns, not 1605");
  catalog::TableInfo info;
  info.ns = "app";
  info.name = "wide";
  std::vector<Column> columns(1601);
  for (size_t i = 0; i < columns.size(); ++i) {
    columns[i].name = fmt::format("c{}", i);
    columns[i].type = DataType::Of(TypeKind::kInt);
  }
  catalog::TablePtr created;
  EXPECT_EQ(catalog::PrepareCreateTable(*catalog_, info, columns, &created).status().message(),
            "A table can have 1600 columns, not 1601");
}

}  // namespace
}  // namespace kalamdb::query
