#include "shard/background_pace.h"

#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

class Pace : public ShardFixture {
 protected:
  Command Inserts(const TablePtr& table, size_t rows) {
    std::vector<RowWrite> writes;
    for (size_t i = 0; i < rows; ++i) writes.push_back(Insert(*table, ++last_id_, "v"));
    return CommandOf(table, "u", std::move(writes));
  }

  int64_t last_id_ = 0;
};

TEST_F(Pace, AStepIsAsLargeAsWhatOthersWroteSinceTheLastOne) {
  const TablePtr table = Create("t");
  BackgroundPace pace(executor_.get());
  const auto after_others_wrote = [&](size_t rows) {
    EXPECT_TRUE(executor_->Execute(Inserts(table, rows)).status.ok());
    EXPECT_TRUE(pace.Execute(Inserts(table, 100)).ok());
    return pace.writes();
  };
  EXPECT_EQ(after_others_wrote(1000), kBackgroundWrites);  // before the work began
  EXPECT_EQ(after_others_wrote(1000), 1000U);
  EXPECT_EQ(after_others_wrote(1), kBackgroundWrites);
  EXPECT_EQ(after_others_wrote(9000), BackgroundPace::kMostWrites);
}

}  // namespace
}  // namespace kalamdb::shard
