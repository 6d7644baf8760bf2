// Jobs run once, within the bounds, shared between accounts, and end with the pool.
#include "workers/worker_pool.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <latch>
#include <semaphore>
#include <stdexcept>
#include <thread>

#include "workers/workers.h"

namespace kalamdb::workers {
namespace {

using Admission = WorkerPool::Admission;

PoolOptions Options(int max_threads, size_t max_queued) {
  PoolOptions o;
  o.max_threads = max_threads;
  o.max_queued = max_queued;
  return o;
}

Admission Submit(WorkerPool& pool, std::function<void()> run, std::string account = "a",
                 size_t bytes = 0) {
  Job job;
  job.account = std::move(account);
  job.run = std::move(run);
  job.bytes = bytes;
  return pool.Submit(std::move(job));
}

TEST(WorkerPool, TwoAccountsCannotFillABusyQueue) {
  std::latch begun(1), go(1);
  PoolOptions options = Options(1, 8);
  options.max_queued_of_account = 4;
  options.max_queued_of_account_when_busy = 1;
  WorkerPool pool(options);
  const auto hold = [&] {
    begun.count_down();
    go.wait();
  };
  ASSERT_EQ(Submit(pool, hold), Admission::kTaken);
  begun.wait();
  int taken = 0;
  for (const char* account : {"a", "b"}) {
    for (int i = 0; i < 4; ++i)
      taken += Submit(pool, std::this_thread::yield, account) == Admission::kTaken;
  }
  EXPECT_EQ(taken, 6);
  EXPECT_EQ(Submit(pool, std::this_thread::yield, "c"), Admission::kTaken);
  go.count_down();
}

TEST(Workers, OneAccountCannotTakeEveryThreadForStatements) {
  ServerConfig config;
  config.memory.most_workers = 2;
  std::latch go(1);
  std::counting_semaphore<> begun(0), other_ran(0);
  Workers workers(config, 1, nullptr);
  const auto hold = [&] {
    begun.release();
    go.wait();
  };
  EXPECT_EQ(Submit(workers.statements, hold), Admission::kTaken);
  begun.acquire();
  EXPECT_EQ(Submit(workers.statements, hold), Admission::kTaken);
  EXPECT_EQ(Submit(workers.statements, [&] { other_ran.release(); }, "b"), Admission::kTaken);
  EXPECT_TRUE(other_ran.try_acquire_for(std::chrono::seconds(10)));
  go.count_down();
}

TEST(WorkerPool, JobsRunBesideEachOtherUpToTheLimit) {
  std::latch both(2), done(3);
  WorkerPool pool(Options(2, 10));
  EXPECT_EQ(pool.threads(), 0);
  // Each of the two waits for the other.
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(Submit(pool,
                     [&] {
                       both.arrive_and_wait();
                       done.count_down();
                     }),
              Admission::kTaken);
  }
  ASSERT_EQ(Submit(pool, [&] { done.count_down(); }), Admission::kTaken);
  done.wait();
  EXPECT_LE(pool.threads(), 2);
}

TEST(WorkerPool, AFullQueueRefuses) {
  std::latch go(1), started(1);
  std::atomic<int> ran{0};
  {
    WorkerPool pool(Options(1, 2));
    Submit(pool, [&] {
      started.count_down();
      go.wait();
      ++ran;
    });
    started.wait();
    EXPECT_EQ(Submit(pool, [&] { ++ran; }), Admission::kTaken);
    std::latch last(1);
    EXPECT_EQ(Submit(pool,
                     [&] {
                       ++ran;
                       last.count_down();
                     }),
              Admission::kTaken);
    EXPECT_EQ(Submit(pool, [&] { ++ran; }), Admission::kFull);
    go.count_down();
    last.wait();
  }
  EXPECT_EQ(ran, 3);
}

TEST(WorkerPool, TheLastOfItsMemoryIsForAccountsThatHoldLittle) {
  PoolOptions options = Options(1, 100);
  options.max_queued_bytes = 400;
  options.max_queued_bytes_of_account_when_busy = 10;
  std::latch go(1), started(1);
  WorkerPool pool(options);
  Submit(pool, [&] {
    started.count_down();
    go.wait();
  });
  started.wait();
  const auto queue = [&](std::string account, size_t bytes) {
    return pool.Submit({std::move(account), [] {}, bytes, {}});
  };
  EXPECT_EQ(queue("first", 300), Admission::kTaken);
  EXPECT_EQ(queue("first", 1), Admission::kAccountFull);
  EXPECT_EQ(queue("second", 100), Admission::kFull);
  EXPECT_EQ(queue("modest", 10), Admission::kTaken);
  go.count_down();
}

TEST(WorkerPool, AnAccountThatFillsItsQueueIsRefusedAlone) {
  PoolOptions options = Options(1, 100);
  options.max_queued_of_account = 2;
  options.max_queued_bytes_of_account = 100;
  std::latch go(1), started(1);
  WorkerPool pool(options);
  Submit(pool, [&] {
    started.count_down();
    go.wait();
  });
  started.wait();
  EXPECT_EQ(Submit(pool, [] {}, "greedy"), Admission::kTaken);
  EXPECT_EQ(Submit(pool, [] {}, "greedy"), Admission::kTaken);
  EXPECT_EQ(Submit(pool, [] {}, "greedy"), Admission::kAccountFull);
  EXPECT_EQ(Submit(pool, [] {}, "large", 1000),
            Admission::kTaken);  // nothing else of it waits
  EXPECT_EQ(Submit(pool, [] {}, "large", 1), Admission::kAccountFull);
  EXPECT_EQ(Submit(pool, [] {}, "other"), Admission::kTaken);
  go.count_down();
}

TEST(WorkerPool, AnAccountHasItsShareOfTheThreadsAndOthersGoAhead) {
  PoolOptions options = Options(4, 100);
  options.share = 2;
  std::latch go(1), begun(2), other(1), done(10);
  std::atomic<int> at_once{0}, most{0};
  WorkerPool pool(options);
  for (int i = 0; i < 10; ++i) {
    Submit(pool, [&, i] {
      const int now = ++at_once;
      for (int seen = most; now > seen && !most.compare_exchange_weak(seen, now);) {
      }
      if (i < 2) begun.count_down();
      go.wait();
      --at_once;
      done.count_down();
    });
  }
  begun.wait();
  Submit(pool, [&] { other.count_down(); }, "other");
  other.wait();  // although eight jobs came before
  go.count_down();
  done.wait();
  EXPECT_EQ(most, 2);
}

TEST(WorkerPool, AccountsTakeTurns) {
  std::latch go(1), started(1), done(6);
  std::string order;  // one thread writes it
  WorkerPool pool(Options(1, 100));
  Submit(pool, [&] {
    started.count_down();
    go.wait();
  });
  started.wait();
  for (const char* account : {"a", "a", "a", "a", "b", "c"}) {
    Submit(
        pool,
        [&, account] {
          order += account;
          done.count_down();
        },
        account);
  }
  go.count_down();
  done.wait();
  EXPECT_EQ(order, "abcaaa");
}

TEST(WorkerPool, APausedJobGivesItsPlaceToTheNextOfItsAccount) {
  PoolOptions options = Options(1, 100);
  options.share = 1;
  std::latch second(1), resumed(1), done(1);
  std::atomic<bool> third{false};
  WorkerPool pool(options);
  Submit(pool, [&] {
    {
      const WorkerPool::Pause pause(1);
      second.wait();  // for ever, unless the other job begins
    }
    resumed.count_down();
  });
  Submit(pool, [&] {
    second.count_down();
    resumed.wait();
    const WorkerPool::Pause pause(0);  // without an allowance a pause changes nothing
    Submit(pool, [&] { third = true; });
    EXPECT_FALSE(third);
    Submit(pool, [&] { done.count_down(); });
  });
  done.wait();
}

TEST(WorkerPool, AJobBeyondTheShareWaitsBetweenItsParts) {
  PoolOptions options = Options(4, 100);
  options.share = 1;
  std::latch second_runs(1), first_goes_on(1), done(1);
  std::atomic<bool> second_ended{false};
  WorkerPool pool(options);
  Submit(pool, [&] {
    {
      const WorkerPool::Pause pause(1);
      second_runs.wait();
    }
    first_goes_on.count_down();  // two of one share
    WorkerPool::AwaitShare();
    EXPECT_TRUE(second_ended);
    done.count_down();
  });
  Submit(pool, [&] {
    second_runs.count_down();
    first_goes_on.wait();
    second_ended = true;
  });
  done.wait();
}

TEST(WorkerPool, AJobOfManyPartsTakesTurnsWithAllAccountsThatWait) {
  PoolOptions options = Options(1, 100);
  options.turn = {};
  std::latch done(1);
  std::string order;
  WorkerPool pool(options);
  Submit(pool, [&] {
    Submit(pool, [&] {
      order += "own ";
      done.count_down();
    });
    EXPECT_TRUE(WorkerPool::TakeTurns());  // nobody else waits
    order += "first ";
    Submit(pool, [&] { order += "b "; }, "b");
    Submit(pool, [&] { order += "c "; }, "c");
    EXPECT_TRUE(WorkerPool::TakeTurns());
    order += "second ";
  });
  done.wait();
  EXPECT_EQ(order, "first b c second own ");
}

TEST(WorkerPool, OnlyAFewJobsWaitForATurnAndTheyChangePlacesWithoutANewThread) {
  PoolOptions options = Options(1, 100);
  options.turn = {};
  std::latch submitted(1), done(6);
  std::string refused;
  WorkerPool pool(options);
  for (const char* account : {"a", "b", "c", "d", "e", "f"}) {
    const auto run = [&, account] {
      submitted.wait();
      if (!WorkerPool::TakeTurns()) refused += account;
      done.count_down();
    };
    Submit(pool, run, account);
  }
  submitted.count_down();
  done.wait();
  EXPECT_EQ(refused, "e");  // f has no thread yet, and a has one when f gives way
}

TEST(WorkerPool, ItsThreadsYieldToOthers) {
  PoolOptions options = Options(1, 1);
  options.niceness = 3;
  const int own = getpriority(PRIO_PROCESS, 0);
  std::atomic<int> theirs{-100};
  std::latch done(1);
  WorkerPool pool(options);
  Submit(pool, [&] {
    theirs = getpriority(PRIO_PROCESS, static_cast<id_t>(gettid()));
    done.count_down();
  });
  done.wait();
  EXPECT_EQ(theirs, std::min(own + 3, 19));
  EXPECT_EQ(getpriority(PRIO_PROCESS, 0), own);
}

TEST(WorkerPool, AnExceptionEndsItsJobOnly) {
  std::latch done(1);
  WorkerPool pool(Options(1, 10));
  Submit(pool, [] { throw std::bad_alloc(); });
  Submit(pool, [] { throw 1; });  // NOLINT(hicpp-exception-baseclass)
  Submit(pool, [&] { done.count_down(); });
  done.wait();
}

TEST(WorkerPool, TellsWhatRuns) {
  std::latch go(1), started(1);
  WorkerPool pool(Options(1, 10));
  Job job;
  job.account = "alice";
  job.what = "SELECT 1";
  job.run = [&] {
    started.count_down();
    go.wait();
  };
  pool.Submit(std::move(job));
  started.wait();
  const std::vector<RunningJob> running = pool.Running();
  ASSERT_EQ(running.size(), 1U);
  EXPECT_EQ(running[0].account, "alice");
  EXPECT_EQ(running[0].what, "SELECT 1");
  go.count_down();
  pool.Stop();
  EXPECT_TRUE(pool.Running().empty());
}

TEST(Workers, AFewAccountsCannotFillTheQueueOfLivePages) {
  std::latch go(1);
  Workers workers(ServerConfig(), 1, nullptr);
  const auto fill = [&](const std::string& account) {
    size_t taken = 0;
    while (workers.pages.TryRun(account, [&] { go.wait(); })) ++taken;
    return taken;
  };
  fill("ann");
  EXPECT_GT(fill("bob"), 400u);
  for (int i = 0; i < 20; ++i) EXPECT_GE(fill(std::to_string(i)), 16u);
  go.count_down();
  workers.Stop();
}

TEST(WorkerPool, AnAccountThatIsFullWaitsForRoomToo) {
  std::latch go(1), started(1), told(1);
  PoolOptions options = Options(1, 100);
  options.max_queued_of_account = 1;
  WorkerPool pool(options);
  Submit(pool, [&] {
    started.count_down();
    go.wait();
  });
  started.wait();
  EXPECT_EQ(Submit(pool, [] {}), Admission::kTaken);
  EXPECT_EQ(Submit(pool, [] {}), Admission::kAccountFull);
  EXPECT_TRUE(pool.WhenRoom([&] { told.count_down(); }));
  EXPECT_FALSE(told.try_wait());
  go.count_down();
  told.wait();
}

TEST(WorkerPool, WhoWasRefusedIsToldOnceThereIsRoom) {
  std::latch go(1), started(1), told(1);
  std::atomic<int> calls{0};
  WorkerPool pool(Options(1, 1));
  EXPECT_FALSE(pool.WhenRoom([&] { ++calls; }));  // no worker that would tell
  Submit(pool, [&] {
    started.count_down();
    go.wait();
  });
  started.wait();
  ASSERT_TRUE(pool.WhenRoom([&] { ++calls; }));  // there is room
  EXPECT_EQ(calls, 1);
  ASSERT_EQ(Submit(pool, [] {}), Admission::kTaken);
  ASSERT_EQ(Submit(pool, [] {}), Admission::kFull);
  ASSERT_TRUE(pool.WhenRoom([&] {
    ++calls;
    told.count_down();
  }));
  EXPECT_EQ(calls, 1);
  go.count_down();
  told.wait();
  EXPECT_EQ(calls, 2);
  pool.Stop();
  EXPECT_FALSE(pool.WhenRoom([&] { ++calls; }));
}

TEST(WorkerPool, StoppingFinishesWhatRunsAndDropsWhatWaits) {
  PoolOptions options = Options(1, 10'000'000);  // never full: only stopping refuses
  options.max_queued_of_account = options.max_queued;
  std::latch go(1), started(1);
  std::atomic<bool> first{false}, second{false};
  auto waits = std::make_shared<int>(0);
  WorkerPool pool(options);
  Submit(pool, [&] {
    started.count_down();
    go.wait();
    // A job may still ask, and is told no.
    EXPECT_EQ(Submit(pool, [&] { second = true; }), Admission::kFull);
    first = true;
  });
  started.wait();
  Submit(pool, [&second, waits] { second = true; });
  std::thread stopper([&] { pool.Stop(); });
  while (Submit(pool, [] {}) == Admission::kTaken) std::this_thread::yield();
  go.count_down();
  stopper.join();
  EXPECT_TRUE(first);
  EXPECT_FALSE(second);
  EXPECT_EQ(waits.use_count(), 1);
  EXPECT_EQ(pool.threads(), 0);
  EXPECT_EQ(Submit(pool, [] {}), Admission::kFull);
  pool.Stop();
}

}  // namespace
}  // namespace kalamdb::workers
