// The order in which the jobs of accounts and those of the server run.
#include "jobs_fixture.h"

namespace kalamdb::jobs {
namespace {

TEST_F(JobsTest, OrdinaryAccountsLeaveWorkersToTheServer) {
  OpenJobs();
  Register("work", Succeed);
  jobs_->Start();
  for (const char* account : {"ann", "ann", "bob"}) {
    ASSERT_TRUE(jobs_->Submit({"work", "{}", "", account}).ok());
  }
  EXPECT_EQ(workers_.size(), 1U);
  Submit("work");
  EXPECT_EQ(workers_.size(), 2U);
  RunWorkers();
  for (const auto& [id, job] : All()) EXPECT_EQ(job.status, JobStatus::kCompleted) << id;
}

TEST_F(JobsTest, AnAccountDoesNotWaitBehindTheBacklogOfOthers) {
  OpenJobs();
  std::string order;
  Register("work", [&](JobContext& context) {
    order += context.parameters;
    return Succeed(context);
  });
  jobs_->Start();
  for (const char* account : {"1", "1", "1", "2", "2", "2", "3"}) {
    ASSERT_TRUE(jobs_->Submit({"work", account, "", account}).ok());
  }
  RunWorkers();
  EXPECT_EQ(order.substr(0, 2), "13");
}

TEST_F(JobsTest, LaterJobsOfAdministratorsDoNotOvertakeThoseOfAccounts) {
  OpenJobs();
  std::string order;
  Register("work", [&](JobContext& context) {
    order += context.parameters;
    return Succeed(context);
  });
  jobs_->Start();
  for (const char* account : {"", "", "1", "", ""}) {
    ASSERT_TRUE(jobs_->Submit({"work", *account == '\0' ? "0" : account, "", account}).ok());
  }
  RunWorkers();
  EXPECT_EQ(order, "00100");
}

TEST_F(JobsTest, BusyAccountsDoNotStarveAnAccountWithABacklog) {
  constexpr int kBusyJobs = 200;
  OpenJobs();
  std::string order;
  Register("work", [&](JobContext& context) -> Result<JobOutcome> {
    order += context.parameters;
    // Two accounts take turns, and never have more than one job open.
    if (context.parameters != "b" && order.size() < kBusyJobs) {
      const char* const other = context.parameters == "1" ? "2" : "1";
      EXPECT_TRUE(jobs_->Submit({"work", other, "", other}).ok());
    }
    return Succeed(context);
  });
  jobs_->Start();
  for (const char* account : {"1", "b", "b", "b"}) {
    ASSERT_TRUE(jobs_->Submit({"work", account, "", account}).ok());
  }
  RunWorkers();
  EXPECT_LT(order.rfind('b'), 20U) << order;
}

}  // namespace
}  // namespace kalamdb::jobs
