// Subscriptions at a node of a cluster, which may have to wait for what other nodes know.
#include "live/subscription_query.h"
#include "live_fixture.h"

namespace kalamdb::live {
namespace {

class LiveInCluster : public LiveTest {
 protected:
  LiveInCluster() : LiveTest(/*in_cluster=*/true) {}

  // Ends the wait, and returns the first message that follows; empty: there is none.
  std::string AfterWait(bool applied = true) {
    EXPECT_EQ(when_applied_.size(), 1u);
    for (const auto& f : std::exchange(when_applied_, {})) f(applied);
    loop_.Run();
    RunJobs();
    RunJobs();
    Drained();
    const Texts messages = outbox_.Take();
    return messages.empty() ? "" : messages.front();
  }
};

TEST_F(LiveInCluster, AQueryThatWaitsIsAcknowledgedAfterwards) {
  const std::pair<std::string, std::string> cases[] = {
      {"SELECT v, COUNT(*) AS c FROM app.t GROUP BY v", ""},
      {"SELECT id FROM app.t WHERE v = '" + std::string(2000, 'v') + "'", ""},
      {"SELECT id FROM app.t", R"({"from":1})"}};
  for (const auto& [sql, options] : cases) {
    EXPECT_EQ(Subscribe("s", sql, options), Texts());
    EXPECT_NE(AfterWait().find("subscription_ack"), std::string::npos) << sql;
  }
}

TEST_F(LiveInCluster, OnlyWhatTheCatalogDecidedIsBoundAgainAfterAWait) {
  const auto outlasts = [&](const std::string& sql) {
    return BindSubscription(sources_, sql, {"ann", Role::kUser, /*on_loop=*/true}, 0)
        .outlasts_catalog();
  };
  EXPECT_TRUE(outlasts("SELECT v, COUNT(*) AS c FROM app.t GROUP BY v"));
  EXPECT_TRUE(outlasts("SELECT id FROM app.t WHERE v = '" + std::string(2000, 'v') + "'"));
  EXPECT_FALSE(outlasts("SELECT id FROM app.late"));
}

TEST_F(LiveInCluster, ATextThatIsNoQueryIsRefusedWithoutAWait) {
  EXPECT_NE(Subscribe("s", "SELECT FROM WHERE").at(0).find("INVALID_SQL"), std::string::npos);
  EXPECT_TRUE(when_applied_.empty());
}

TEST_F(LiveInCluster, ATableThatArrivesDuringTheWaitIsFound) {
  EXPECT_EQ(Subscribe("s", "SELECT * FROM app.late"), Texts());
  Create("CREATE TABLE app.late (id INT PRIMARY KEY) WITH (TYPE = 'USER')");
  EXPECT_NE(AfterWait().find("subscription_ack"), std::string::npos);
}

TEST_F(LiveInCluster, AWaitThatFailsEndsTheConnectionAndItsSubscriptions) {
  EXPECT_EQ(Subscribe("a", "SELECT * FROM app.t").size(), 1u);
  Subscribe("b", "SELECT * FROM app.t", R"({"from":1})");
  EXPECT_EQ(AfterWait(/*applied=*/false), "");
  EXPECT_EQ(outbox_.closed, 1013);
  EXPECT_EQ(hub_->counters().subscriptions, 0u);
}

}  // namespace
}  // namespace kalamdb::live
