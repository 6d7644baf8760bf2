// kalamdb-server: configuration, signals, and the wait in between.
#include <fmt/format.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cstdio>
#include <map>
#include <string>

#include "assembly/assembly.h"
#include "assembly/cluster_control.h"
#include "assembly/ending.h"
#include "assembly/options.h"
#include "assembly/version.h"
#include "backup/backup_format.h"
#include "backup/restore.h"
#include "base/heap_profile.h"
#include "base/process_memory.h"
#include "cluster/formation.h"
#include "storage/format_file.h"

namespace {

using namespace kalamdb;          // NOLINT(google-build-using-namespace): the program's own
using namespace kalamdb::server;  // NOLINT(google-build-using-namespace)

// The server counts as quiet after one to two of these without a request.
constexpr int kWatchMillis = 4000;
// On a busy machine, threads that the quiet step has woken go on after it and bring pages of code
// back. So memory is released once more, this much later.
constexpr int kSecondReleaseMillis = 1000;

int Fatal(std::string_view what, std::string_view after = {}) {
  fmt::print(stderr, "FATAL: {}\n", what);
  if (!after.empty()) fmt::print(stderr, "{}\n", after);
  return 1;
}

LogOptions LogOptionsOf(const ServerConfig& config) {
  LogOptions o;
  const std::string& level = config.logging.level;
  o.level = level == "error"   ? LogLevel::kError
            : level == "warn"  ? LogLevel::kWarn
            : level == "debug" ? LogLevel::kDebug
            : level == "trace" ? LogLevel::kTrace
                               : LogLevel::kInfo;
  o.directory = config.logging.logs_path;
  o.console = config.logging.log_to_console;
  o.json = config.logging.format == "json";
  o.most_bytes = config.logging.max_file_bytes;
  o.kept_files = config.logging.max_files;
  return o;
}

void WriteReadyFile(const std::string& path) {
  if (path.empty()) return;
  if (FILE* f = std::fopen(path.c_str(), "we"); f != nullptr) {
    std::fputs("ready\n", f);
    std::fclose(f);
  }
}

bool IsReadable(int fd) {
  pollfd p = {fd, POLLIN, 0};
  return poll(&p, 1, 0) > 0;
}

// Waits for SIGTERM or SIGINT, which stay unread, and for the time of the next job. While the
// server works, looks every few seconds whether it still does; when it does not, makes it quiet and
// sleeps without a timer of its own. `duties`: readable when the server has to be put together
// anew, or -1. Returns whether that is so.
bool WaitForSignal(Assembly& server, int signals, int duties, Logger* log) {
  bool asleep = false;
  int sleep_millis = -1;  // how long to wait while asleep; -1: without end
  SystemClock clock;
  const auto now = [&] { return clock.MonotonicMicros() / 1000; };
  int64_t next_tick = now() + kWatchMillis;  // frequent jobs do not put it off
  while (true) {
    pollfd fds[4] = {{signals, POLLIN, 0},
                     {server.activity().event_fd(), POLLIN, 0},
                     {server.job_alarm(), POLLIN, 0},
                     {duties, POLLIN, 0}};
    const int timeout =
        asleep ? sleep_millis : static_cast<int>(std::max<int64_t>(next_tick - now(), 0));
    const int n = poll(fds, 4, timeout);
    if (n < 0) continue;
    if ((fds[0].revents & POLLIN) != 0) return false;
    if ((fds[3].revents & POLLIN) != 0) return true;
    if (asleep && n == 0) {
      sleep_millis = -1;
      ReleaseIdleMemory();
      continue;
    }
    const bool ticks = !asleep && (n == 0 || now() >= next_tick);
    if (ticks || asleep) next_tick = now() + kWatchMillis;
    asleep = false;
    if ((fds[1].revents & POLLIN) != 0) server.activity().Drain();
    try {
      if ((fds[2].revents & POLLIN) != 0) server.BeginDueJobs();
      if (ticks && server.Tick() && server.activity().FallAsleepIfQuiet()) {
        asleep = true;
        sleep_millis = kSecondReleaseMillis;
        server.BecomeQuiet();
      }
    } catch (const std::exception& e) {
      log->Error("server", "chores were not done: {}", e.what());
    }
  }
}

// One server after the other, each for a duty of this node; a server without a cluster has one.
Status Serve(const ServerConfig& config, const CommandLine& options, int signals, Ending* ending,
             Logger* log) {
  ProcessParts process;
  std::unique_ptr<cluster::Node> node;
  const cluster::NodeOptions membership =
      config.cluster.enabled ? NodeOptionsOf(config) : cluster::NodeOptions();
  if (config.cluster.enabled) {
    // Before the directory becomes that of a member, which cannot start alone.
    KDB_ASSIGN_OR_RETURN(const bool restored, backup::IsRestoreStaged(membership.data));
    if (restored) {
      return InvalidOperation(
          "a backup waits to take the place of the data: start once without [cluster]");
    }
    KDB_ASSIGN_OR_RETURN(
        node, cluster::Enter(membership, options.first_node, signals, &process.clock, log));
  } else {
    KDB_RETURN_IF_ERROR(
        cluster::PrepareToRunAlone(storage::DataDirectory(config.storage.data_path)));
  }
  Succession succession;
  for (bool ready = false;;) {
    auto server = Assembly::Open(config, log, &process, node.get(), &succession);
    if (!server.ok()) {
      if (node == nullptr || !IsReadable(node->alarm())) return server.status();
      log->Info("cluster", "the node has a new duty, and its former server did not start: {}",
                server.status().message());
    } else {
      ending->Watch([s = server->get()] { return s->Unfinished(); });
      if (!std::exchange(ready, true)) {
        log->Info("server", "KalamDB {} answers on port {}", kVersion, (*server)->port());
        WriteReadyFile(options.ready_file);
        // A server that is asked at once may never become quiet, and would keep its start-up code
        // in memory.
        ReleaseIdleMemory();
      }
      const int duties = node == nullptr ? -1 : node->alarm();
      const bool again = WaitForSignal(**server, signals, duties, log);
      if (!again) {
        log->Info("server", "shutting down");
        if (node != nullptr) (void)node->HandOver(0, 0);
      }
      if (again) {
        (*server)->StopForNext(&succession);
      } else {
        (*server)->Stop();
      }
      ending->Watch([] { return std::string("the store"); });
      server->reset();
      if (!again) return {};
    }
    const cluster::Duty next = node->duty();
    if (next == cluster::Duty::kEnd) {
      return StorageError("this node had to leave the cluster; the log says why");
    }
    if (next != cluster::Duty::kCopy) continue;
    succession = {};  // a copy takes long: clients go elsewhere
    node.reset();
    KDB_ASSIGN_OR_RETURN(node, cluster::EnterAgain(membership, signals, &process.clock, log));
  }
}

int Run(int argc, char** argv) {
  auto options = ParseCommandLine(argc, argv);
  if (!options.ok()) return Fatal(options.status().message());
  if (options->show_help) {
    fmt::print("{}", HelpText());
    return 0;
  }
  if (options->show_version) {
    fmt::print("kalamdb-server {} (built {})\n", kVersion, BuildDate());
    return 0;
  }
  if (options->heap_profiles) {
    if (Status bad = StartWithHeapProfiles(argv); !bad.ok()) return Fatal(bad.message());
  }
  // Every thread inherits the mask: signals come through the descriptor alone.
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  sigprocmask(SIG_BLOCK, &set, nullptr);
  signal(SIGPIPE, SIG_IGN);
  // Scripts of logrotate send one of these; the log notices a moved file by itself.
  for (const int reopen : {SIGHUP, SIGUSR1, SIGUSR2}) signal(reopen, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // a file that may not grow is an error of that write
  const int signals = signalfd(-1, &set, SFD_CLOEXEC);
  if (signals < 0) return Fatal("cannot wait for signals");

  auto config = LoadConfig(options->config_path, ReadEnvironment());
  if (!config.ok()) {
    return Fatal(config.status().message(), "Server cannot start without valid configuration");
  }
  fmt::print(stderr, "Loaded config from: {}\n", options->config_path);

  // Lock before opening the log: another server may own the log, and opening it could create the
  // data directory with too wide a mode.
  if (Status taken = storage::LockDataDirectory(config->storage.data_path); !taken.ok())
    return Fatal(taken.message());
  auto log = Logger::Open(LogOptionsOf(*config));
  if (!log.ok()) return Fatal(log.status().message());
  for (const std::string& warning : config->warnings) {
    fmt::print(stderr, "WARNING: {}\n", warning);
    (*log)->Warn("config", "{}", warning);
  }
  config->storage.rocksdb.accept_lost_writes = options->accept_lost_writes;
  if (Status bad = backup::CheckIsNoBackup(config->storage.data_path); !bad.ok())
    return Fatal(bad.message());
  Ending ending(signals, log->get());
  const Status served = Serve(*config, *options, signals, &ending, log->get());
  if (served.ok()) return 0;
  (*log)->Error("server", "the server ends: {}", served.message());
  // A signal also ends the wait of a node that has not joined its cluster yet. That is no failure.
  return IsReadable(signals) ? 0 : Fatal(served.message());
}

}  // namespace

int main(int argc, char** argv) {
  // One heap for all threads: freed memory of one serves the others, and goes back to the kernel as
  // a whole.
  mallopt(M_ARENA_MAX, 1);
  // What is large goes back at once when it is freed. Left alone, the library would keep ever
  // larger blocks in its heap.
  mallopt(M_MMAP_THRESHOLD, 1 << 20);
  mallopt(M_TRIM_THRESHOLD, 4 << 20);
  try {
    return Run(argc, argv);
  } catch (const std::exception& e) {
    return Fatal(e.what());
  }
}
