// What must not be lost between what a client saw last and what it is sent next.
#include <set>

#include "catalog/changes.h"
#include "live_fixture.h"
#include "shard/shard_map.h"

namespace kalamdb::live {
namespace {

class ResumeTest : public LiveTest {
 protected:
  int64_t Boundary() {
    return shard::SnapshotBoundary(*store_, *store_->GetSnapshot(), *Table("t"), "").Take();
  }
  // Those behind each `name`.
  static std::vector<int64_t> Numbers(const std::string& message, const std::string& name) {
    std::vector<int64_t> out;
    for (size_t at = message.find(name); at != std::string::npos; at = message.find(name, at + 1))
      out.push_back(std::atoll(message.c_str() + at + name.size()));
    return out;
  }
};

// Wherever the connection breaks, whoever goes on from the highest _seq that it has seen ends with
// the rows of the table.
TEST_F(ResumeTest, LosesNothingWhereverItBreaks) {
  // In one statement, so that their _seqs follow each other without a gap: rows that stay, rows
  // that leave the filter and rows that are new to it take turns.
  std::string values;
  for (int i = 1; i <= 60; ++i) values += fmt::format("{}({}, 1)", i > 1 ? "," : "", i);
  Change("INSERT INTO t (id, n) VALUES " + values);
  const int64_t seen = Boundary();
  Change("UPDATE t SET n = CASE WHEN id % 2 = 0 THEN 2 ELSE 1 END, v = 'x' WHERE id <= 40");
  Change("DELETE FROM t WHERE id > 50");
  Change("INSERT INTO t (id, n) VALUES (61, 1), (62, 1)");
  std::set<int> wanted;
  for (const std::string& id : Query("SELECT id FROM t WHERE n = 1")) wanted.insert(std::stoi(id));

  // The connection breaks after so many messages, again and again.
  for (size_t length = 2; length < 60; ++length) {
    SCOPED_TRACE(length);
    std::set<int> rows;
    for (int i = 1; i <= 60; ++i) rows.insert(i);
    int64_t from = seen;
    bool complete = false;
    for (int tries = 0; !complete && tries < 200; ++tries) {
      const int64_t before = from;
      Texts messages = Subscribe("s", "SELECT id FROM app.t WHERE n = 1",
                                 fmt::format(R"({{"batch_size":7,"from":{}}})", from));
      int64_t next_page = 0;  // 0: the last one was there
      for (size_t i = 0; i < length && !complete; ++i) {
        const std::string& m = messages[i];
        if (m.contains("initial_data_batch")) {
          next_page = m.contains("\"has_more\":true") ? LastSeq(m) : 0;
        }
        const bool gone = m.contains("\"change_type\":\"delete\"");
        for (const int64_t seq : Numbers(m, "\"_seq\":\"")) {
          EXPECT_GT(seq, before) << m;  // clients drop what they think they have
          from = std::max(from, seq);
        }
        for (const int64_t id : Numbers(m, "\"id\":")) {
          gone ? (void)rows.erase(static_cast<int>(id)) : (void)rows.insert(static_cast<int>(id));
        }
        if (i + 1 < messages.size()) continue;
        next_page != 0 ? NextBatch("s", next_page) : Drained();
        for (std::string& more : outbox_.Take()) messages.push_back(std::move(more));
        complete = i + 1 == messages.size();
      }
      if (!complete) {
        EXPECT_GT(from, before) << "no progress";
      }
    }
    EXPECT_EQ(rows, wanted);
  }
}

// An application that puts the rows of a resume beside those that it has keeps both, until an
// update takes the older one out.
TEST_F(ResumeTest, RowsThatWereThereBeforeComeOnceMoreAsUpdates) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 1), (3, 1)");
  const int64_t seen = Boundary();
  Change("UPDATE t SET v = 'x' WHERE id IN (1, 3)");
  Change("INSERT INTO t (id, n) VALUES (4, 1)");
  Texts messages =
      Subscribe("s", "SELECT v FROM app.t WHERE n = 1", fmt::format(R"({{"from":{}}})", seen));
  ASSERT_EQ(messages.size(), 4u);
  EXPECT_NE(messages[1].find(R"("status":"ready")"), std::string::npos) << messages[1];
  EXPECT_EQ(Short(messages[2]), "update 1");
  EXPECT_EQ(Short(messages[3]), "update 3");
  const size_t old_values = messages[2].find("old_values");
  EXPECT_NE(messages[2].find(R"("id":1)", old_values), std::string::npos) << messages[2];
  EXPECT_EQ(messages[2].find(R"("v":)", old_values), std::string::npos) << "nothing changed";

  // Also when they change again while a resume is paged, and come from storage.
  messages = Subscribe("p", "SELECT v FROM app.t WHERE n = 1",
                       fmt::format(R"({{"batch_size":2,"from":{}}})", seen));
  ASSERT_EQ(messages.size(), 2u);
  Change("UPDATE t SET v = 'y' WHERE id = 1");
  (void)Changes();
  NextBatch("p", LastSeq(messages[1]));
  Drained();
  messages = outbox_.Take();
  ASSERT_EQ(messages.size(), 3u);
  EXPECT_NE(messages[0].find(R"("status":"ready")"), std::string::npos) << messages[0];
  EXPECT_EQ(Short(messages[1]), "update 3");
  EXPECT_EQ(Short(messages[2]), "update 1");
}

TEST_F(ResumeTest, PagesOfNoRowsDoNotSkipWhatWasMissed) {
  Change("INSERT INTO t (id) VALUES (1)");
  const int64_t seen = Boundary();
  Change("INSERT INTO t (id) VALUES (2)");
  const Texts messages =
      Subscribe("s", "SELECT id FROM app.t", fmt::format(R"({{"from":{},"batch_size":0}})", seen));
  ASSERT_EQ(messages.size(), 2u);
  EXPECT_NE(messages[1].find(R"("id":2)"), std::string::npos) << messages[1];
}

TEST_F(ResumeTest, WhoAsksForNoPageGetsThemAll) {
  Change("INSERT INTO t (id) VALUES (1), (2), (3), (4), (5)");
  Texts messages = Subscribe("s", "SELECT id FROM app.t", R"({"batch_size":2})");
  ASSERT_EQ(messages.size(), 2u);
  loop_.Run();
  EXPECT_EQ(outbox_.Take(), Texts()) << "it is given the time to ask";
  loop_.PassTime();
  const Texts rest = outbox_.Take();
  ASSERT_EQ(rest.size(), 2u);
  EXPECT_NE(rest[0].find(R"("id":3)"), std::string::npos) << rest[0];
  EXPECT_NE(rest[0].find(R"("batch_num":1,"has_more":true)"), std::string::npos) << rest[0];
  EXPECT_NE(rest[1].find(R"("status":"ready")"), std::string::npos) << rest[1];
  Change("INSERT INTO t (id) VALUES (6)");
  EXPECT_EQ(Changes(), Texts({"insert 6"}));
  // The requests come after all: what they ask for is there.
  NextBatch("s", LastSeq(messages[1]));
  NextBatch("s", LastSeq(rest[0]));
  EXPECT_EQ(Changes(), Texts());
}

TEST_F(ResumeTest, ADeletedEventIsToldToWhoHasItFromTheSnapshot) {
  Create(
      "CREATE TABLE app.e (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 60)");
  user_ = "user";
  Change("INSERT INTO e (id, v) VALUES (1, 'a'), (1, 'b')");
  const Texts messages = Subscribe("s", "SELECT v FROM app.e", "{}");
  const size_t first = messages.at(1).find("\"_seq\":");
  Change("DELETE FROM e WHERE v = 'a'");
  loop_.Run();
  const Texts changes = outbox_.Take();
  ASSERT_EQ(changes.size(), 1u);
  EXPECT_EQ(Short(changes[0]), "delete 1");
  // Events may have one key: they are told apart by their _seq.
  EXPECT_NE(changes[0].find(messages[1].substr(first, 20)), std::string::npos) << changes[0];
}

TEST_F(ResumeTest, ARowThatLeftTheFilterAndGoesBetweenTwoPagesIsDeleted) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (2, 1), (3, 1)");
  const int64_t seen = Boundary();
  Change("UPDATE t SET v = 'x' WHERE id IN (1, 2)");
  Change("UPDATE t SET n = 2 WHERE id = 3");
  const Texts first = Subscribe("s", "SELECT id FROM app.t WHERE n = 1",
                                fmt::format(R"({{"batch_size":2,"from":{}}})", seen));
  ASSERT_EQ(first.size(), 2u);
  EXPECT_NE(first[1].find(R"("has_more":true)"), std::string::npos) << first[1];
  // Its newest version lies behind the boundary now, and concerns the filter neither before nor
  // after.
  Change("DELETE FROM t WHERE id = 3");
  NextBatch("s", LastSeq(first[1]));
  Drained();
  Texts rest = Changes();
  ASSERT_FALSE(rest.empty());
  EXPECT_NE(rest[0].find(R"("status":"ready")"), std::string::npos) << rest[0];
  rest.erase(rest.begin());
  EXPECT_EQ(rest, Texts({"update 1", "update 2", "delete 3"}));
  Change("INSERT INTO t (id, n) VALUES (4, 1)");
  EXPECT_EQ(Changes(), Texts({"insert 4"}));
}

TEST_F(ResumeTest, ARowThatLeftTheFilterAndGoesWhileTheFirstPageWaitsIsDeleted) {
  Change("INSERT INTO t (id, n) VALUES (1, 1), (3, 1)");
  const int64_t seen = Boundary();
  Change("UPDATE t SET n = 2 WHERE id = 3");
  outbox_.queued = config_.websocket.max_queued_bytes + 1;
  EXPECT_EQ(
      Subscribe("s", "SELECT id FROM app.t WHERE n = 1", fmt::format(R"({{"from":{}}})", seen)),
      Texts());
  Change("DELETE FROM t WHERE id = 3");
  EXPECT_EQ(Changes(), Texts());
  Drained();
  const Texts messages = Changes();
  ASSERT_EQ(messages.size(), 3u);
  EXPECT_NE(messages[1].find(R"("status":"ready")"), std::string::npos) << messages[1];
  EXPECT_EQ(messages[2], "delete 3");
}

TEST_F(ResumeTest, ARowThatLeftTheFilterAndChangesWhileDdlRestartsACatchUpIsDeleted) {
  Change("INSERT INTO t (id, n) VALUES (-1, 5)");
  Subscribe("s", "SELECT id FROM app.t WHERE n = 5", "{}");
  outbox_.queued = config_.websocket.max_queued_bytes + 1;
  Change("UPDATE t SET n = 6 WHERE id = -1");
  InsertManyRows();
  EXPECT_EQ(Changes(), Texts());
  Drained();
  ASSERT_EQ(jobs_.size(), 1u);
  Change("UPDATE t SET v = 'x' WHERE id = -1");
  ChangeAccess(AccessLevel::kPublic);
  EXPECT_EQ(Changes(), Texts());
  RunJobs();  // its page is outdated
  RunJobs();
  EXPECT_EQ(Changes(), Texts({"delete -1"}));
}

TEST_F(ResumeTest, ASmallChangeBehindALostOneDoesNotHideIt) {
  Subscribe("s", "SELECT id FROM app.t");
  // The loop does not run. The seventeenth is beyond the bound of the inbox, the last would fit.
  for (int i = 1; i <= 17; ++i)
    Change("INSERT INTO t (id, v) VALUES (" + std::to_string(i) + ", repeat('x', 1000000))");
  Change("INSERT INTO t (id) VALUES (18)");
  Texts all = Changes();
  Drained();
  RunJobs();
  for (std::string& m : Changes()) all.push_back(std::move(m));
  Texts want;
  for (int i = 1; i <= 18; ++i) want.push_back(fmt::format("insert {}", i));
  EXPECT_EQ(all, want);
}

TEST_F(ResumeTest, WhatWasSeenOfAnEarlierTableOfTheNameIsToldToBeTooOld) {
  Change("INSERT INTO t (id, n) VALUES (1, 1)");
  const int64_t seen = Boundary();
  clock_.Advance(5000);
  Meta(catalog::PrepareDropTable(*catalog_, Table("t")).Take());
  Create(
      "CREATE TABLE app.t (id INT PRIMARY KEY, v TEXT, n INT) WITH (TYPE = 'SHARED', "
      "ACCESS_LEVEL = 'PUBLIC')");
  clock_.Advance(5000);
  Change("INSERT INTO t (id, n) VALUES (2, 1)");
  const Texts messages =
      Subscribe("s", "SELECT id FROM app.t", fmt::format(R"({{"from":{}}})", seen));
  ASSERT_EQ(messages.size(), 3u);
  EXPECT_EQ(messages[1].find(R"("id":2)"), std::string::npos) << "it would move the position";
  EXPECT_NE(messages[2].find("RESUME_TOO_OLD"), std::string::npos) << messages[2];
  Drained();
  const Texts rows = outbox_.Take();
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_NE(rows[0].find(R"("id":2)"), std::string::npos) << rows[0];
  // Of this table something was seen: it goes on as ever.
  const Texts again =
      Subscribe("s", "SELECT id FROM app.t", fmt::format(R"({{"from":{}}})", LastSeq(rows[0])));
  EXPECT_EQ(again.size(), 2u);
}

}  // namespace
}  // namespace kalamdb::live
