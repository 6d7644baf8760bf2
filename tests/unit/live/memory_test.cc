// What subscriptions get while other clients fill the SendMemory.
#include "live_fixture.h"

namespace kalamdb::live {
namespace {

class LiveMemory : public LiveTest {
 protected:
  void Fill() { others_.Set(send_memory_.limit()); }
  void Free() { others_.Set(0); }
  void InsertRow(int id, int bytes) {
    Change(fmt::format("INSERT INTO t (id, v) VALUES ({}, REPEAT('x', {}))", id, bytes));
  }
  // Lets a pause pass, and every read end.
  void Proceed() {
    loop_.Run();
    loop_.PassTime();
    RunJobs();
    Drained();
    RunJobs();
  }

  SendMemory::Charge others_{&send_memory_};
};

TEST_F(LiveMemory, SmallChangesGoOnAndLargeOnesWaitInOrder) {
  Subscribe("s", "SELECT id, v FROM app.t");
  Fill();
  InsertRow(1, 100);
  EXPECT_EQ(Changes(), Texts({"insert 1"}));
  EXPECT_EQ(loop_.drops, 0);
  InsertRow(2, 10'000);
  InsertRow(3, 100);
  Proceed();
  Proceed();
  EXPECT_EQ(Changes(), Texts());
  EXPECT_GT(loop_.drops, 0);
  Free();
  Proceed();
  EXPECT_EQ(Changes(), Texts({"insert 2", "insert 3"}));
  EXPECT_EQ(send_memory_.used(), 0u);
}

TEST_F(LiveMemory, PagesGetShort) {
  for (int id = 1; id <= 20; ++id) InsertRow(id, 1000);
  Fill();
  const Texts first = Subscribe("s", "SELECT id, v FROM app.t", "{}");
  ASSERT_EQ(first.size(), 2u);
  EXPECT_LT(first[1].size(), 2 * SendMemory::kSmallBytes);
  EXPECT_NE(first[1].find(R"("has_more":true)"), std::string::npos);
}

TEST_F(LiveMemory, SmallRowsDoNotWaitForALargeOneBehindThem) {
  InsertRow(1, 100);
  InsertRow(2, 10'000);
  Fill();
  const Texts first = Subscribe("s", "SELECT id, v FROM app.t", "{}");
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[1].find(R"("id":2)"), std::string::npos);
  Free();
  NextBatch("s", LastSeq(first[1]));
  EXPECT_NE(outbox_.Take().at(0).find(R"("id":2)"), std::string::npos);
}

TEST_F(LiveMemory, APageThatWaitsHoldsNoChangesAndLosesNone) {
  InsertRow(1, 10'000);
  Fill();
  EXPECT_EQ(Subscribe("s", "SELECT id, v FROM app.t", R"({"last_rows":5})"), Texts());
  InsertRow(2, 100);
  Proceed();
  EXPECT_EQ(send_memory_.used(), send_memory_.limit());
  Free();
  Proceed();
  const Texts messages = Changes();
  ASSERT_EQ(messages.size(), 3u);
  EXPECT_NE(messages[1].find(R"("id":1)"), std::string::npos);
  EXPECT_EQ(messages[2], "insert 2");
}

TEST_F(LiveMemory, AnAnswerWithLargeRowsWaits) {
  InsertRow(1, 10'000);
  Fill();
  Subscribe("a", "SELECT id, v FROM app.t ORDER BY id LIMIT 5", "{}");
  Proceed();
  Proceed();
  EXPECT_EQ(outbox_.Take(), Texts());
  Free();
  Proceed();
  EXPECT_EQ(outbox_.Take().size(), 2u);
}

TEST_F(LiveMemory, ASessionMayEndWhileItWaits) {
  InsertRow(1, 10'000);
  Fill();
  EXPECT_EQ(Subscribe("s", "SELECT id, v FROM app.t", "{}"), Texts());
  Connect(Role::kDba);
  Free();
  Proceed();
  EXPECT_EQ(outbox_.Take(), Texts());
}

}  // namespace
}  // namespace kalamdb::live
