#include "jobs/reclaim_progress.h"

#include <gtest/gtest.h>

namespace kalamdb::jobs {
namespace {

TEST(ReclaimProgress, ReadsAndWritesWhatStoredJobsHold) {
  for (const char* text : {"", "rows 0", "files 0", "17", "17 3"})
    EXPECT_EQ(ReclaimProgress::Parse(text).Text(), text);
  EXPECT_EQ(ReclaimProgress::Parse("17 3").deleted_by, 17U);
  EXPECT_EQ(ReclaimProgress::Parse("17 3").count, 3U);
  EXPECT_FALSE(ReclaimProgress::Parse("files 3").deleted_by);
}

}  // namespace
}  // namespace kalamdb::jobs
