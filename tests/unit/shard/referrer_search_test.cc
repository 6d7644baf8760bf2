// A key is deleted whose referring rows were many, and have mostly been deleted before.
#include "shard/referrer_search.h"

#include "pipeline_fixture.h"

namespace kalamdb::shard {
namespace {

class ReferrerSearchTest : public PipelineTest {
 protected:
  static constexpr int64_t kChildren = 14'000;  // several slices

  // All children but `kept` are deleted.
  void Fill(const std::vector<int64_t>& kept) {
    std::tie(parents_, children_) = CreateFamily();
    ASSERT_TRUE(
        Execute(parents_, "u", {Insert(*parents_, 1, "p"), Insert(*parents_, 2, "q")}).status.ok());
    std::vector<RowWrite> inserts, deletes;
    for (int64_t id = 0; id < kChildren; ++id) inserts.push_back(Insert(*children_, id, "p"));
    const CommandOutcome inserted = Execute(children_, "u", std::move(inserts));
    ASSERT_TRUE(inserted.status.ok());
    for (int64_t id = 0; id < kChildren; ++id) {
      if (std::ranges::contains(kept, id)) continue;
      deletes.push_back(Delete(id, View(inserted.rows[static_cast<size_t>(id)]).seq()));
    }
    ASSERT_TRUE(Execute(children_, "u", std::move(deletes)).status.ok());
  }
  RowWrite DeleteOf(const TablePtr& table, int64_t id) {
    return Delete(id, View(Stored(*table, "u", id)).seq());
  }
  Command DeleteParent(const std::vector<int64_t>& with_children = {}) {
    Command command = CommandOf(parents_, "u", {DeleteOf(parents_, 1)});
    for (const int64_t id : with_children) {
      command.rows.push_back({children_, "u", {DeleteOf(children_, id)}});
    }
    return command;
  }
  ErrorCode CodeOf(Command command) { return executor_->Execute(std::move(command)).status.code(); }
  // Runs `other` after the first attempt of `deletion`.
  std::pair<CommandOutcome, CommandOutcome> Meanwhile(Command deletion, Command other) {
    HeldExecutor held(executor_.get());
    Submitted first(executor_.get(), std::move(deletion));
    Submitted second(executor_.get(), std::move(other));
    held.Release();
    return {first.Wait(), second.Wait()};
  }

  TablePtr parents_, children_;
};

TEST_F(ReferrerSearchTest, OtherCommandsDoNotWaitForIt) {
  Fill({});
  const auto [deletion, other] =
      Meanwhile(DeleteParent(), CommandOf(children_, "u", {Insert(*children_, -1, "q")}));
  ASSERT_TRUE(deletion.status.ok() && other.status.ok());
  EXPECT_LT(other.last_seq, deletion.last_seq);
  EXPECT_EQ(executor_->stats().queued_bytes, 0U);
}

TEST_F(ReferrerSearchTest, FindsEachRowThatTheCommandLeaves) {
  Fill({0, 6000, kChildren - 1});
  EXPECT_EQ(CodeOf(DeleteParent({0})), ErrorCode::kConstraintViolation);
  EXPECT_EQ(CodeOf(DeleteParent({0, 6000})), ErrorCode::kConstraintViolation);
  EXPECT_EQ(CodeOf(DeleteParent({0, kChildren - 1})), ErrorCode::kConstraintViolation);
  EXPECT_EQ(CodeOf(DeleteParent({0, 6000, kChildren - 1})), ErrorCode::kOk);
}

TEST_F(ReferrerSearchTest, ALargeCommandKeepsItsRows) {
  Fill({});
  Command command = DeleteParent();
  command.rows.push_back({table_, "u", {Insert(*table_, 1, std::string(200'000, 'x'))}});
  const CommandOutcome outcome = executor_->Execute(std::move(command));
  EXPECT_EQ(outcome.deleted, 1U);
  EXPECT_EQ(outcome.inserted, 1U);
}

TEST_F(ReferrerSearchTest, AReferrerThatIsRefusedDoesNotDisturbIt) {
  Fill({});
  const RowWrite child = Insert(*children_, -1, "p");
  const auto [deletion, other] =
      Meanwhile(DeleteParent(), CommandOf(children_, "u", {child, child}));
  EXPECT_EQ(other.status.code(), ErrorCode::kAlreadyExists);
  EXPECT_EQ(deletion.deleted, 1U);
}

TEST_F(ReferrerSearchTest, ANewReferrerSendsTheCommandBack) {
  Fill({});
  const auto [deletion, other] =
      Meanwhile(DeleteParent(), CommandOf(children_, "u", {Insert(*children_, -1, "p")}));
  EXPECT_TRUE(other.status.ok());
  EXPECT_EQ(deletion.status.code(), ErrorCode::kRetry);
}

TEST_F(ReferrerSearchTest, ABarrierWaitsForIt) {
  Fill({});
  Command barrier = CommandOf(table_, "u", {Insert(*table_, 1, "a")});
  barrier.is_barrier = true;
  const auto [deletion, other] = Meanwhile(DeleteParent(), std::move(barrier));
  ASSERT_TRUE(deletion.status.ok() && other.status.ok());
  EXPECT_GT(other.last_seq, deletion.last_seq);
}

TEST_F(ReferrerSearchTest, AMutationIsAskedOnce) {
  Fill({});
  int asked = 0;
  const auto mutation = MakeMutation([&](const RowView*, std::string*) {
    ++asked;
    return Result<Mutation::Action>(Mutation::Action::kDelete);
  });
  EXPECT_EQ(CodeOf(CommandOf(parents_, "u", {Mutate(1, mutation)})), ErrorCode::kDecideOutside);
  EXPECT_EQ(asked, 1);
}

TEST_F(ReferrerSearchTest, TheFirstAttemptIsNoWriteOfSomebodyElse) {
  Fill({});
  Command command = DeleteParent();
  command.rows[0].watched = parents_->watch.WatchAndCount();
  EXPECT_EQ(CodeOf(std::move(command)), ErrorCode::kOk);
}

}  // namespace
}  // namespace kalamdb::shard
