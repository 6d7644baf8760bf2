#include "workers/workers.h"

#include <algorithm>
#include <iterator>

#include "base/usable_cores.h"

namespace kalamdb::workers {

namespace {

// Below the I/O threads, the commit thread and logins, so that these are served first when
// processors are short. Not further below: a thread that is hardly ever run may hold a lock of the
// store that the others need.
constexpr int kStatementNiceness = 5;
constexpr int kPasswordNiceness = 2;

// Statements of administrators have threads that nobody else can take.
constexpr int kAdminThreads = 8;
constexpr int kLeastLiveThreads = 4;
constexpr int kPagesOfAccount = 2;
// The reads of closed subscriptions stay in the queue, so the limit on subscriptions does not bound it.
constexpr size_t kQueuedLiveOfAccountWhenBusy = 16;
constexpr int kIdentityThreads = 4;
// A slow reader keeps its thread, so it must take many accounts to occupy all of them. Downloads
// that are paused (kPausedByClients) have further threads.
constexpr int kDownloadsOfAccount = 2;
constexpr int kUploadsOfAccount = 2;
constexpr int kForwards = 64;
constexpr int kAnonymousForwards = 32;
constexpr int kForwardsOfAccount = 16, kForwardsOfAddress = 8;
// Statements that one account may have waiting; further ones are refused.
constexpr size_t kQueuedOfAccount = 256;
// Passwords that wait to be checked. At about 200 ms each, a later client would have given up.
constexpr size_t kQueuedPasswords = 64;
constexpr size_t kQueuedPasswordsOfAddress = 32;
constexpr size_t kQueuedPasswordsOfAddressWhenBusy = 2;
// More than the leader lets wait for their password check. So it refuses a flood of logins at once,
// and threads remain here for known addresses.
constexpr int kLoginForwards = kQueuedPasswords + 32;

// The most of `threads` that one account may have, so that others find a free one. A single thread
// goes to the accounts in turn.
int LargestShare(int threads) { return std::max(1, threads - std::max(1, threads / 4)); }

PoolOptions Pool(const char* name, int niceness, Logger* log) {
  PoolOptions o;
  o.name = name;
  o.niceness = niceness;
  o.log = log;
  return o;
}

int StatementThreads(const ServerConfig& config) {
  return static_cast<int>(
      std::min(config.performance.worker_max_blocking_threads, config.memory.most_workers));
}

PoolOptions StatementPool(const ServerConfig& config, Logger* log) {
  PoolOptions o = Pool("sql", kStatementNiceness, log);
  o.max_threads = StatementThreads(config);
  o.share = std::min(UsableCores(), LargestShare(o.max_threads));
  o.max_queued_of_account = kQueuedOfAccount;
  return o;
}

PoolOptions AdminPool(const ServerConfig& config, Logger* log) {
  PoolOptions o = Pool("sql-admin", kStatementNiceness, log);
  o.max_threads = std::min(std::max(kAdminThreads, UsableCores()),
                           static_cast<int>(config.memory.most_workers) + 1);
  // One administrator's long reports must leave threads for another who wants to kill them.
  o.share = LargestShare(o.max_threads);
  o.max_queued_of_account = kQueuedOfAccount;
  return o;
}

PoolOptions PasswordPool(const char* name, Logger* log) {
  PoolOptions o = Pool(name, kPasswordNiceness, log);
  // bcrypt is nothing but computing. The two pools have half the processors, where there are
  // enough.
  o.max_threads = std::max(1, UsableCores() / 4);
  o.waits_for_log = false;  // an administrator can log in while a disk hangs
  o.max_queued = kQueuedPasswords;
  o.max_queued_of_account_when_busy = kQueuedPasswordsOfAddressWhenBusy;
  o.max_queued_of_account = kQueuedPasswordsOfAddress;
  return o;
}

PoolOptions IdentityPool(Logger* log) {
  PoolOptions o = Pool("identities", kPasswordNiceness, log);
  o.max_threads = kIdentityThreads;
  o.share = kIdentityThreads / 2;
  o.max_queued_of_account = kQueuedPasswordsOfAddress;
  return o;
}

// A page or an answer may take as long as a statement, so it must take as many accounts to occupy
// all threads.
PoolOptions LivePool(const char* name, int share, const ServerConfig& config, Logger* log) {
  PoolOptions o = Pool(name, kStatementNiceness, log);
  o.max_threads = std::max(kLeastLiveThreads, StatementThreads(config));
  o.share = share;
  o.max_queued = o.max_queued_of_account * 3 / 2;  // so one account cannot make the pool busy
  o.max_queued_of_account_when_busy = kQueuedLiveOfAccountWhenBusy;
  return o;
}

PoolOptions DownloadPool(const char* name, const ServerConfig& config, Logger* log) {
  PoolOptions o = Pool(name, kStatementNiceness, log);
  o.max_threads = static_cast<int>(config.memory.download_threads);
  o.share = kDownloadsOfAccount;
  o.max_queued_of_account = kQueuedOfAccount;  // a page may show many pictures
  return o;
}

PoolOptions UploadPool(Logger* log) {
  PoolOptions o = Pool("uploads", kStatementNiceness, log);
  o.max_threads = kUploadThreads;
  o.share = kUploadsOfAccount;
  o.max_queued_of_account = kQueuedOfAccount;
  return o;
}

PoolOptions ForwardPool(const char* name, int threads, int share, Logger* log) {
  PoolOptions o = Pool(name, 0, log);
  o.max_threads = threads;
  o.share = share;
  o.max_queued_of_account = kQueuedOfAccount;
  return o;
}

PoolOptions TopicPool(int readers, Logger* log) {
  PoolOptions o = Pool("topics", kStatementNiceness, log);
  o.max_threads = readers;
  return o;
}

PoolOptions JobPool(const ServerConfig& config, Logger* log) {
  PoolOptions o = Pool("jobs", kStatementNiceness, log);
  o.max_threads = static_cast<int>(config.jobs.max_concurrent);
  return o;
}

}  // namespace

Workers::Workers(const ServerConfig& config, int topic_readers, Logger* log)
    : statements(StatementPool(config, log)),
      admin(AdminPool(config, log)),
      passwords(PasswordPool("passwords", log)),
      known_passwords(PasswordPool("passwords-known", log)),
      identities(IdentityPool(log)),
      pages(LivePool("live-pages", kPagesOfAccount, config, log)),
      answers(LivePool("live-answers", 1, config, log)),
      downloads(DownloadPool("downloads", config, log)),
      trusted_downloads(DownloadPool("downloads-trust", config, log)),
      uploads(UploadPool(log)),
      forwards(ForwardPool("forwards", kForwards, kForwardsOfAccount, log)),
      anonymous_forwards(ForwardPool("forwards-anon", kAnonymousForwards, kForwardsOfAddress, log)),
      login_forwards(ForwardPool("forwards-login", kLoginForwards, kForwardsOfAddress, log)),
      topics(TopicPool(topic_readers, log)),
      jobs(JobPool(config, log)) {}

std::array<WorkerPool*, 15> Workers::All() {
  return {&statements,        &admin,   &passwords, &known_passwords,
          &identities,        &pages,   &answers,   &downloads,
          &trusted_downloads, &uploads, &forwards,  &anonymous_forwards,
          &login_forwards,    &topics,  &jobs};
}

void Workers::Stop() {
  for (WorkerPool* pool : All()) pool->Stop();
}

int Workers::threads() {
  int n = 0;
  for (const WorkerPool* pool : All()) n += pool->threads();
  return n;
}

std::vector<RunningJob> Workers::Unfinished() {
  std::vector<RunningJob> all;
  for (const WorkerPool* pool : All()) {
    std::ranges::move(pool->Running(), std::back_inserter(all));
  }
  return all;
}

}  // namespace kalamdb::workers
