// A signal ends the process in time, whatever its threads do.
#include "assembly/ending.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <memory>

namespace kalamdb::server {
namespace {

class EndingTest : public testing::Test {
 protected:
  void SetUp() override { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  static int BlockSignals() {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigprocmask(SIG_BLOCK, &set, nullptr);
    return signalfd(-1, &set, SFD_CLOEXEC);
  }
  // Gets the signal, and then either ends in order or never.
  static void Serve(bool in_order) {
    const int signals = BlockSignals();
    LogOptions options;
    options.console = true;
    const std::unique_ptr<Logger> log = std::move(*Logger::Open(options));
    {
      Ending ending(signals, log.get(), in_order ? 60'000 : 50);
      ending.Watch([] { return std::string("alice for 9 s: SELECT 1"); });
      kill(getpid(), SIGTERM);
      while (!in_order) pause();
    }
    _exit(7);
  }
};

TEST_F(EndingTest, WhatDoesNotStopIsNamedAndEndedWithTheProcess) {
  EXPECT_EXIT(Serve(false), testing::ExitedWithCode(0), "still ran: alice for 9 s: SELECT 1");
}

TEST_F(EndingTest, AStopInTimeIsLeftAlone) {
  EXPECT_EXIT(Serve(true), testing::ExitedWithCode(7), "^$");
}

}  // namespace
}  // namespace kalamdb::server
