// The server's worker threads: one pool for each kind of work, so that no kind waits for another.
// docs/decisions/012-who-gets-the-machine.md says why.
#pragma once

#include <array>
#include <mutex>
#include <vector>

#include "base/ids.h"
#include "config/config.h"
#include "workers/worker_pool.h"

namespace kalamdb::workers {

struct Workers {
  // `topic_readers`: how many threads read for consumers. `log` outlives it.
  Workers(const ServerConfig& config, int topic_readers, Logger* log);
  // Ends all pools; see WorkerPool::Stop.
  void Stop();
  // The jobs that can hold up a shutdown. Their texts may contain secrets.
  [[nodiscard]] std::vector<RunningJob> Unfinished();
  // Of all pools, idle ones included.
  [[nodiscard]] int threads();
  // `known`: the account has logged in from the client's network before.
  WorkerPool* PasswordsOf(bool known) { return known ? &known_passwords : &passwords; }
  WorkerPool* DownloadsOf(Role role) { return IsTrusted(role) ? &trusted_downloads : &downloads; }

  // Held while a long text is parsed: its tree takes over a hundred times as much memory.
  // Services and administrators do not wait for the texts of users.
  std::timed_mutex long_texts_of_users, long_texts_of_trusted;
  static constexpr size_t kLongText = 64 << 10;  // bytes; a longer text is long

  WorkerPool statements;  // of ordinary accounts, by account
  WorkerPool admin;       // statements of dba and system accounts, and the server's own chores
  WorkerPool passwords;   // bcrypt, by client address
  // Likewise, for addresses that the account has logged in from: guesses from elsewhere cannot fill
  // this queue.
  WorkerPool known_passwords;
  WorkerPool identities;  // tokens of other issuers, who may take long to answer, by client address
  WorkerPool pages;       // long pages of live queries, by account
  WorkerPool answers;     // runs of live queries that join, group or order, by account
  WorkerPool downloads;   // files for clients, which read as fast as they like, by account
  // Likewise for services, administrators and other nodes: slow readers among the users cannot take these threads.
  WorkerPool trusted_downloads;
  WorkerPool uploads;   // forms and their files, piece by piece, by account
  WorkerPool forwards;  // what the leader of the cluster answers, by account
  // Likewise without a good token, by client address: logins must not hold up statements.
  WorkerPool anonymous_forwards;
  // Those of them that may wait for a password check, so that they hold up no renewal or logout.
  WorkerPool login_forwards;
  WorkerPool topics;  // reads batches for consumers; the broker bounds how many at once
  WorkerPool jobs;    // what runs in the background

 private:
  std::array<WorkerPool*, 15> All();
};

inline constexpr int kUploadThreads = 16;

// How many jobs of one account may be paused for clients that do not read, and for commits.
inline constexpr int kPausedByClients = 4;
inline constexpr int kPausedByCommits = 14;
// The same for jobs that wait for a storage to take their uploads.
inline constexpr int kPausedByStorages = 4;

}  // namespace kalamdb::workers
