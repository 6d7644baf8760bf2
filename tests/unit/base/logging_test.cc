// The log's file: how it ends and another begins.
#include "base/logging.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <thread>

#include "../storage/temp_dir.h"

namespace kalamdb {
namespace {

std::string Read(const std::string& path) {
  std::ifstream in(path);
  return {std::istreambuf_iterator<char>(in), {}};
}

LogOptions SmallFiles(const TempDir& directory, unsigned kept_files) {
  LogOptions options;
  options.directory = directory.path();
  options.console = false;
  options.most_bytes = 1000;
  options.kept_files = kept_files;
  return options;
}

TEST(Logger, KeepsSomeFormerFilesOfABoundedLength) {
  const TempDir directory;
  const LogOptions options = SmallFiles(directory, 2);
  for (int part = 0; part < 2; ++part) {  // a later process goes on with the file
    const auto log = Logger::Open(options);
    ASSERT_TRUE(log.ok());
    for (int i = 0; i < 50; ++i) (*log)->Info("test", "line {} of {}", i, part);
  }
  const std::string path = directory.path() + "/server.log";
  for (const std::string& name : {path, path + ".1", path + ".2"}) {
    EXPECT_LE(std::filesystem::file_size(name), 1000u);
  }
  EXPECT_FALSE(std::filesystem::exists(path + ".3"));
  EXPECT_NE(Read(path).find("line 49 of 1"), std::string::npos);
  EXPECT_EQ(Read(path + ".1").find("line 49 of 1"), std::string::npos);
}

TEST(Logger, WritesToANewFileWhenItsOwnWasMovedAway) {
  const TempDir directory;
  const auto log = Logger::Open(SmallFiles(directory, 2)).Take();
  const std::string path = directory.path() + "/server.log";
  for (const bool replaced : {false, true}) {
    std::filesystem::rename(path, path + ".old");
    if (replaced) std::ofstream{path};
    log->Info("test", "replaced: {}", replaced);
    EXPECT_TRUE(Read(path).ends_with(fmt::format("replaced: {}\n", replaced)));
  }
}

TEST(Logger, SaysHowManyLinesAFullDiskHasCost) {
  const TempDir directory;
  const auto log = Logger::Open(SmallFiles(directory, 2)).Take();
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit full{10, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &full), 0);
  for (int i = 0; i < 3; ++i) log->Info("test", "lost");
  setrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, handler);
  log->Info("test", "kept");
  const std::string text = Read(directory.path() + "/server.log");
  EXPECT_EQ(text.find('\n'), 10u);
  EXPECT_NE(text.find("could not be written to this file: 3\n"), std::string::npos);
  EXPECT_TRUE(text.ends_with("kept\n"));
}

TEST(Logger, LosesNoFileWhileItCannotBeginANewOne) {
  const TempDir directory;
  const LogOptions options = SmallFiles(directory, 2);
  const auto log = Logger::Open(options);
  ASSERT_TRUE(log.ok());
  const auto write = [&](std::string_view part) {
    for (int i = 0; i < 100; ++i) (*log)->Info("test", "line {} of {}", i, part);
  };
  write("before");
  const std::string path = directory.path() + "/server.log";
  const std::string oldest = Read(path + ".2");
  ASSERT_FALSE(oldest.empty());

  rlimit usual = {};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit none = {0, usual.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  write("meanwhile");
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &usual), 0);
  EXPECT_EQ(Read(path + ".2"), oldest);
  EXPECT_NE(Read(path).find("line 99 of meanwhile"), std::string::npos);

  const std::string newer = Read(path + ".1");
  std::filesystem::remove(path + ".2");
  std::filesystem::create_directory(path + ".2");  // no file can be renamed to that
  write("later");
  EXPECT_EQ(Read(path + ".1"), newer);
  EXPECT_NE(Read(path + ".full").find("line 99 of meanwhile"), std::string::npos);
  EXPECT_NE(Read(path).find("cannot rotate"), std::string::npos);
  std::filesystem::remove(path + ".2");

  write("after");
  EXPECT_LE(std::filesystem::file_size(path), 1000u);
  EXPECT_FALSE(std::filesystem::exists(path + ".full"));
}

TEST(Logger, MovesFormerFilesOnlyAsFarAsTheFirstFreeName) {
  const TempDir directory;
  const LogOptions options = SmallFiles(directory, 3);
  const std::string path = directory.path() + "/server.log";
  std::ofstream(path + ".2") << "older";
  std::ofstream(path + ".3") << "oldest";
  const auto log = Logger::Open(options);
  ASSERT_TRUE(log.ok());
  for (int i = 0; i < 100 && !std::filesystem::exists(path + ".1"); ++i)
    (*log)->Info("test", "line");
  EXPECT_NE(Read(path + ".1"), "");
  EXPECT_EQ(Read(path + ".2"), "older");
  EXPECT_EQ(Read(path + ".3"), "oldest");
}

TEST(Logger, WritesNothingThatATerminalObeys) {
  const TempDir directory;
  LogOptions options;
  options.directory = directory.path();
  options.console = false;
  const auto log = Logger::Open(options);
  ASSERT_TRUE(log.ok());
  (*log)->Info("test", "{}", "a\x1b[2J\u009b2J\x7f\u00a7 cut\xc3");
  EXPECT_TRUE(Read(directory.path() + "/server.log").ends_with("a [2J  2J \u00a7 cut\ufffd\n"));
}

TEST(Logger, CountsTheRepeatedLinesThatItLeavesOut) {
  ManualClock clock(0);
  LogOptions options;
  options.console = false;
  options.clock = &clock;
  const auto log = Logger::Open(options);
  ASSERT_TRUE(log.ok());
  std::vector<std::string> lines;
  (*log)->set_listener(
      [&](LogLevel, std::string_view, std::string_view message) { lines.emplace_back(message); });
  const auto refuse = [&](int i) { (*log)->Repeated(LogLevel::kWarn, "test", "refused {}", i); };
  for (int i = 0; i < 100; ++i) refuse(i);
  (*log)->Repeated(LogLevel::kWarn, "test", "something else");
  clock.Advance(60'000'000);
  refuse(100);
  refuse(101);
  EXPECT_EQ(lines, (std::vector<std::string>{
                       "refused 0", "refused 1", "refused 2", "refused 3",
                       "refused 4 (more lines like this are left out for up to a minute)",
                       "something else", "refused 100 (lines like this that were left out: 95)",
                       "refused 101"}));
}

TEST(Logger, AThreadThatMustNotBlockGoesOnWhileTheDiskHangs) {
  LogOptions options;
  options.console = false;
  std::unique_ptr<Logger> log = Logger::Open(options).Take();
  std::promise<void> hangs, works_again;
  std::vector<std::string> lines;
  log->set_listener([&](LogLevel, std::string_view, std::string_view message) {
    lines.emplace_back(message.substr(0, message.find('.')));
    if (lines.size() > 1) return;
    hangs.set_value();
    works_again.get_future().wait();
  });
  const std::string half_of_the_queue(Logger::kMostQueuedBytes / 4, '.');  // a line is kept twice
  std::thread([&] {
    Logger::NeverBlockThisThread();
    log->Info("test", "first");
    hangs.get_future().wait();
    log->Repeated(LogLevel::kWarn, "test", "second");
    for (int i = 0; i < 3; ++i) log->Info("test", "long{}", half_of_the_queue);
    log->Info("test", "short");
  }).join();
  works_again.set_value();
  log->Info("test", "of a thread that waits");
  log.reset();
  EXPECT_EQ(lines,
            (std::vector<std::string>{"first", "second", "long", "short",
                                      "lines that were dropped because the log was too slow: 2",
                                      "of a thread that waits"}));
}

}  // namespace
}  // namespace kalamdb
