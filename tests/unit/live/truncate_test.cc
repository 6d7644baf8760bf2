// What live queries show after TRUNCATE and DROP.
#include "catalog/changes.h"
#include "live_fixture.h"

namespace kalamdb::live {
namespace {

using Texts = std::vector<std::string>;

class TruncateTest : public LiveTest {
 protected:
  void Truncate(const std::string& table = "t") {
    const catalog::TablePtr old = Table(table);
    catalog::TablePtr emptied;
    Meta(catalog::PrepareEmptyTable(*catalog_, old, clock_.WallMillis() + 1, &emptied).Take());
    Meta(catalog::PrepareDeleteRows(old));
    clock_.Advance(1000);
  }
  // Users see the rows that meet a condition on n. The changes of the test are not subject to it.
  void AddPolicy(const std::string& condition = "n = 1") {
    role_ = Role::kSystem;
    const catalog::TablePtr old = Table("t");
    catalog::TableInfo wanted = *old;
    catalog::PolicyInfo& policy = wanted.policies.emplace_back();
    policy.name = "p";
    policy.using_text = condition;
    wanted.row_security = true;
    wanted.policy_columns = {old->schema->column(*old->schema->Find("n")).id};
    catalog::TablePtr changed;
    Meta(catalog::PrepareChangeRules(*catalog_, old, std::move(wanted), &changed).Take());
    loop_.Run();
  }
  // The client stops reading, and misses a change of row 1.
  void Lag() {
    outbox_.queued = config_.websocket.max_queued_bytes + 1;
    Change("UPDATE t SET v = 'missed' WHERE id = 1");
    ASSERT_EQ(Changes(), Texts{});
  }
  // What arrives once the client has read everything.
  Texts Arrives() {
    loop_.Run();
    Drained();
    return Changes();
  }
};

TEST_F(TruncateTest, SubscriptionsFollowOneSliceATurnAndMissNothingMeanwhile) {
  Change("INSERT INTO t (id) VALUES (1)");
  for (const char* id : {"a", "b", "c"}) Subscribe(id, "SELECT id FROM app.t", "{}");
  Truncate();
  // A subscription that has followed lags, and that takes as long as a slice.
  outbox_.on_notify = [this] { clock_.Advance(1000); };
  loop_.Turn();
  EXPECT_EQ(hub_->counters().fell_behind, 1u);
  Change("INSERT INTO t (id) VALUES (2)");
  session_->Unsubscribe("c");
  Texts changes = Arrives();
  std::ranges::sort(changes);
  EXPECT_EQ(changes, (Texts{"delete 1", "delete 1", "insert 2", "insert 2"}));
}

TEST_F(TruncateTest, ADropEndsOneSliceOfSubscriptionsATurnAndSkipsThoseThatHaveLeft) {
  for (const char* id : {"a", "b", "c", "d"}) Subscribe(id, "SELECT id FROM app.t");
  const TableId id = Table("t")->id;
  Meta(catalog::PrepareDropTable(*catalog_, Table("t")).Take());
  outbox_.on_send = [this](const ServerMessage&) { clock_.Advance(1000); };
  for (size_t left : {3u, 2u}) {
    loop_.Turn();
    const Texts told = outbox_.Take();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_NE(told[0].find("NOT_FOUND"), std::string::npos) << told[0];
    ASSERT_EQ(hub_->List().size(), left);
  }
  session_->Unsubscribe(hub_->List()[0].subscription_id);
  EXPECT_EQ(Changes().size(), 1u);
  EXPECT_TRUE(hub_->List().empty());
  EXPECT_FALSE(hub_->Wants(id, ""));
}

TEST_F(TruncateTest, AConnectionThatClosesDuringADropGivesItsMemoryBackAtOnce) {
  Change("INSERT INTO t (id) VALUES (1), (2)");
  for (const char* id : {"a", "b", "c"})
    Subscribe(id, "SELECT id FROM app.t", R"({"batch_size":1})");
  Change("INSERT INTO t (id, v) VALUES (3, 'held')");
  Meta(catalog::PrepareDropTable(*catalog_, Table("t")).Take());
  outbox_.on_send = [this](const ServerMessage&) { clock_.Advance(1000); };
  loop_.Turn();
  ASSERT_EQ(outbox_.Take().size(), 1u);
  EXPECT_GT(send_memory_.used(), 0u);
  std::exchange(session_, nullptr)->OnClosed();
  EXPECT_EQ(send_memory_.used(), 0u);
  EXPECT_EQ(Changes(), Texts{});
}

TEST_F(TruncateTest, PagesRestUntilTheStatementArrivesAndThenGoOnOneSliceATurn) {
  Change("INSERT INTO t (id) VALUES (1), (2)");
  int64_t first = 0;
  for (const char* id : {"a", "b", "c"}) {
    first = LastSeq(Subscribe(id, "SELECT id FROM app.t", R"({"batch_size":1})").at(1));
  }
  // The table is stale, and the commit thread has not yet told the loop.
  catalog_->set_on_table_changed(nullptr);
  const catalog::TablePtr old = Table("t");
  ChangeAccess(AccessLevel::kPublic);
  for (const char* id : {"a", "b", "c"}) NextBatch(id, first);
  loop_.Turn();
  ASSERT_EQ(loop_.Turn(), 0u);
  EXPECT_EQ(outbox_.Take(), Texts{});

  session_->Unsubscribe("b");
  hub_->OnTableChanged(old->id, Table("t"));
  outbox_.on_send = [this](const ServerMessage&) { clock_.Advance(1000); };
  for (int turn = 0; turn < 2; ++turn) {
    loop_.Turn();
    const Texts pages = outbox_.Take();
    ASSERT_EQ(pages.size(), 1u);
    EXPECT_NE(pages[0].find("\"id\":2"), std::string::npos) << pages[0];
  }
  EXPECT_EQ(Changes(), Texts{});
}

TEST_F(TruncateTest, PagesRestWhileASecondTruncateIsOnItsWay) {
  Change("INSERT INTO t (id) VALUES (1)");
  for (const char* id : {"a", "b", "c"}) Subscribe(id, "SELECT id FROM app.t", "{}");
  Truncate();
  Truncate();
  Change("INSERT INTO t (id) VALUES (2)");
  outbox_.on_notify = [this] { clock_.Advance(1000); };
  // Each turn lets one follow to a table that is stale already, and that one asks for a page.
  for (int turn = 0; turn < 3; ++turn) {
    EXPECT_EQ(loop_.Turn(), 1u);
    Drained();
  }
  Texts changes = Arrives();
  std::ranges::sort(changes);
  EXPECT_EQ(changes,
            (Texts{"delete 1", "delete 1", "delete 1", "insert 2", "insert 2", "insert 2"}));
}

TEST_F(TruncateTest, APageThatRestsOutlivesItsConnection) {
  Change("INSERT INTO t (id) VALUES (1), (2)");
  const Texts first = Subscribe("s", "SELECT id FROM app.t", R"({"batch_size":1})");
  Truncate();
  NextBatch("s", LastSeq(first.at(1)));
  std::exchange(session_, nullptr)->OnClosed();
  EXPECT_EQ(Changes(), Texts{});
}

TEST_F(TruncateTest, ClientsHearOfEachRowThatIsGoneAndGoOn) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 2), (3, 1)");
  Subscribe("s", "SELECT id FROM app.t WHERE n = 1", "{}");
  Change("INSERT INTO t (id, n) VALUES (4, 1)");
  Truncate();
  Change("INSERT INTO t (id, n) VALUES (3, 1), (5, 1)");
  EXPECT_EQ(Arrives(),
            (Texts{"insert 4", "delete 1", "delete 3", "delete 4", "insert 3", "insert 5"}));
  Change("INSERT INTO t (id, n) VALUES (6, 1)");
  EXPECT_EQ(Changes(), (Texts{"insert 6"}));
  Truncate();
  EXPECT_EQ(Arrives(), (Texts{"delete 3", "delete 5", "delete 6"}));
}

TEST_F(TruncateTest, ASnapshotThatIsBeingPagedEndsWithTheRowsThatThereAre) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 1), (3, 1), (4, 1)");
  const int64_t second = std::stoll(Query("SELECT _seq FROM t WHERE id = 2")[0].substr(1));
  Subscribe("s", "SELECT id FROM app.t", R"({"batch_size":2})");
  Truncate();
  Change("INSERT INTO t (id, n) VALUES (9, 1)");
  loop_.Run();
  NextBatch("s", second);
  const Texts arrived = Arrives();
  ASSERT_GE(arrived.size(), 4u);
  EXPECT_NE(arrived[0].find("\"rows\":[]"), std::string::npos) << arrived[0];
  EXPECT_EQ(arrived[1], "delete 1");
  EXPECT_EQ(arrived[2], "delete 2");
  EXPECT_EQ(arrived.back(), "insert 9");
}

TEST_F(TruncateTest, AResumeThatIsBeingPagedHearsOfAllRowsThatAreGone) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 1), (3, 1), (4, 1), (5, 1)");
  const int64_t seen = std::stoll(Query("SELECT MAX(_seq) FROM t")[0].substr(1));
  // The first change fills the first page; the client has not heard of the others.
  Change("UPDATE t SET v = 'x' WHERE id = 1");
  Change("DELETE FROM t WHERE id = 2");
  Change("UPDATE t SET n = 2 WHERE id = 3");
  Texts all = Subscribe("s", "SELECT id FROM app.t WHERE n = 1",
                        fmt::format(R"({{"from":{},"batch_size":1}})", seen));
  Truncate();
  loop_.Run();
  NextBatch("s", LastSeq(all.at(1)));
  for (std::string& m : Arrives()) all.push_back(std::move(m));
  for (int id = 1; id <= 5; ++id) {
    EXPECT_EQ(std::count(all.begin(), all.end(), fmt::format("delete {}", id)), 1) << id;
  }
}

TEST_F(TruncateTest, WhoLagsHearsNothingOfRowsThatAPolicyHides) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 2), (3, 2), (4, 2)");
  AddPolicy();
  Subscribe("s", "SELECT id FROM app.t", "{}");
  Lag();
  Change("UPDATE t SET v = 'x' WHERE id = 2");
  Change("DELETE FROM t WHERE id = 3");
  Truncate();
  EXPECT_EQ(Arrives(), (Texts{"delete 1"}));
}

TEST_F(TruncateTest, WhoLagsWhileARowGoesOutOfSightIsToldToReload) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 1)");
  AddPolicy();
  Subscribe("s", "SELECT id FROM app.t", "{}");
  Lag();
  Change("UPDATE t SET n = 2 WHERE id = 2");
  Truncate();
  const Texts arrived = Arrives();
  ASSERT_EQ(arrived.size(), 2u);
  EXPECT_EQ(arrived[0], "delete 1");
  EXPECT_NE(arrived[1].find("RESUME_TOO_OLD"), std::string::npos) << arrived[1];
}

TEST_F(TruncateTest, WhoCatchesUpLearnsOfALostMembershipBeforeLaterRows) {
  Create("CREATE TABLE app.m (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')");
  AddPolicy("n IN (SELECT id FROM app.m)");
  Change("INSERT INTO m VALUES (1), (2)");
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 2)");
  Subscribe("s", "SELECT id FROM app.t", "{}");
  Lag();
  Change("DELETE FROM m WHERE id = 2");
  Change("INSERT INTO t (id, n) VALUES (3, 1)");
  Drained();  // before the loop has seen these two
  const Texts arrived = Arrives();
  ASSERT_EQ(arrived.size(), 3u);
  EXPECT_NE(arrived[0].find("RESUME_TOO_OLD"), std::string::npos) << arrived[0];
  EXPECT_EQ(arrived[2], "insert 3");
}

TEST_F(TruncateTest, WhoCatchesUpWaitsNeitherForOtherCommitsNorWithAFullQueue) {
  Create("CREATE TABLE app.m (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')");
  AddPolicy("n IN (SELECT id FROM app.m)");
  Change("INSERT INTO m VALUES (1), (2)");
  Change("INSERT INTO t (id, n) VALUES (1, 1)");
  Subscribe("s", "SELECT id FROM app.t", "{}");
  Lag();
  Change("INSERT INTO t (id, n) VALUES (3, 1)");
  Drained();
  EXPECT_EQ(outbox_.Take().size(), 2u);  // although the loop has not run
  Change("UPDATE t SET v = 'other' WHERE id = 1");
  EXPECT_EQ(Changes(), Texts{"update 1"});
  Lag();
  Change("DELETE FROM m WHERE id = 2");
  Drained();
  outbox_.queued = config_.websocket.max_queued_bytes + 1;
  EXPECT_EQ(Changes(), Texts{});
  const Texts arrived = Arrives();
  ASSERT_EQ(arrived.size(), 2u);
  EXPECT_NE(arrived[0].find("RESUME_TOO_OLD"), std::string::npos) << arrived[0];
  EXPECT_EQ(arrived[1], "update 1");
}

TEST_F(TruncateTest, WhosePolicyLooksTwiceIntoATableIsToldOnceAndFollowsIt) {
  Create(
      "CREATE TABLE app.m (id INT PRIMARY KEY, k INT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = "
      "'PUBLIC')");
  AddPolicy("n IN (SELECT id FROM app.m) OR n IN (SELECT k FROM app.m)");
  for (const char* id : {"a", "b"}) Subscribe(id, "SELECT id FROM app.t", "{}");
  const auto expect_one_reload_each = [this](const char* after) {
    const Texts told = Arrives();
    ASSERT_EQ(told.size(), 2u) << after;
    EXPECT_NE(told[0], told[1]) << after;
    for (const std::string& m : told) EXPECT_NE(m.find("RESUME_TOO_OLD"), std::string::npos) << m;
  };
  const TableId before = Table("m")->id;
  Truncate("m");
  expect_one_reload_each("TRUNCATE");
  EXPECT_FALSE(hub_->Wants(before, ""));
  Change("INSERT INTO m (id, k) VALUES (1, 2)");
  expect_one_reload_each("INSERT");
  hub_->OnLost(Table("m")->id, "");
  expect_one_reload_each("lost changes");
  Change("INSERT INTO t (id, n) VALUES (2, 2), (3, 3)");
  EXPECT_EQ(Changes(), Texts(2, "insert 2"));
  for (const char* id : {"a", "b"}) session_->Unsubscribe(id);
  EXPECT_FALSE(hub_->Wants(Table("m")->id, ""));
}

TEST_F(TruncateTest, WhoComesBackFromBeforeIsToldToReload) {
  Change("INSERT INTO t (id, n) VALUES (1, 1)");
  const int64_t seen = std::stoll(Query("SELECT _seq FROM t")[0].substr(1));
  Truncate();
  Change("INSERT INTO t (id, n) VALUES (2, 1)");
  const Texts arrived =
      Subscribe("s", "SELECT id FROM app.t", fmt::format(R"({{"from":{}}})", seen));
  ASSERT_EQ(arrived.size(), 3u);
  EXPECT_NE(arrived[2].find("RESUME_TOO_OLD"), std::string::npos) << arrived[2];
  Drained();
  EXPECT_NE(outbox_.Take().at(0).find("\"id\":2"), std::string::npos);
}

}  // namespace
}  // namespace kalamdb::live
