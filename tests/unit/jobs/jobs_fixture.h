// A job queue on a real store, with workers and a clock that the test drives.
#pragma once

#include <deque>
#include <map>

#include "../shard/shard_fixture.h"
#include "jobs/jobs.h"

namespace kalamdb::jobs {

inline constexpr int64_t kHour = 3'600'000;
inline constexpr int64_t kStart = 1'800'000'000'000;  // a full minute

// Throws in place of the next `throws` commands.
struct ThrowingExecutor final : shard::CommandExecutor {
  void Submit(shard::Command command) override {
    if (throws == 0) return below->Submit(std::move(command));
    --throws;
    throw std::bad_alloc();
  }
  void AddMetaListener(catalog::MetaListener* listener) override {
    below->AddMetaListener(listener);
  }
  shard::CommandExecutor* below = nullptr;
  int throws = 0;
};

// Workers run when the test says so, and time passes when it does.
class JobsTest : public shard::ShardFixture {
 protected:
  void TearDown() override {
    jobs_.reset();
    ShardFixture::TearDown();
  }
  void OpenJobs() {
    workers_.clear();
    JobsDeps deps;
    deps.store = store_.get();
    failing_.below = executor_.get();
    deps.executor = &failing_;
    deps.clock = &time_;
    deps.log = jobs_log_.get();
    deps.run_on_worker = [this](std::string_view, std::function<void()> run) {
      if (std::exchange(launch_throws_, false)) throw std::bad_alloc();
      if (has_workers_) workers_.push_back(std::move(run));
      return has_workers_;
    };
    deps.set_timer = [this](int64_t micros) { timer_ = micros; };
    deps.max_concurrent = 2;
    auto jobs = Jobs::Open(deps);
    ASSERT_TRUE(jobs.ok()) << jobs.status().message();
    jobs_ = jobs.Take();
  }
  void Restart() {
    jobs_->Stop();
    jobs_.reset();
    OpenJobs();
  }
  void RunWorkers() {
    while (!workers_.empty()) {
      const auto run = std::move(workers_.front());
      workers_.pop_front();
      run();
    }
  }
  // Until the timer rings, which it does.
  void PassTime() {
    ASSERT_GE(timer_, 0);
    time_.Advance(timer_);
    jobs_->OnTimer();
  }
  void Register(std::string_view name, std::function<Result<JobOutcome>(JobContext&)> run,
                bool resumes = true) {
    JobType type;
    type.name = name;
    type.prefix = "TT";
    type.run = std::move(run);
    type.resumes = resumes;
    jobs_->Register(std::move(type));
  }
  std::string Submit(std::string_view type, std::string key = {}) {
    auto id = jobs_->Submit({type, "{}", std::move(key)});
    EXPECT_TRUE(id.ok()) << id.status().message();
    return id.ok() ? *id : std::string();
  }
  std::map<std::string, JobRecord> All() {
    std::map<std::string, JobRecord> all;
    EXPECT_TRUE(jobs_
                    ->ForEach([&](const JobRecord& job) {
                      EXPECT_TRUE(all.emplace(job.id, job).second) << job.id << " twice";
                      return true;
                    })
                    .ok());
    return all;
  }

  std::unique_ptr<Logger> jobs_log_ = Logger::Open({.console = false}).Take();
  ManualClock time_{kStart * 1000};
  std::deque<std::function<void()>> workers_;
  bool has_workers_ = true;
  bool launch_throws_ = false;
  ThrowingExecutor failing_;
  int64_t timer_ = -1;
  std::unique_ptr<Jobs> jobs_;
};

inline Result<JobOutcome> Succeed(JobContext&) { return JobOutcome::Completed("done"); }

}  // namespace kalamdb::jobs
