// From a change set to the subscribers that it concerns.
#include "live/feed.h"

#include <algorithm>

#include "../query/query_fixture.h"
#include "live/row_filter.h"

namespace kalamdb::live {
namespace {

// Keeps the change sets of every commit.
class Keeper final : public shard::ChangeListener {
 public:
  bool Wants(TableId, std::string_view) override { return true; }
  void OnCommit(const shard::ChangeSetPtr& changes) override { sets.push_back(changes); }
  void OnLost(TableId, std::string_view) override {}
  std::vector<shard::ChangeSetPtr> sets;
};

class Collector final : public ChangeSink {
  mutable SendMemory memory_{UINT64_MAX};

 public:
  [[nodiscard]] SendMemory& memory() const override { return memory_; }
  void Deliver(RowSubscription& subscription, int64_t, const SharedBytes& body) override {
    bodies.push_back(body);
    const size_t from = body->find("\"change_type\":\"") + 15;
    told.push_back(subscription.id + " " + body->substr(from, body->find('"', from) - from));
  }
  void LeaveForLater(RowSubscription&, int64_t) override {
    ADD_FAILURE() << "the memory has no limit";
  }
  void LeaveToWorker(RowSubscription& subscription, int64_t) override {
    subscription.state = RowSubscription::State::kLagging;
    told.push_back(subscription.id + " left");
  }
  [[nodiscard]] bool SliceOver() const override { return short_slices; }
  [[nodiscard]] bool IsLate() const override { return late; }
  std::vector<std::string> Take() {
    std::sort(told.begin(), told.end());
    return std::exchange(told, {});
  }
  bool short_slices = false, late = false;
  std::vector<SharedBytes> bodies;
  std::vector<std::string> told;
};

using Told = std::vector<std::string>;

class FeedTest : public query::QueryTest {
 protected:
  FeedTest() {
    Create("CREATE TABLE app.t (id INT PRIMARY KEY, room TEXT, n INT) WITH (TYPE = 'USER')");
    executor_->set_listener(&keeper_);
  }
  ~FeedTest() override { executor_.reset(); }

  RowSubscription* Add(const std::string& id, const std::string& sql, Role role = Role::kUser) {
    auto s = std::make_unique<RowSubscription>();
    s->id = id;
    s->sql = std::make_shared<const std::string>(sql);
    const Binding bound = BindSubscription(sources_, sql, {"ann", role}, clock_.WallMicros());
    s->query = bound.query;
    EXPECT_NE(s->query, nullptr) << bound.refusal.message;
    feed_.Add(s.get());
    subscriptions_.push_back(std::move(s));
    return subscriptions_.back().get();
  }
  Told After(const std::string& sql) {
    keeper_.sets.clear();
    Change(sql);
    for (const auto& set : keeper_.sets) {
      for (size_t next = 0; next < set->changes.size();) {
        const size_t before = next;
        EXPECT_TRUE(feed_.Distribute(*set, &next, sink_, &failures_).ok());
        EXPECT_GT(next, before);
        EXPECT_EQ(next, sink_.short_slices ? before + 1 : set->changes.size());
      }
    }
    return sink_.Take();
  }

  Keeper keeper_;
  std::vector<std::unique_ptr<RowSubscription>> subscriptions_;
  Feed feed_;
  Collector sink_;
  std::vector<FilterFailure> failures_;
};

TEST_F(FeedTest, EqualQueriesShareOneShapeAndItsBytes) {
  RowSubscription* a = Add("a", "SELECT id, n FROM app.t WHERE n > 1");
  RowSubscription* b = Add("b", "select ID, N from app.t where (n > 1)");
  EXPECT_EQ(a->query, b->query);
  EXPECT_EQ(After("INSERT INTO t (id, n) VALUES (1, 2)"), Told({"a insert", "b insert"}));
  ASSERT_EQ(sink_.bodies.size(), 2u);
  EXPECT_EQ(sink_.bodies[0], sink_.bodies[1]);
}

TEST_F(FeedTest, DifferentFiltersOfOneProjectionShareItsBytes) {
  Add("a", "SELECT id FROM app.t WHERE n > 1");
  Add("b", "SELECT id FROM app.t WHERE n > 0");
  Add("c", "SELECT n FROM app.t WHERE n > 0");
  EXPECT_EQ(After("INSERT INTO t (id, n) VALUES (1, 2)"),
            Told({"a insert", "b insert", "c insert"}));
  std::sort(sink_.bodies.begin(), sink_.bodies.end());
  sink_.bodies.erase(std::unique(sink_.bodies.begin(), sink_.bodies.end()), sink_.bodies.end());
  EXPECT_EQ(sink_.bodies.size(), 2u);
}

TEST_F(FeedTest, EqualityFiltersAreFoundByTheOldAndTheNewValue) {
  Add("red", "SELECT * FROM app.t WHERE room = 'red'");
  Add("blue", "SELECT * FROM app.t WHERE room = 'blue' AND n > 0");
  Add("all", "SELECT * FROM app.t");
  EXPECT_EQ(After("INSERT INTO t (id, room, n) VALUES (1, 'red', 1)"),
            Told({"all insert", "red insert"}));
  EXPECT_EQ(After("UPDATE t SET n = 2 WHERE id = 1"), Told({"all update", "red update"}));
  EXPECT_EQ(After("UPDATE t SET room = 'blue' WHERE id = 1"),
            Told({"all update", "blue update", "red delete"}));
  EXPECT_EQ(After("UPDATE t SET room = NULL WHERE id = 1"), Told({"all update", "blue delete"}));
  EXPECT_EQ(After("DELETE FROM t WHERE id = 1"), Told({"all delete"}));
}

TEST_F(FeedTest, ADeleteByLeavingTheFilterCarriesTheOldRowUnderTheNewSeq) {
  Add("a", "SELECT n FROM app.t WHERE n < 10");
  After("INSERT INTO t (id, n) VALUES (1, 1)");
  sink_.bodies.clear();
  EXPECT_EQ(After("UPDATE t SET n = 10 WHERE id = 1"), Told({"a delete"}));
  const std::string& body = *sink_.bodies.at(0);
  EXPECT_NE(body.find(R"("n":1,)"), std::string::npos) << body;
  EXPECT_NE(body.find(R"("id":1)"), std::string::npos) << body;
  EXPECT_NE(body.find(std::to_string(keeper_.sets.back()->changes[0].seq)), std::string::npos)
      << body;
}

TEST_F(FeedTest, AFilterThatTakesLongIsLeftToAWorker) {
  RowSubscription* slow = Add("slow", "SELECT id FROM app.t WHERE room LIKE '%x%y%z%'");
  Add("all", "SELECT id FROM app.t");
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (1, 'short xyz')"),
            Told({"all insert", "slow insert"}));
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (2, REPEAT('x', 200000))"),
            Told({"all insert", "slow left"}));
  // Until it has caught up nothing is evaluated for it.
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (3, 'short xyz')"),
            Told({"all insert", "slow left"}));
  slow->state = RowSubscription::State::kLive;
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (4, 'short xyz')"),
            Told({"all insert", "slow insert"}));
}

TEST_F(FeedTest, WhatIsRemovedHearsNothingAndTheFeedGetsEmpty) {
  RowSubscription* a = Add("a", "SELECT * FROM app.t WHERE room = 'red'");
  RowSubscription* b = Add("b", "SELECT * FROM app.t WHERE room = 'red'");
  RowSubscription* c = Add("c", "SELECT * FROM app.t");
  feed_.Remove(a);
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (1, 'red')"), Told({"b insert", "c insert"}));
  feed_.Remove(b);
  feed_.Remove(c);
  EXPECT_TRUE(feed_.empty());
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (2, 'red')"), Told());
  Add("d", "SELECT id FROM app.t WHERE room = 'red'");
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (3, 'red')"), Told({"d insert"}));
}

TEST_F(FeedTest, ASliceEndsBetweenTwoChangesAndLosesNone) {
  Add("a", "SELECT id FROM app.t WHERE room = 'red'");
  Add("b", "SELECT id FROM app.t");
  sink_.short_slices = true;
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (1, 'red'), (2, 'blue'), (3, 'red')"),
            Told({"a insert", "a insert", "b insert", "b insert", "b insert"}));
}

TEST_F(FeedTest, AFilterThatFailsOnOneRowKeepsNothingFromOthers) {
  Add("a", "SELECT id FROM app.t WHERE 10 / n > 1");
  Add("b", "SELECT id FROM app.t");
  keeper_.sets.clear();
  Change("INSERT INTO t (id, n) VALUES (1, 0), (2, 1)");
  ASSERT_EQ(keeper_.sets.size(), 1u);
  size_t next = 0;
  EXPECT_TRUE(feed_.Distribute(*keeper_.sets[0], &next, sink_, &failures_).ok());
  // A later row would move the position of "a" past the row that it has missed.
  EXPECT_EQ(sink_.Take(), Told({"b insert", "b insert"}));
  ASSERT_EQ(failures_.size(), 1u);
  EXPECT_EQ(failures_[0].subscription->id, "a");
  EXPECT_FALSE(failures_[0].why.ok());
}

TEST_F(FeedTest, AFilterThatFailsOnWhatWasNeverShownIsNoFailure) {
  Change("INSERT INTO t (id, n) VALUES (1, 0), (2, 0), (3, 0)");
  RowSubscription* a = Add("a", "SELECT id FROM app.t WHERE 10 / n > 1");
  EXPECT_EQ(After("DELETE FROM t WHERE id = 1"), Told());
  EXPECT_EQ(After("UPDATE t SET n = 100 WHERE id = 2"), Told());
  EXPECT_EQ(After("UPDATE t SET n = 2 WHERE id = 3"), Told({"a update"}));
  // Nor on what the snapshot holds in a later version.
  a->boundary = INT64_MAX;
  EXPECT_EQ(After("UPDATE t SET n = 0 WHERE id = 3"), Told());
  EXPECT_TRUE(failures_.empty());
  a->boundary = 0;
  EXPECT_EQ(After("UPDATE t SET n = 0, room = 'x' WHERE id = 2"), Told());
  EXPECT_EQ(failures_.size(), 1u);
}

TEST_F(FeedTest, ALateThreadLeavesCostlyFiltersToWorkersOnlyIfTheyAreMany) {
  const auto add = [this](int n) {
    Add("costly", fmt::format("SELECT id FROM app.t WHERE upper(room) LIKE '%B{}%'", n));
  };
  int id = 0;
  const auto insert = [&] {
    return After(fmt::format("INSERT INTO t (id, room) VALUES ({}, repeat('a', 1000))", ++id));
  };
  sink_.late = true;
  add(0);
  EXPECT_EQ(insert(), Told());
  for (int n = 1; n < 200; ++n) add(n);
  Add("cheap", "SELECT id FROM app.t WHERE id > 0");
  sink_.late = false;
  EXPECT_EQ(insert(), Told({"cheap insert"}));
  sink_.late = true;
  const Told told = insert();
  EXPECT_EQ(told.at(0), "cheap insert");
  EXPECT_GT(std::ranges::count(told, "costly left"), 100);
}

// Filters run on the thread that hands changes to everybody.
TEST_F(FeedTest, AFilterThatIsTooMuchWorkForARowFailsOnTheWorkerToo) {
  Add("cheap", "SELECT id FROM app.t WHERE n IS NULL");
  const RowSubscription* searching =
      Add("search",
          "SELECT id FROM app.t WHERE strpos(repeat(room, 200), repeat(room, 100) || 'b') = 0");
  const RowSubscription* matching = Add("match", "SELECT id FROM app.t WHERE room ~ 'a+x?[^a]'");
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (1, repeat('a', 30000))"),
            Told({"cheap insert", "match left", "search left"}));
  const shard::ChangeSet& set = *keeper_.sets.at(0);
  query::StoredRow row(*set.table);
  ASSERT_TRUE(row.Set(set.changes.at(0).new_row).ok());
  for (const RowSubscription* s : {searching, matching}) {
    Arena arena;
    EXPECT_EQ(PassesOwnFilter(*s->query, row, &arena, nullptr).status().message(),
              "the filter of the subscription takes too much work on one row");
  }
}

TEST_F(FeedTest, AFilterThatIsTooMuchWorkToBindIsRefused) {
  const auto bind = [&](const std::string& filter) {
    return BindSubscription(sources_, "SELECT id FROM app.t WHERE " + filter, {"ann", Role::kUser},
                            clock_.WallMicros());
  };
  EXPECT_EQ(bind("room = repeat('a', 16000000)").refusal.message,
            "Execution error: the filter of the subscription takes too much work");
  EXPECT_NE(bind("room = '" + std::string(70'000, 'a') + "'").query, nullptr);
}

TEST_F(FeedTest, ANewVersionOfTheTableReachesEverySubscriberOfAShape) {
  RowSubscription* a = Add("a", "SELECT id FROM app.t WHERE room = 'red'");
  RowSubscription* b = Add("b", "SELECT id FROM app.t WHERE room = 'red'");
  Alter("t", Table("t")->schema->columns());
  RowSubscription* c = Add("c", "SELECT id FROM app.t WHERE room = 'red'");
  EXPECT_EQ(c->query->table, Table("t"));
  feed_.Rebind(Table("t"));
  EXPECT_EQ(a->query->table, Table("t"));
  EXPECT_EQ(b->query->table, Table("t"));
  EXPECT_EQ(After("INSERT INTO t (id, room) VALUES (1, 'red')"),
            Told({"a insert", "b insert", "c insert"}));
  for (RowSubscription* s : {a, b, c}) feed_.Remove(s);
  EXPECT_TRUE(feed_.empty());
}

}  // namespace
}  // namespace kalamdb::live
