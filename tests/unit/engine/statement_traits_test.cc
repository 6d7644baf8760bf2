// What the engine knows of a request without parsing it.
#include "engine/statement_traits.h"

#include <gtest/gtest.h>

namespace kalamdb::engine {
namespace {

TEST(IsRemedy, NamesWhatFindsOrEndsTheCauseOfAnOverload) {
  for (const char* text : {"KILL STATEMENT '1'", "/* now */ cluster transfer-leader 2",
                           "SELECT * FROM system.running_statements", "DROP TOPIC a.t",
                           "drop consumer group g on a.t", ";KILL JOB '1';; KILL JOB '2';"}) {
    EXPECT_TRUE(IsRemedy(text)) << text;
  }
  for (const char* text :
       {"", "SELECT kill FROM t", "SELECT 'running_statements'", "DROP TABLE topic",
        "INSERT INTO t SELECT * FROM system.running_statements", "KILL JOB '1'; SELECT * FROM t",
        "SELECT * FROM t; KILL JOB '1'"}) {
    EXPECT_FALSE(IsRemedy(text)) << text;
  }
  EXPECT_FALSE(IsRemedy("KILL JOB '1';" + std::string(1000, ' ') + "SELECT 1"));
}

TEST(TransactionEndIn, NamesCommitAndRollbackOnlyIfNothingElseWouldRun) {
  using enum TransactionEnd;
  const std::pair<std::string, TransactionEnd> cases[] = {
      {"COMMIT", kCommit},
      {" commit /* now */ ;;\n", kCommit},
      {"; Rollback -- all", kRollback},
      {"ROLLBACK TO a;", kOther},
      {"COMMIT AND CHAIN", kOther},
      {"END", kNone},
      {"abort", kNone},
      {"", kNone},
      {"COMMITS", kNone},
      {"\"COMMIT\"", kNone},
      {"SELECT 1; COMMIT", kNone},
      {"COMMIT; SELECT 1", kNone},
      {"COMMIT /* open", kNone},
      {"COMMIT" + std::string(300, ' '), kNone},
  };
  for (const auto& [text, end] : cases) EXPECT_EQ(TransactionEndIn(text), end) << text;
}

}  // namespace
}  // namespace kalamdb::engine
