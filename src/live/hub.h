// Live queries of the whole server: the commit thread's listener on one side, connections on the
// other.
//
// Subscriptions live on the I/O thread of their connection. A commit hands its change set to each
// thread that has subscribers for it; the thread evaluates, encodes and queues, so that a writer
// never waits for a reader, and connections need no locks between threads.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/logging.h"
#include "base/memory_guard.h"
#include "live/interest.h"
#include "live_answers/answer_deps.h"
#include "live_api/session.h"
#include "shard/change_set.h"

namespace kalamdb::topics {
class Broker;
}

namespace kalamdb::live {

class AnswerBook;
class LoopHub;

struct HubDeps : AnswerDeps {
  Logger* log = nullptr;
  // When the data was restored from a backup, Unix ms; 0: never. Rows that clients received before
  // that may no longer exist.
  int64_t restored_millis = 0;
  MemoryGuard* memory_guard = nullptr;  // null: the process has no budget
  auth::Authenticator* authenticator = nullptr;
  topics::Broker* topics = nullptr;  // null: another node of the cluster leads
  // Runs a job of that user on a worker thread; false when the queue is full.
  std::function<bool(const std::string& user, std::function<void()>)> run_on_worker;
  // Likewise for what waits for the issuers of tokens.
  std::function<bool(const std::string& client, std::function<void()>)> run_for_issuer;
  // After a refusal of run_on_worker: calls `f` once, on any thread, when the queue has room again.
  // False when that would never come. `f` only posts to a loop. May be empty.
  std::function<bool(std::function<void()> f)> when_worker_free;
  // In a cluster: calls `f` once, on any thread, when the store has all that any node may have
  // shown by now, or with false if it cannot wait. `f` only posts to a loop. Empty without a
  // cluster.
  std::function<void(std::function<void(bool applied)> f)> when_all_applied;
};

// One subscription as system.live shows it.
struct LiveInfo {
  std::string user, connection_id, subscription_id, ns, table, query, options_json;
  int64_t created_millis = 0, last_update_millis = 0, last_ping_millis = 0;
  int64_t changes = 0;

  // For Hub::List.
  [[nodiscard]] std::string position() const { return PositionOf(user, connection_id); }
  static std::string PositionOf(const std::string& user, const std::string& connection_id) {
    return user + '\0' + connection_id;
  }
};

struct HubCounters {
  size_t sessions = 0;
  size_t subscriptions = 0;
  size_t subscriptions_peak = 0;
  uint64_t fell_behind = 0;  // times that a subscription began to lag
  size_t memory_bytes = 0;   // of sessions and subscriptions, without what they hold back
  size_t answers = 0;        // different ones, of queries that join, group or order
  uint64_t answer_runs = 0;
  size_t answer_bytes = 0;
};

class Hub final : public shard::ChangeListener, public SessionFactory {
 public:
  explicit Hub(const HubDeps& deps);
  ~Hub() override;

  // Commit thread.
  bool Wants(TableId table, std::string_view owner) override;
  void OnCommit(const shard::ChangeSetPtr& changes) override;
  void OnLost(TableId table, std::string_view owner) override;
  // Commit thread, after a DDL statement: `current` null when the table was dropped.
  void OnTableChanged(TableId old, const catalog::TablePtr& current);
  // Commit thread: a view was made, changed or dropped.
  void OnViewChanged();
  // Any thread: a user was dropped or has another role. Their connections end with 1008.
  void OnRightsChanged(std::string_view user);

  std::unique_ptr<Session> NewSession(Loop* loop, Outbox* outbox, SessionRequest request) override;

  // The subscriptions of the next connections, in the order of users and connections: about
  // kListPageBytes, or those of one connection. `after`: the position of the previous page's last one.
  // Empty: there are no more. Any thread, except an I/O thread that is inside a call of a session.
  static constexpr size_t kListPageBytes = 512 << 10;
  std::vector<LiveInfo> List(std::string_view after = {}) const;
  // KILL LIVE QUERY: kNotFound for an unknown connection. A
  // known connection without that subscription is fine.
  Status Kill(std::string_view live_id);
  [[nodiscard]] HubCounters counters() const;

 private:
  friend class LoopHub;

  LoopHub* OfLoop(Loop* loop);
  // The pointers stay valid. Callers may lock the loops, which loops_mutex_ would not allow.
  std::vector<LoopHub*> Loops() const;
  // Asks all loops to drop their slow readers soon.
  void DropSlowReaders();
  // Counts subscriptions of a user over all loops; false at the limit.
  bool CountIn(const std::string& user);
  void CountOut(const std::string& user);
  // The same for the user's sessions.
  bool CountSessionIn(const std::string& user);
  void CountSessionOut(const std::string& user);
  struct UserCounts {
    uint32_t sessions = 0, subscriptions = 0;
  };
  // Both need counts_mutex_.
  bool Raise(const std::string& user, uint32_t UserCounts::* count, uint64_t most);
  void Lower(const std::string& user, uint32_t UserCounts::* count);

  const HubDeps deps_;
  InterestIndex interest_;
  const std::unique_ptr<AnswerBook> answers_;
  mutable std::mutex loops_mutex_;
  std::vector<std::unique_ptr<LoopHub>> loops_;  // by index; null until the loop's first session
  mutable std::mutex counts_mutex_;
  std::unordered_map<std::string, UserCounts> per_user_;  // only users that have something
  std::atomic<size_t> sessions_{0};
  std::atomic<size_t> subscriptions_{0};
  std::atomic<size_t> subscriptions_peak_{0};
  std::atomic<uint64_t> fell_behind_{0};
};

}  // namespace kalamdb::live
