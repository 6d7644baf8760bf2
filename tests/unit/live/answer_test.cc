// Answers of queries that group and order. The fixture has no analytical engine.
#include "live_answers/answer.h"
#include "live_fixture.h"

namespace kalamdb::live {
namespace {

// Whether there are as many messages as parts, and each has its part.
testing::AssertionResult Have(const std::vector<std::string>& messages,
                              const std::vector<std::string>& parts) {
  const auto has = [](const std::string& m, const std::string& p) { return m.contains(p); };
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
  void RunUntilIdle() {
    loop_.Run();
    loop_.PassTime();
    RunJobs();
  }
  std::vector<std::string> Arrived() {
    RunUntilIdle();
    Drained();
    return outbox_.Take();
  }
  void Insert(int id, std::string_view v) {
    Change(fmt::format("INSERT INTO app.t (id, v) VALUES ({}, '{}')", id, v));
  }

  // A connection of another account with the role `user`.
  struct Other {
    ~Other() { session->OnClosed(); }
    RecordingOutbox outbox;
    std::unique_ptr<Session> session;
  };
  std::unique_ptr<Other> AskAs(const std::string& account, const std::string& sql) {
    auto other = std::make_unique<Other>();
    SessionRequest request;
    request.identity.user = account;
    request.identity.role = Role::kUser;
    other->session = hub_->NewSession(&loop_, &other->outbox, std::move(request));
    other->session->OnOpen();
    other->session->OnText(
        fmt::format(R"({{"type":"subscribe","subscription":{{"id":"o","sql":"{}"}}}})", sql));
    return other;
  }
};

TEST_F(LiveAnswers, DifferencesReachTheirSubscribersOneSliceATurn) {
  for (const char* id : {"a", "b", "c", "d"}) Ask(id, kCounts);
  ASSERT_EQ(Arrived().size(), 8u);
  Insert(1, "x");
  loop_.Run();
  loop_.PassTime();
  for (const auto& run : std::exchange(jobs_, {})) run();
  // Each message takes as long as a slice.
  std::set<std::string> left = {"a", "b", "c", "d"};
  outbox_.on_send = [&](const ServerMessage& m) {
    clock_.Advance(1000);
    EXPECT_EQ(left.erase(std::string(m.subscription_id)), 1u);
  };
  loop_.Turn();
  ASSERT_EQ(outbox_.Take().size(), 1u);
  // Of the three that wait, one leaves.
  session_->Unsubscribe(left.extract(left.begin()).value());
  while (loop_.Turn() > 0) EXPECT_LE(outbox_.Take().size(), 1u);
  EXPECT_TRUE(left.empty());
  outbox_.on_send = nullptr;
}

TEST_F(LiveAnswers, AMaskedColumnIsAnnouncedAsTextForRowsAndForAnswers) {
  Create(
      "CREATE TABLE app.k (id INT PRIMARY KEY, credentials BIGINT) WITH (TYPE = 'SHARED', "
      "ACCESS_LEVEL = 'PUBLIC')");
  for (const auto& [role, type] : {std::pair{Role::kService, "Text"}, {Role::kDba, "BigInt"}}) {
    Connect(role);
    const std::string column = fmt::format(R"("name":"credentials","data_type":"{}")", type);
    for (const char* sql : {"SELECT * FROM app.k", "SELECT * FROM app.k ORDER BY id"}) {
      Ask("a", sql);
      EXPECT_TRUE(Have(Arrived(), {column, "initial_data_batch"})) << sql;
    }
  }
}

TEST_F(LiveAnswers, AConnectionLearnsKindSubscriptionAndPositionOfEachMessage) {
  using Kind = ServerMessage::Kind;
  std::map<std::string, std::vector<Kind>> kinds;
  outbox_.on_send = [&](const ServerMessage& m) {
    kinds[std::string(m.subscription_id)].push_back(m.kind);
    const std::string& json = outbox_.messages.back();
    const size_t at = json.rfind(R"("_seq":")", json.find(R"(],"old_values")"));
    EXPECT_EQ(m.seq, at == json.npos ? 0 : std::atoll(json.c_str() + at + 8)) << json;
  };
  Insert(1, "x");
  session_->Subscribe({.id = "rows", .sql = "SELECT * FROM app.t", .options = SnapshotOptions()});
  session_->Subscribe({.id = "groups", .sql = kCounts, .replaces = true});
  session_->Subscribe({.id = "none", .sql = "SELECT * FROM app.nowhere"});
  Arrived();
  Insert(2, "x");
  Arrived();
  const std::vector<Kind> followed = {Kind::kAck, Kind::kPage, Kind::kChange};
  EXPECT_EQ(kinds["rows"], followed);
  EXPECT_EQ(kinds["groups"], followed);
  EXPECT_EQ(kinds["none"], std::vector<Kind>{Kind::kError});
}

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

TEST_F(LiveAnswers, OnlyTheAnswersOfAChangedValueRun) {
  for (const char* v : {"x", "y", "z"})
    Ask(v, fmt::format("SELECT id FROM app.t WHERE v = '{}' ORDER BY id DESC LIMIT 3", v));
  EXPECT_EQ(Arrived().size(), 6U);
  const auto runs_and_messages = [&](const std::string& sql) {
    const uint64_t before = hub_->counters().answer_runs;
    Change(sql);
    const size_t messages = Arrived().size();
    return fmt::format("{} {}", hub_->counters().answer_runs - before, messages);
  };
  EXPECT_EQ(runs_and_messages("INSERT INTO app.t (id, v) VALUES (1, 'x')"), "1 1");
  EXPECT_EQ(runs_and_messages("INSERT INTO app.t (id, v) VALUES (2, 'w'), (3, NULL)"), "0 0");
  EXPECT_EQ(runs_and_messages("UPDATE app.t SET v = 'y' WHERE id = 1"), "2 2");
  EXPECT_EQ(runs_and_messages("DELETE FROM app.t WHERE id = 1"), "1 1");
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
      RunUntilIdle();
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

TEST_F(LiveAnswers, ASharedRunWaitsInTheQueueOfTheLeastBusySubscriber) {
  const auto ann = AskAs("ann", kCounts), bob = AskAs("bob", kCounts);
  RunUntilIdle();
  Texts queues;
  on_run_answer_ = [&](const std::string& account) { queues.push_back(account); };
  const auto slow = AskAs("ann", "SELECT COUNT(*) FROM app.t");
  Insert(1, "x");
  RunUntilIdle();
  EXPECT_EQ(queues, (Texts{"ann", "bob"}));
}

TEST_F(LiveAnswers, ASharedAnswerIsBoundedLikeThatOfOneAccount) {
  config_.execution.memory_limit = 1 << 20;
  Insert(1, std::string(200 << 10, 'x'));
  const char* const sql = "SELECT v FROM app.t ORDER BY id";
  const auto ann = AskAs("ann", sql);
  Ask("a", sql);
  EXPECT_TRUE(Have(Arrived(), {"too much memory"}));
}

TEST_F(LiveAnswers, AnAnswerIsChargedToASubscriberThatHasRoom) {
  config_.execution.memory_limit = 1 << 20;
  Insert(1, std::string(100 << 10, 'x'));
  const char* const sql = "SELECT v FROM app.t ORDER BY id";
  Ask("a", sql);
  const auto ann = AskAs("ann", sql);
  Arrived();
  session_->OnText(R"({"type":"unsubscribe","subscription_id":"a"})");
  Ask("b", "SELECT v FROM app.t ORDER BY n");
  EXPECT_EQ(Arrived().size(), 2U);  // ann pays for the first one now
  const char* const third = "SELECT v FROM app.t ORDER BY n DESC";
  Ask("c", third);
  const auto bob = AskAs("bob", third);
  EXPECT_EQ(Arrived().size(), 2U);
}

TEST_F(LiveAnswers, AFullPoolEndsOnlyAnswersThatGrow) {
  Insert(1, std::string(100 << 10, 'x'));
  Ask("a", "SELECT v FROM app.t WHERE n IS NULL ORDER BY id");
  Arrived();
  config_.execution.memory_limit = 1;
  Change("INSERT INTO app.t (id, n) VALUES (2, 2)");
  EXPECT_TRUE(Have(Arrived(), {}));
  Insert(3, "x");
  EXPECT_TRUE(Have(Arrived(), {"too much memory"}));
}

TEST_F(LiveAnswers, WaitingChangesAreChargedOnceAndDroppedWhenThereIsNoRoom) {
  config_.execution.memory_limit = 1 << 20;
  Ask("a", "SELECT COUNT(*) AS c FROM app.t");
  Ask("b", "SELECT SUM(id) AS c FROM app.t");
  Arrived();
  const size_t before = hub_->counters().answer_bytes;
  const auto waiting_after_insert = [&](int id) {
    Insert(id, std::string(80 << 10, 'x'));
    loop_.Run();
    return (hub_->counters().answer_bytes - before) >> 10;
  };
  EXPECT_EQ(waiting_after_insert(1), 80U);
  EXPECT_EQ(waiting_after_insert(2), 0U);
  EXPECT_EQ(waiting_after_insert(3), 0U);
  const std::string all = testing::PrintToString(Arrived());
  EXPECT_NE(all.find(R"(\"c\":\"3\")"), all.npos) << all;
  EXPECT_NE(all.find(R"(\"c\":\"6\")"), all.npos) << all;
}

TEST_F(LiveAnswers, AnExceptionEndsTheAnswerAndLeavesNoneThatNeverRuns) {
  Ask("a", kCounts);
  Arrived();
  on_run_answer_ = [](const std::string&) { throw std::bad_alloc(); };
  Insert(1, "x");
  EXPECT_TRUE(Have(Arrived(), {"SUBSCRIPTION_FAILED"}));
  on_run_answer_ = nullptr;
  Ask("a", kCounts);
  EXPECT_TRUE(Have(Arrived(), {"subscription_ack", R"("c":"1")"}));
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
