#include "jobs/jobs.h"

#include <fmt/format.h>

#include "../storage/unsynced_env.h"
#include "jobs_fixture.h"

namespace kalamdb::jobs {
namespace {

TEST_F(JobsTest, AnExceptionOutsideOfTheHandlerTakesNoPlaceForGood) {
  OpenJobs();
  Register("work", [](JobContext&) { return JobOutcome::Completed("done"); });
  jobs_->Start();
  launch_throws_ = true;
  const std::string first = Submit("work");
  EXPECT_TRUE(workers_.empty());
  const std::string second = Submit("work");
  EXPECT_EQ(workers_.size(), 2U);  // all that may run
  failing_.throws = 2;             // neither can record its end
  RunWorkers();
  PassTime();
  EXPECT_EQ(workers_.size(), 2U);
  RunWorkers();
  for (const std::string& id : {first, second}) EXPECT_EQ(All()[id].status, JobStatus::kCompleted);
}

TEST_F(JobsTest, AHandlerThatLacksMemoryIsTriedAgain) {
  OpenJobs();
  int runs = 0;
  Register("work", [&](JobContext&) {
    if (++runs == 1) throw std::bad_alloc();
    return JobOutcome::Completed("done");
  });
  jobs_->Start();
  const std::string id = Submit("work");
  RunWorkers();
  PassTime();
  RunWorkers();
  EXPECT_EQ(All()[id].status, JobStatus::kCompleted);
}

TEST_F(JobsTest, WhoeverSeesTheEndOfAJobCanUseItsKey) {
  OpenJobs();
  Register("work", Succeed);
  jobs_->Start();
  const std::string id = Submit("work", "key");
  const auto check = [&] {
    catalog::MetaChange change;
    const bool key_is_free = jobs_->AddTo(&change, {"work", "{}", "key"}).ok();
    EXPECT_EQ(IsFinished(All()[id].status), key_is_free);
    return key_is_free;
  };
  // The end of a job is logged between the commit of its record and the end of its run.
  int lines = 0;
  jobs_log_->set_listener([&](LogLevel, std::string_view, std::string_view) {
    ++lines;
    check();
  });
  RunWorkers();
  jobs_log_->set_listener(nullptr);
  EXPECT_EQ(lines, 1);
  EXPECT_TRUE(check());
}

TEST_F(JobsTest, JobsThatWaitForFilesTakeNoThreadAndGetThemInOrder) {
  OpenJobs();
  std::vector<std::string> order;
  std::vector<bool> wanted;
  Register("files", [&](JobContext& context) -> Result<JobOutcome> {
    if (!context.files->TryTake()) return JobOutcome::AwaitFiles();
    order.push_back(context.id);
    wanted.push_back(context.files->wanted());
    return Succeed(context);
  });
  Register("other", Succeed);
  jobs_->Start();
  auto statement = jobs_->WaitForFiles(StopToken());
  ASSERT_TRUE(statement.ok());
  const std::string first = Submit("files"), killed = Submit("files"), last = Submit("files");
  const std::string other = Submit("other");
  RunWorkers();
  EXPECT_EQ(All()[other].status, JobStatus::kCompleted);
  EXPECT_EQ(timer_, -1);
  EXPECT_TRUE(jobs_->Kill(killed).ok());

  std::atomic<bool> ends{true};
  StopToken stopped;
  stopped.WatchServer(&ends);
  EXPECT_FALSE(jobs_->WaitForFiles(stopped).ok());
  EXPECT_TRUE(order.empty());

  statement->reset();
  EXPECT_EQ(workers_.size(), 1u);
  RunWorkers();
  EXPECT_EQ(order, (std::vector{first, last}));
  EXPECT_EQ(wanted, (std::vector{true, false}));
}

TEST_F(JobsTest, RecurringWorkWaitsForFilesWithoutATimer) {
  OpenJobs();
  int runs = 0;
  RecurringType type;
  type.name = "files";
  type.prefix = "TT";
  type.run = [&](JobContext& context) -> Result<RecurringOutcome> {
    if (!context.files->TryTake()) return RecurringOutcome::AwaitFiles();
    ++runs;
    return RecurringOutcome();
  };
  jobs_->Register(std::move(type));
  auto statement = jobs_->WaitForFiles(StopToken());
  jobs_->Start();
  RunWorkers();
  EXPECT_EQ(std::pair(runs, timer_), std::pair(0, int64_t{-1}));
  statement->reset();
  RunWorkers();
  EXPECT_EQ(runs, 1);
  EXPECT_TRUE(jobs_->WaitForFiles(StopToken()).ok());
}

TEST_F(JobsTest, AJobIsPartOfTheCommitThatAsksForIt) {
  OpenJobs();
  Register("work", Succeed);
  jobs_->Start();
  {
    catalog::MetaChange never_committed;
    ASSERT_TRUE(jobs_->AddTo(&never_committed, {"work", "{}", "key"}).ok());
  }
  EXPECT_TRUE(workers_.empty());
  EXPECT_TRUE(All().empty());

  const std::string id = Submit("work", "key");
  EXPECT_EQ(All()[id].status, JobStatus::kQueued);
  EXPECT_EQ(jobs_->Submit({"work", "{}", "key"}).code(), ErrorCode::kIdempotentConflict);
  RunWorkers();
  EXPECT_EQ(All()[id].status, JobStatus::kCompleted);
  EXPECT_EQ(All()[id].message, "done");
  EXPECT_EQ(timer_, -1);
  Submit("work", "key");  // a finished job keeps no key
}

TEST_F(JobsTest, JobsThatAnEndOfTheServerCutOffGoOnOrFail) {
  OpenJobs();
  const auto cut_off = [this](JobContext& context) -> Result<JobOutcome> {
    context.progress = "half";
    jobs_->Stop();
    return context.stop.Check();
  };
  Register("resumes", [](JobContext& context) -> Result<JobOutcome> {
    context.progress = "half";
    return JobOutcome::Again(1000);
  });
  Register("once", cut_off, false);
  jobs_->Start();
  const std::string resumes = Submit("resumes");
  RunWorkers();
  const std::string once = Submit("once");
  RunWorkers();

  Restart();
  std::string progress;
  Register("resumes", [&](JobContext& context) {
    progress = context.progress;
    return Succeed(context);
  });
  Register("once", Succeed, false);
  jobs_->Start();
  RunWorkers();
  EXPECT_EQ(progress, "half");
  EXPECT_EQ(All()[resumes].status, JobStatus::kCompleted);
  EXPECT_EQ(All()[once].status, JobStatus::kFailed);
  EXPECT_EQ(All()[once].message, "Server restarted");
}

TEST_F(JobsTest, OnlyACopyThatHasNotBegunSurvivesARestartAndNoneARewind) {
  OpenJobs();
  for (const auto& [restored, rewound] : {std::pair(false, false), {true, true}, {false, true}}) {
    const auto open = [this] {
      Restart();
      Register("once", Succeed, /*resumes=*/false);
      JobType copy;
      copy.name = "copy";
      copy.prefix = "TT";
      copy.resumes = false;
      copy.copies_database = true;
      copy.run = [this](JobContext& context) -> Result<JobOutcome> {
        if (context.parameters == "{}") return Succeed(context);
        jobs_->Stop();
        return context.stop.Check();
      };
      jobs_->Register(std::move(copy));
    };
    open();
    jobs_->Start();
    const std::string began = jobs_->Submit({"copy", R"({"cut_off":true})"}).Take();
    RunWorkers();
    const std::string queued = Submit("copy"), once = Submit("once");

    open();
    jobs_->Start(restored, rewound ? INT64_MAX : 0);
    RunWorkers();
    EXPECT_EQ(All()[began].status, restored ? JobStatus::kCompleted : JobStatus::kFailed);
    EXPECT_EQ(All()[queued].status, rewound ? JobStatus::kFailed : JobStatus::kCompleted);
    EXPECT_EQ(All()[once].status, JobStatus::kFailed);
  }
}

TEST_F(JobsTest, WhatMayPassIsTriedAgainWithGrowingPauses) {
  OpenJobs();
  int runs = 0;
  Register("busy", [&](JobContext&) -> Result<JobOutcome> {
    ++runs;
    return Status(ErrorCode::kUnavailable, "busy");
  });
  Register("broken", [](JobContext&) -> Result<JobOutcome> { return InternalError("broken"); });
  jobs_->Start();
  const std::string broken = Submit("broken");
  RunWorkers();
  EXPECT_EQ(All()[broken].status, JobStatus::kFailed);

  const std::string busy = Submit("busy");
  int64_t last_pause = 0;
  for (int retry = 0; retry < 3; ++retry) {
    RunWorkers();
    EXPECT_EQ(All()[busy].status, JobStatus::kRetrying);
    EXPECT_GT(timer_, last_pause);
    last_pause = timer_;
    PassTime();
  }
  RunWorkers();
  EXPECT_EQ(runs, 4);
  EXPECT_EQ(All()[busy].status, JobStatus::kFailed);
  EXPECT_EQ(All()[busy].message, "busy");
}

TEST_F(JobsTest, AKilledJobStaysCancelledAndKeepsItsKeyUntilItHasEnded) {
  OpenJobs();
  Status stopped, second;
  Register("work", [&](JobContext& context) -> Result<JobOutcome> {
    EXPECT_TRUE(context.stop.Check().ok());
    EXPECT_TRUE(jobs_->Kill(context.id).ok());
    stopped = context.stop.Check();
    second = jobs_->Submit({"work", "{}", "key"}).status();
    return JobOutcome::Completed("too late");
  });
  jobs_->Start();
  const std::string id = Submit("work", "key");
  RunWorkers();
  EXPECT_FALSE(stopped.ok());
  EXPECT_EQ(second.code(), ErrorCode::kIdempotentConflict);
  EXPECT_EQ(All()[id].status, JobStatus::kCancelled);
  EXPECT_EQ(All()[id].message, "Cancelled by user");
  EXPECT_EQ(jobs_->Kill(id).message(), "Cannot cancel job in status Cancelled");
  EXPECT_EQ(jobs_->Kill("TT-1").code(), ErrorCode::kNotFound);

  const std::string waiting = Submit("work");  // its worker has not begun
  EXPECT_TRUE(jobs_->Kill(waiting).ok());
  Restart();
  Register("work", Succeed);
  jobs_->Start();
  EXPECT_TRUE(workers_.empty());
  EXPECT_EQ(All()[waiting].status, JobStatus::kCancelled);
}

TEST_F(JobsTest, AJobStaysOpenUntilItsUndoHasSucceeded) {
  OpenJobs();
  const auto open = [&] { return jobs_->FindOpen([](const JobRecord&) { return true; }); };
  const auto undo = [&](const JobRecord&) { return InvalidOperation(open()); };
  jobs_->Register(JobType{.name = "work", .prefix = "TT", .run = Succeed, .before_kill = undo});
  jobs_->Start();
  const std::string id = Submit("work");
  EXPECT_EQ(jobs_->Kill(id).message(), id);
  RunWorkers();
  EXPECT_EQ(All()[id].status, JobStatus::kCompleted);
}

class JobsOnAFullDisk : public JobsTest {
 protected:
  void SetUp() override {
    store_options_.env = disk_.env.get();
    store_options_.recovery_pause_millis = 0;
    JobsTest::SetUp();
  }
  UnsyncedEnv disk_;
};

TEST_F(JobsOnAFullDisk, AJobThatEndedKeepsNoKeyWhileItsEndCannotBeWritten) {
  OpenJobs();
  Register("work", [this](JobContext& context) {
    disk_.fs->SetFull(true);
    return Succeed(context);
  });
  jobs_->Start();
  const std::string id = Submit("work", "key");
  RunWorkers();
  EXPECT_EQ(All()[id].status, JobStatus::kCompleted);
  disk_.fs->SetFull(false);
  ASSERT_TRUE(UntilTaken([&] { return store_->Write({}, true); }).ok());
  const std::string next = Submit("work", "key");
  PassTime();
  RunWorkers();
  EXPECT_EQ(All()[id].status, JobStatus::kCompleted);
  EXPECT_NE(next, id);
}

TEST_F(JobsTest, NoMoreRunAtATimeThanAllowed) {
  OpenJobs();
  Register("work", Succeed);
  jobs_->Start();
  for (int i = 0; i < 5; ++i) Submit("work");
  EXPECT_EQ(workers_.size(), 2U);
  auto counts = jobs_->Count();
  ASSERT_TRUE(counts.ok());
  EXPECT_EQ(counts->running + counts->queued, 5U);
  RunWorkers();
  counts = jobs_->Count();
  ASSERT_TRUE(counts.ok());
  EXPECT_EQ(counts->total, 5U);
  EXPECT_EQ(counts->running + counts->queued + counts->failed, 0U);
}

TEST_F(JobsTest, RecurringWorkSleepsUntilSomethingIsDue) {
  OpenJobs();
  int runs = 0;
  RecurringOutcome outcome;
  RecurringType type;
  type.name = "retention";
  type.prefix = "RT";
  type.run = [&](JobContext&) -> Result<RecurringOutcome> {
    ++runs;
    return outcome;
  };
  RecurringWork* work = jobs_->Register(std::move(type));
  jobs_->Start();
  RunWorkers();
  EXPECT_EQ(runs, 1);
  EXPECT_EQ(timer_, -1);
  EXPECT_TRUE(All().empty());  // it found nothing to do

  work->DueBy(kStart + kHour + 1);
  work->DueBy(kStart + 2 * kHour);
  EXPECT_TRUE(workers_.empty());
  EXPECT_EQ(timer_, (kHour + 60'000) * 1000);  // on the full minute
  outcome = {"removed 3 rows", kStart + 3 * kHour};
  PassTime();
  RunWorkers();
  EXPECT_EQ(All().size(), 1U);
  outcome = {"removed 4 rows", kNever};
  PassTime();
  RunWorkers();
  EXPECT_EQ(runs, 3);
  ASSERT_EQ(All().size(), 1U);  // one row for a day
  EXPECT_EQ(All().begin()->second.message, "removed 4 rows");
  EXPECT_EQ(timer_, -1);
}

TEST_F(JobsTest, RecurringWorkMayBeDueAfterSoManyJobs) {
  OpenJobs();
  int runs = 0;
  RecurringType type;
  type.name = "job_cleanup";
  type.prefix = "JC";
  type.every_jobs = 3;
  type.run = [&](JobContext&) -> Result<RecurringOutcome> {
    ++runs;
    return RecurringOutcome();
  };
  jobs_->Register(std::move(type));
  Register("quick", [](JobContext&) { return JobOutcome::Completed(""); });
  jobs_->Start();
  for (int jobs = 0; jobs < 7; ++jobs) {
    RunWorkers();
    EXPECT_EQ(runs, 1 + jobs / 3);
    Submit("quick");
  }
  RunWorkers();
}

TEST_F(JobsTest, RecurringWorkComesBackSoonAfterAFailureThatMayPass) {
  OpenJobs();
  Status failure = StorageError("the disk is full");
  RecurringType type;
  type.name = "retention";
  type.prefix = "RT";
  type.run = [&](JobContext&) -> Result<RecurringOutcome> { return failure; };
  jobs_->Register(std::move(type));
  jobs_->Start();
  RunWorkers();
  EXPECT_EQ(timer_, 60'000 * 1000);

  failure = Corruption("a record is damaged");
  PassTime();
  RunWorkers();
  EXPECT_EQ(timer_, kHour * 1000);
}

TEST_F(JobsTest, RecurringWorkThatFindsNoWorkerIsTriedAgain) {
  OpenJobs();
  RecurringType type;
  type.name = "retention";
  type.prefix = "RT";
  type.round_millis = 1000;
  type.run = [](JobContext&) -> Result<RecurringOutcome> { return RecurringOutcome(); };
  jobs_->Register(std::move(type));
  has_workers_ = false;
  jobs_->Start();
  has_workers_ = true;
  PassTime();
  EXPECT_EQ(workers_.size(), 1U);
  RunWorkers();
}

TEST_F(JobsTest, KilledRecurringWorkPausesForAnHour) {
  OpenJobs();
  RecurringType type;
  type.name = "retention";
  type.prefix = "RT";
  type.run = [](JobContext&) -> Result<RecurringOutcome> { return RecurringOutcome(); };
  jobs_->Register(std::move(type));
  jobs_->Start();
  ASSERT_TRUE(jobs_->Kill(All().begin()->first).ok());
  RunWorkers();
  EXPECT_EQ(timer_, kHour * 1000);
}

TEST_F(JobsTest, AJobThatIsKilledAsItBeginsStaysCancelled) {
  OpenJobs();
  Register("once", Succeed, /*resumes=*/false);
  jobs_->Start();
  const std::string id = Submit("once");
  ASSERT_TRUE(jobs_->Kill(id).ok());
  RunWorkers();
  Restart();
  Register("once", Succeed, /*resumes=*/false);
  jobs_->Start();
  RunWorkers();
  EXPECT_EQ(All()[id].status, JobStatus::kCancelled);
}

TEST_F(JobsTest, FinishedJobsGoWhenTheyAreOldOrTooMany) {
  OpenJobs();
  Register("work", Succeed);
  jobs_->Start();
  std::vector<std::string> ids;
  for (int i = 0; i < 4; ++i) {
    ids.push_back(Submit("work"));
    RunWorkers();
    time_.Advance(kHour * 1000);
  }
  JobBook book(store_.get(), executor_.get());
  auto removed = book.RemoveFinished(kStart + 1, 10);
  ASSERT_TRUE(removed.ok());
  EXPECT_EQ(removed->jobs, 1U);
  EXPECT_EQ(removed->oldest_millis, kStart + kHour);
  removed = book.RemoveFinished(0, 1);
  ASSERT_TRUE(removed.ok());
  EXPECT_EQ(removed->jobs, 2U);
  ASSERT_EQ(All().size(), 1U);
  EXPECT_EQ(All().begin()->first, ids.back());
}

}  // namespace
}  // namespace kalamdb::jobs
