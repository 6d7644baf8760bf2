// Answers of queries that group and order. The fixture has no analytical engine.
#include "live/answer.h"
#include "live_fixture.h"

namespace kalamdb::live {
namespace {

// Whether there are as many messages as parts, and each has its part.
testing::AssertionResult Have(const std::vector<std::string>& messages,
                              const std::vector<std::string>& parts) {
  const auto has = [](const std::string& m, const std::string& p) { return m.find(p) != m.npos; };
  if (std::ranges::equal(messages, parts, has)) return testing::AssertionSuccess();
  return testing::AssertionFailure() << testing::PrintToString(messages);
}

class LiveAnswers : public LiveTest {
 protected:
  static constexpr const char* kCounts = "SELECT v, COUNT(*) AS c FROM app.t GROUP BY v";

  void Ask(const std::string& id, const std::string& sql, bool replaces = true) {
    session_->OnText(fmt::format(
        R"({{"type":"subscribe","subscription":{{"id":"{}","sql":"{}","options":{{}},"replaces":{}}}}})",
        id, sql, replaces));
  }
  // Lets every pause pass and every run end.
  void Settle() {
    loop_.Run();
    loop_.PassTime();
    RunJobs();
  }
  std::vector<std::string> Arrived() {
    Settle();
    Drained();
    return outbox_.Take();
  }
  void Insert(int id, std::string_view v) {
    Change(fmt::format("INSERT INTO app.t (id, v) VALUES ({}, '{}')", id, v));
  }
};

TEST_F(LiveAnswers, ManyCommitsAndSubscribersMakeOneRun) {
  Ask("a", kCounts);
  Ask("b", kCounts);
  EXPECT_EQ(Arrived().size(), 4U);
  for (int id = 1; id <= 5; ++id) {
    Insert(id, "x");
    loop_.Run();
  }
  EXPECT_TRUE(jobs_.empty());  // the pause is not over
  EXPECT_TRUE(Have(Arrived(), {R"("c":"5")", R"("c":"5")"}));
  EXPECT_EQ(hub_->counters().answer_runs, 2U);
}

TEST_F(LiveAnswers, ACommitThatTheSnapshotHadIsNotCountedAgain) {
  Insert(1, "x");
  Ask("a", "SELECT COUNT(*) AS c, MIN(id) AS least FROM app.t");
  Insert(2, "x");
  Arrived();
  // The minimum is gone, so the next run reads the table, and finds a row that the loop has not
  // told it of yet.
  Change("DELETE FROM app.t WHERE id = 1");
  loop_.Run();
  loop_.PassTime();
  Insert(3, "x");
  RunJobs();
  EXPECT_TRUE(Have(Arrived(), {R"("rows":[{"c":"2","least":2)"}));
}

TEST_F(LiveAnswers, AFullQueueHoldsDifferencesAndThenGivesThemUp) {
  config_.websocket.max_snapshot_buffer_bytes = 1000;
  Ask("new", kCounts);
  Arrived();
  const auto write_unread = [&](int from, int to) {
    outbox_.queued = SIZE_MAX;
    for (int id = from; id <= to; ++id) {
      Insert(id, "x");
      Settle();
    }
    EXPECT_TRUE(outbox_.Take().empty());
  };
  write_unread(1, 2);
  EXPECT_TRUE(Have(Arrived(), {"insert", "update"}));
  Ask("old", kCounts, /*replaces=*/false);
  Arrived();
  write_unread(3, 20);
  EXPECT_TRUE(
      Have(Arrived(), {"subscription_ack", R"("c":"20")", R"("old","code":"RESUME_TOO_OLD")"}));
}

TEST_F(LiveAnswers, ARunWaitsWhileTheWorkersAreFull) {
  workers_full_ = true;
  Ask("a", kCounts);
  EXPECT_TRUE(Arrived().empty());
  workers_full_ = false;
  EXPECT_EQ(Arrived().size(), 2U);
}

TEST_F(LiveAnswers, WhatNeedsTheAnalyticalEngineIsRefusedWithoutIt) {
  Ask("a", "SELECT x.id FROM app.t x JOIN app.t y ON x.n = y.id");
  EXPECT_TRUE(Have(Arrived(), {"UNSUPPORTED"}));
  EXPECT_EQ(hub_->counters().subscriptions + hub_->counters().answers, 0U);
}

TEST_F(LiveAnswers, AnAccountHoldsABoundedAmountOfMemory) {
  config_.execution.memory_limit = 1 << 20;
  Insert(1, std::string(100 << 10, 'x'));
  Ask("a", "SELECT v FROM app.t ORDER BY id");
  EXPECT_EQ(Arrived().size(), 2U);
  Ask("b", "SELECT v FROM app.t ORDER BY n");
  EXPECT_TRUE(Have(Arrived(), {"too much memory"}));
  session_->OnText(R"({"type":"unsubscribe","subscription_id":"a"})");
  EXPECT_EQ(hub_->counters().answer_bytes, 0U);
}

TEST(AnswerOrder, RowsThatComeBetweenTheSameTwoKeepTheirOrder) {
  auto query = std::make_shared<AnswerQuery>();
  query->ordered = true;
  Answer answer;
  answer.query = query;
  answer.rows = {{"first", "1"}, {"last", "1"}};
  BeginAnswer(1, 0, &answer);
  int numbered_anew = 0;
  for (int i = 0; i < 60; ++i) {
    Answer next = answer;
    next.rows.insert(next.rows.begin() + 1, {std::to_string(i), "1"});
    numbered_anew += ContinueAnswer(answer, 1, &next).size() > 1 ? 1 : 0;
    for (size_t k = 1; k < next.rows.size(); ++k) {
      ASSERT_LT(next.rows[k - 1].order, next.rows[k].order);
    }
    answer = next;
  }
  EXPECT_EQ(numbered_anew, 2);
}

}  // namespace
}  // namespace kalamdb::live
