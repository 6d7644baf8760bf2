// Requests through the whole engine: where they run, and when they are tried again.
#include "binder/virtual_table.h"
#include "engine_fixture.h"

namespace kalamdb::engine {
namespace {

using EngineTest = EngineFixture;

TEST_F(EngineTest, ARequestWhoseAccountChangedWhileItWaitedHasNotRun) {
  auth::User demoted;
  demoted.id = user_;
  demoted.role = Role::kUser;
  ASSERT_TRUE(users().Create(std::move(demoted)).ok());
  const Reply reply = AskWorker("SELECT n FROM t");
  EXPECT_EQ(reply.status.reason(), Reason::kAccountChanged);
  EXPECT_FALSE(reply.running);
}

TEST_F(EngineTest, AnIoThreadAndAWorkerGiveTheSameAnswers) {
  const struct {
    const char* sql;
    Results results;  // none: it fails
    SqlRequest request = {};
  } kSteps[] = {
      {"INSERT INTO t VALUES (1, 10), (2, 20)", {"changed 2"}},
      {"INSERT INTO t VALUES (1, 0)", {}},
      {"INSERT INTO t VALUES ($1, 30) RETURNING n", {"\"30\""}, {.params = {Int(3)}}},
      {"UPDATE t SET n = n + 1 WHERE id = 1", {"changed 1"}},
      {"UPDATE t SET n = 1 / (n - 20) WHERE id = 2", {}},
      {"DELETE FROM t WHERE n > 25", {"changed 1"}},
      {"DELETE FROM t WHERE id = 1", {}, {.read_only = true}},
      {"INSERT INTO t VALUES (4, 40); INSERT INTO t VALUES (5, 50)",
       {"changed 2"},
       {.atomic = true}},
      {"BEGIN; DELETE FROM t WHERE id > 3; SELECT count(*) FROM t; COMMIT",
       {"Transaction started", "\"2\"", "Transaction committed", "changed 2"}},
      {"SELECT n FROM t ORDER BY n DESC", {"\"20\"", "\"11\""}},
  };
  for (const auto& step : kSteps) {
    SCOPED_TRACE(step.sql);
    user_ = "ann";
    const Reply here = Ask(step.sql, step.request);
    user_ = "bob";  // has rows of his own
    const Reply there = AskWorker(step.sql, step.request);
    EXPECT_FALSE(here.on_worker);
    EXPECT_TRUE(there.on_worker);
    EXPECT_EQ(here.results, step.results);
    EXPECT_EQ(there.results, step.results);
    EXPECT_EQ(here.status.ok(), !step.results.empty()) << here.status.message();
    EXPECT_EQ(here.status.code(), there.status.code());
    EXPECT_EQ(here.status.message(), there.status.message());
  }
}

TEST_F(EngineTest, AWriteThatIsSentBackMovesToAWorkerAndTakesEffectOnce) {
  Change("INSERT INTO t VALUES (1, 0)");
  commits_.refusals = {ErrorCode::kRetry, ErrorCode::kDecideOutside, ErrorCode::kRetry};
  const Reply reply = Ask("UPDATE t SET n = n + 1 WHERE id = 1");
  EXPECT_EQ(reply.results, Results{"changed 1"});
  EXPECT_TRUE(reply.on_worker);
  EXPECT_EQ(commits_.submitted, 4);
  EXPECT_EQ(Query("SELECT n FROM t"), Results{"\"1\""});
}

TEST_F(EngineTest, AWriteThatIsAlwaysSentBackEndsAsAConflict) {
  commits_.refusals.assign(1000, ErrorCode::kRetry);
  EXPECT_EQ(Ask("INSERT INTO t VALUES (1, 0)").status.code(), ErrorCode::kConflict);
  EXPECT_FALSE(commits_.refusals.empty());
}

TEST_F(EngineTest, AnExceptionIsReportedForItsStatement) {
  const std::string block = "BEGIN; SELECT 1; SELECT 2 AS throws; SELECT 3; COMMIT";
  for (const Reply& reply : {Ask(block), AskWorker(block)}) {
    EXPECT_EQ(reply.status.code(), ErrorCode::kInternal);
    EXPECT_EQ(reply.failed_statement, 3U);
  }
  EXPECT_EQ(Ask("BEGIN; INSERT INTO t VALUES (1, 0); COMMIT; SELECT 1 AS throws").status.code(),
            ErrorCode::kOutcomeUnknown);
}

TEST_F(EngineTest, AReadOnlyRequestMayReadInATransaction) {
  EXPECT_EQ(Ask("BEGIN; SELECT 1; COMMIT", {.read_only = true}).results.size(), 3U);
  const std::string id =
      Ask("SELECT 1", {.read_only = true, .begins_transaction = true}).transaction;
  EXPECT_TRUE(Ask("COMMIT", {.read_only = true, .transaction = id}).status.ok());
}

TEST_F(EngineTest, AReadOnlyRequestChangesNothingThroughATransaction) {
  const std::string insert = "INSERT INTO t VALUES (1, 0)";
  const auto begin = [&] { return Ask(insert, {.begins_transaction = true}).transaction; };
  for (const Reply& reply : {
           Ask("BEGIN; " + insert + "; COMMIT", {.read_only = true}),
           Ask("BEGIN READ WRITE; " + insert + "; COMMIT", {.read_only = true}),
           Ask("BEGIN; COMMIT; " + insert, {.read_only = true}),
           Ask("BEGIN; " + insert, {.read_only = true, .begins_transaction = true}),
           Ask("COMMIT", {.read_only = true, .transaction = begin()}),
           AskWorker("COMMIT", {.read_only = true, .transaction = begin()}),
       }) {
    EXPECT_EQ(reply.status.reason(), Reason::kReadOnlyTransaction) << reply.status.message();
  }
  EXPECT_EQ(commits_.submitted, 0);
  // As after SET TRANSACTION READ ONLY.
  EXPECT_TRUE(
      Ask("COMMIT", {.dialect = sql::Dialect::kPostgres, .read_only = true, .transaction = begin()})
          .status.ok());
  EXPECT_EQ(commits_.submitted, 1);
}

TEST_F(EngineTest, ArraysOfDifferentElementsShareNoPlan) {
  struct Counting final : Translator {
    Result<Use> Translate(const Input&, sql::Statement*) const override {
      ++parsed;
      return Use::kAgain;
    }
    mutable int parsed = 0;
  };
  const auto translator = std::make_shared<Counting>();
  for (const TypeKind element : {TypeKind::kText, TypeKind::kText, TypeKind::kBigInt}) {
    const DataType array = DataType::ListOf(DataType::Of(element));
    EXPECT_TRUE(Ask("SELECT 1", {.translator = translator, .declared = {array}}).status.ok());
  }
  EXPECT_EQ(translator->parsed, 2);
}

TEST_F(EngineTest, AFailureNamesItsStatementWhetherOrNotThePlanWasCached) {
  const std::string select = "SELECT 1 / n FROM t WHERE id = 1";
  Change("INSERT INTO t VALUES (1, 0)");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Ask(" ; " + select + " ;\n").failed_text, select);
    EXPECT_EQ(cache().entries(), 1u);
  }
}

TEST_F(EngineTest, TheCacheCountsWhatAPlanHoldsBesideItsText) {
  Create("CREATE TABLE app.w (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE='USER')");
  constexpr size_t kLong = 4000;
  ASSERT_TRUE(Ask("SELECT 1").status.ok());
  const auto bytes = [&](std::string sql, size_t length) {
    sql.replace(sql.find('@'), 1, "'" + std::string(length, 'x') + "'");
    cache().Trim(0, /*all=*/true);
    EXPECT_EQ(Ask(sql, {.params = {Int(length)}}).status.message(), "");
    EXPECT_EQ(cache().entries(), 1u);
    return cache().bytes();
  };
  for (const char* sql : {
           "INSERT INTO w VALUES ($1, @)",
           "INSERT INTO w VALUES ($1, '') ON CONFLICT (id) DO UPDATE SET v = @",
           "INSERT INTO w VALUES ($1, '') ON CONFLICT (id) DO UPDATE SET v = '' WHERE w.v = @",
           "SELECT v || @ AS x FROM w WHERE id = $1",
           "SELECT id FROM w WHERE id > $1 AND v || 'y' = @",
           "UPDATE w SET v = @ WHERE id = $1",
           "UPDATE w SET v = '' WHERE id > $1 AND v || 'y' = @",
           "DELETE FROM w WHERE id = $1 RETURNING v || @ AS x",
       }) {
    SCOPED_TRACE(sql);
    // The constant is in the key once, and in the plan again.
    EXPECT_GT(bytes(sql, kLong), bytes(sql, 1) + kLong * 3 / 2);
  }
}

// The table system.numbers, with the one row 7. Its first scans fail with the codes in `failures`.
class FailingTable final : public query::VirtualTable, public query::VirtualTables {
 public:
  FailingTable() {
    std::vector<Column> columns(1);
    columns[0].id = 1;
    columns[0].name = "n";
    columns[0].type = DataType::Of(TypeKind::kBigInt);
    schema_ = std::make_shared<const Schema>(1, std::move(columns));
  }
  const SchemaPtr& schema() const override { return schema_; }
  std::string_view ns() const override { return "system"; }
  std::string_view name() const override { return "numbers"; }
  bool admin_only() const override { return false; }
  Status Scan(catalog::Catalog*, std::string_view, Role,
              const std::function<bool(std::span<const Datum>)>& emit) const override {
    if (scans < failures.size()) return {failures[scans++], "the scan failed"};
    const Datum cells[] = {Datum::BigInt(7)};
    emit(cells);
    return {};
  }
  std::shared_ptr<const VirtualTable> Find(std::string_view,
                                           std::string_view table) const override {
    if (table != name()) return nullptr;
    return {std::shared_ptr<const VirtualTable>(), this};
  }

  std::vector<ErrorCode> failures;
  mutable size_t scans = 0;

 private:
  SchemaPtr schema_;
};

// An analytical engine whose every run lacks memory.
class StarvedEngine final : public query::AnalyticalEngine, public query::SelectPlan {
 public:
  Result<query::SelectPlanPtr> Plan(const sql::Select&, const query::Sources&,
                                    const query::PlanOptions&) override {
    return query::SelectPlanPtr(query::SelectPlanPtr(), this);
  }
  int64_t ReleaseIfIdle(int64_t) override { return 0; }
  size_t memory_bytes() const override { return 0; }
  Status Run(const query::RunContext&, query::ResultSink&, bool*) const override {
    return LimitExceeded("no memory", Reason::kQueryMemory);
  }
  const std::vector<query::ResultColumn>& columns() const override { return columns_; }
  std::vector<query::ResultColumn> ExpectedColumns() const override { return {{"n", DataType()}}; }
  bool analytical() const override { return true; }
  bool stale() const override { return false; }
  void ForEachTable(const TableVisitor&) const override {}
  Status Explain(query::Explanation*) const override { return {}; }

 private:
  std::vector<query::ResultColumn> columns_;
};

class EngineFallbackTest : public EngineFixture {
 protected:
  static constexpr const char* kSelect = "SELECT n FROM system.numbers ORDER BY n";
  static constexpr const char* kInsert =
      "INSERT INTO t (id) SELECT n FROM system.numbers ORDER BY n";
  static constexpr const char* kExplain = "EXPLAIN ANALYZE SELECT n FROM system.numbers ORDER BY n";

  EngineFallbackTest() {
    sources_.virtual_tables = &numbers_;
    analytics_ = &starved_;
    role_ = Role::kDba;  // for EXPLAIN
  }
  Reply AskWhileScansFail(const char* sql, std::vector<ErrorCode> failures) {
    numbers_.failures = std::move(failures);
    numbers_.scans = 0;
    return AskWorker(sql);
  }

  FailingTable numbers_;
  StarvedEngine starved_;
};

TEST_F(EngineFallbackTest, TheRowEngineTakesWhatTheAnalyticalOneHasNoMemoryFor) {
  EXPECT_EQ(AskWhileScansFail(kSelect, {ErrorCode::kNeedsAnalytics}).results, Results{"\"7\""});
  EXPECT_EQ(AskWhileScansFail(kInsert, {ErrorCode::kNeedsAnalytics}).results, Results{"changed 1"});
  EXPECT_EQ(AskWhileScansFail(kExplain, {ErrorCode::kNeedsAnalytics}).status.message(), "");
}

TEST_F(EngineFallbackTest, LackOfMemoryIsReportedOnlyIfTheRowEngineDeclines) {
  constexpr ErrorCode kDeclines = ErrorCode::kNeedsAnalytics;
  for (const char* sql : {kSelect, kInsert, kExplain}) {
    SCOPED_TRACE(sql);
    EXPECT_EQ(AskWhileScansFail(sql, {kDeclines, kDeclines}).status.reason(), Reason::kQueryMemory);
    EXPECT_EQ(AskWhileScansFail(sql, {kDeclines, ErrorCode::kTimeout}).status.code(),
              ErrorCode::kTimeout);
  }
  EXPECT_EQ(Ask("SELECT * FROM t a, t b").status.reason(), Reason::kQueryMemory);
}

TEST_F(EngineFallbackTest, ASelectIsPlannedAgainAfterAChangeButNotForEver) {
  EXPECT_EQ(AskWhileScansFail(kSelect, {ErrorCode::kRetry, ErrorCode::kRetry}).results,
            Results{"\"7\""});
  EXPECT_EQ(AskWhileScansFail(kSelect, std::vector(1000, ErrorCode::kRetry)).status.code(),
            ErrorCode::kRetry);
}

TEST_F(EngineFallbackTest, ExplainAnalyzeIsPlannedAgainAfterAChange) {
  EXPECT_TRUE(AskWhileScansFail(kExplain, {ErrorCode::kRetry, ErrorCode::kRetry}).status.ok());
}

}  // namespace
}  // namespace kalamdb::engine
