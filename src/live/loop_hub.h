// The live queries of one I/O thread: its sessions, and the inbox that commits fill. It hands each
// item of the inbox to the part that it concerns: changes to a Feed, DDL to the Rebinder, news of
// answers to the AskerIndex.
//
// The loop serves HTTP too, and a burst of changes to thousands of subscribers must not keep
// writers waiting: the inbox is worked off in slices of time, and no further than the sockets are
// written.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "live/asker_index.h"
#include "live/feed_index.h"
#include "live/hub.h"
#include "live/inbox.h"
#include "live/memory_queue.h"
#include "live/rebinder.h"

namespace kalamdb::live {

class LiveSession;

// What a LoopHub notes about one of its sessions. The session holds it, and only the hub uses it.
struct SessionPlace {
  uint32_t index = 0;          // in its list of sessions
  bool awaits_memory = false;  // it is in the MemoryQueue
};

class LoopHub final : public ChangeSink, public AnswerLoop {
 public:
  LoopHub(Hub* hub, Loop* loop);

  // Any thread. Items are worked off on the loop, in order. Change sets beyond the bound are
  // dropped while the loop is behind; their subscriptions catch up from storage.
  void Enqueue(Inbox::Item item);
  void Tell(AnswerNewsPtr news) override { Enqueue(std::move(news)); }
  void CallAfter(int64_t millis, std::function<void()> f) override {
    loop_->CallAfter(millis, std::move(f));
  }
  void AddInterest(const FeedKey& feed) override;
  void RemoveInterest(const FeedKey& feed) override;

  // --- With `mutex` held, on the loop's thread (Unregister and sessions also elsewhere).
  void Add(LiveSession* session);
  void Remove(LiveSession* session);
  [[nodiscard]] const std::vector<LiveSession*>& sessions() const { return sessions_; }
  void Register(RowSubscription* subscription) { feeds_.Add(subscription); }
  void Unregister(RowSubscription* subscription) { feeds_.Remove(subscription); }
  // Whether commits wait that the loop has not looked at.
  [[nodiscard]] bool has_backlog() { return rebinder_.busy() || !inbox_.empty(); }
  Rebinder& rebinder() { return rebinder_; }
  AskerIndex& askers() { return askers_; }
  void Deliver(RowSubscription& subscription, int64_t seq, const SharedBytes& body) override;
  void LeaveToWorker(RowSubscription& subscription, int64_t offered) override;
  void LeaveForLater(RowSubscription& subscription, int64_t offered) override;
  [[nodiscard]] bool SliceOver() const override;
  [[nodiscard]] bool IsLate() const override;
  [[nodiscard]] SendMemory& memory() const override { return *deps().send_memory; }

  // A subscription waits for a worker. Others that need one are woken together with it.
  [[nodiscard]] bool awaits_worker() const { return awaits_worker_; }
  // The commit time of the changes that are being delivered (monotonic clock); 0: there are none.
  [[nodiscard]] int64_t current_commit_micros() const {
    return current_ == nullptr ? 0 : current_->committed_micros;
  }
  void CountFallBehind() { ++hub_->fell_behind_; }
  // Resumes lagging subscriptions once a worker takes jobs again. False: no such signal will come.
  bool AwaitWorker();
  MemoryQueue& memory_queue() { return memory_queue_; }
  // Asks all loops to drop their slow readers soon.
  void DropSlowReaders() { hub_->DropSlowReaders(); }

  // Counts a subscription of the user, over all loops. False: the user is at the limit.
  bool CountIn(const std::string& user) { return hub_->CountIn(user); }
  void CountOut(const std::string& user) { hub_->CountOut(user); }
  // The same for a session.
  bool CountSessionIn(const std::string& user) { return hub_->CountSessionIn(user); }
  void CountSessionOut(const std::string& user) { hub_->CountSessionOut(user); }

  [[nodiscard]] const HubDeps& deps() const;
  AnswerBook& answers() const { return *hub_->answers_; }
  Loop* loop() const { return loop_; }

  // Guards everything below and the sessions: taken by the loop in every call, and now and then by
  // a thread that lists or kills.
  std::mutex mutex;

 private:
  void Drain();
  // Works off the inbox until it is empty, the time is over, or enough waits for the sockets.
  void DrainSlice();
  // After an exception nobody knows which subscriber got the current item. Their clients connect
  // again and resume by _seq.
  void EndAllSessions();
  // Takes the next item, and applies it or makes it the current work. False: the inbox is empty.
  bool TakeItem();
  // Distributes current_ until it is done or the slice is over.
  void Distribute();
  // Goes on with Drain in the next turn.
  void DrainNextTurn();
  // Goes on with Drain once what was handed to connections was offered to their sockets.
  void AwaitFlush();
  void CountUnflushed(const std::string& body);
  void Warn(const std::string& table, const Status& failed);
  // Tells subscribers to reload, because their policies may now show them other rows.
  void RequestReload(const std::vector<RowSubscription*>& subscriptions);
  // A feed's changes were not delivered.
  void FallBehind(const FeedKey& key);
  void Apply(const Inbox::RightsChange& change);

  Hub* const hub_;
  Loop* const loop_;
  std::vector<LiveSession*> sessions_;  // each knows its place
  FeedIndex feeds_;
  Rebinder rebinder_;
  AskerIndex askers_;
  MemoryQueue memory_queue_;

  Inbox inbox_;
  const size_t flush_at_bytes_;  // of unflushed_bytes_
  // Taken from the inbox and worked off up to `next_change_`.
  shard::ChangeSetPtr current_;
  size_t next_change_ = 0;
  int64_t slice_end_micros_ = 0;
  size_t unflushed_bytes_ = 0;  // handed to connections and perhaps not yet offered to sockets
  bool awaits_flush_ = false;
  bool drain_posted_ = false;  // by DrainNextTurn
  bool interrupted_ = false;   // an exception ended DrainSlice

  bool awaits_worker_ = false;
  int64_t next_warning_micros_ = 0;
};

}  // namespace kalamdb::live
