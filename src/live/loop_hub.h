// The live queries of one I/O thread: its feeds, its sessions, and the inbox that commits fill.
//
// The loop serves HTTP too, and a burst of changes to thousands of subscribers must not keep
// writers waiting: the inbox is worked off in slices of time, and no further than the sockets are
// written.
#pragma once

#include <mutex>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "live/answer_subscription.h"
#include "live/feed.h"
#include "live/hub.h"
#include "live/inbox.h"
#include "live/sight.h"

namespace kalamdb::live {

class LiveSession;

// What a LoopHub notes about one of its sessions. The session holds it, and only the hub uses it.
struct SessionPlace {
  uint32_t index = 0;          // in its list of sessions
  bool awaits_memory = false;  // the hub lists it as waiting for memory
};

class LoopHub final : public ChangeSink, public AnswerLoop {
 public:
  LoopHub(Hub* hub, Loop* loop);

  // Any thread. Items are worked off on the loop, in order. Change sets beyond the bound are
  // dropped while the loop is behind; their subscriptions catch up from storage.
  void Enqueue(Inbox::Item item);
  void Tell(AnswerNewsPtr news) override { Enqueue(std::move(news)); }
  void CallAfter(int64_t millis, std::function<void()> f) override;
  void AddInterest(const FeedKey& feed) override;
  void RemoveInterest(const FeedKey& feed) override;

  // --- With `mutex` held, on the loop's thread (Unregister and sessions also elsewhere).
  void Add(LiveSession* session);
  void Remove(LiveSession* session);
  [[nodiscard]] const std::vector<LiveSession*>& sessions() const { return sessions_; }
  void Register(RowSubscription* subscription);
  void Unregister(RowSubscription* subscription);
  // For subscriptions that have joined an answer: the loop passes the answer's news to them.
  void AddAsker(AnswerSubscription* subscription);
  void RemoveAsker(AnswerSubscription* subscription);
  void Deliver(RowSubscription& subscription, int64_t seq, const SharedBytes& body) override;
  void LeaveToWorker(RowSubscription& subscription, int64_t offered) override;
  void LeaveForLater(RowSubscription& subscription, int64_t offered) override;
  [[nodiscard]] bool SliceOver() const override;
  [[nodiscard]] SendMemory& memory() const override { return *deps().send_memory; }

  // A subscription waits for a worker. Others that need one are woken together with it.
  [[nodiscard]] bool awaits_worker() const { return awaits_worker_; }
  // The commit time of the changes that are being delivered (monotonic clock); 0: there are none.
  [[nodiscard]] int64_t current_commit_micros() const {
    return current_ == nullptr ? 0 : current_->committed_micros;
  }
  void CountBinding() { ++hub_->loop_bindings_; }
  void CountFallBehind() { ++hub_->fell_behind_; }
  // Resumes lagging subscriptions once a worker takes jobs again. False: no such signal will come.
  bool AwaitWorker();
  // Calls LiveSession::OnMemory once, when memory() has room and earlier sessions have had their
  // turn.
  void AwaitMemory(LiveSession* session);

  // Counts a subscription of the user, over all loops. False: the user is at the limit.
  bool CountIn(const std::string& user) { return hub_->CountIn(user); }
  void CountOut(const std::string& user) { hub_->CountOut(user); }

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
  // After an exception nobody knows which subscriber got the item at hand. Their clients connect
  // again and resume by _seq.
  void EndAllSessions();
  // Takes the next item: a change set becomes current_, others are applied. False: the inbox is
  // empty.
  bool TakeItem();
  // Distributes current_ until it is done or the slice is over.
  void Distribute();
  // Goes on with Drain in the next turn.
  void DrainNextTurn();
  // Goes on with Drain once what was handed to connections was offered to their sockets.
  void AwaitFlush();
  // Looks at memory() again after a pause, for the sessions that wait.
  void PollMemorySoon();
  void PollMemory();
  void Warn(const std::string& table, const Status& failed);
  // Tells subscribers to reload, because their policies may now show them other rows.
  void RequestReload(const std::vector<RowSubscription*>& subscriptions);
  void Watch(RowSubscription* s);
  // Goes on with the new id of a table that policies look into.
  void Watch(RowSubscription* s, const Inbox::TableChange& emptied);
  void Unwatch(RowSubscription* s);
  // A feed's changes were not delivered.
  void FallBehind(const FeedKey& key);
  void Apply(const Inbox::TableChange& change);
  // Processes what Apply left in rebinds_, until the list is done or the slice is over.
  void RebindSome();
  void EndRebinding();
  void EndQueriesOfChangedViews();
  // The subscriptions of a table that was emptied follow it to its new id.
  void Follow(const Inbox::TableChange& change);
  // False: the subscriber may not read this version of the table, and the subscription has ended.
  bool MayContinue(RowSubscription* s, const catalog::TableInfo& table);
  // Binds the query to this version of the table. Null: that failed, and the subscription has
  // ended.
  SubscriptionQueryPtr BindAnew(RowSubscription* s, const catalog::TablePtr& table);
  // Goes on with the columns that `table` has now, or ends with an error.
  void Rebind(RowSubscription* s, const catalog::TablePtr& table);
  void Apply(const Inbox::RightsChange& change);
  void Apply(const AnswerNews& news);

  Hub* const hub_;
  Loop* const loop_;
  std::vector<LiveSession*> sessions_;  // each knows its place
  std::unordered_map<FeedKey, Feed, FeedKeyHash> feeds_;
  std::unordered_map<uint64_t, std::unordered_set<AnswerSubscription*>> askers_;  // by answer

  SightIndex sight_;

  Inbox inbox_;
  const size_t flush_at_bytes_;  // of unflushed_bytes_
  // Taken from the inbox and worked off up to `next_change_`.
  shard::ChangeSetPtr current_;
  size_t next_change_ = 0;
  // Subscriptions of an altered table that are not bound to its columns yet; null: gone meanwhile.
  // Nothing else is taken from the inbox before they are.
  std::vector<RowSubscription*> rebinds_;
  catalog::TablePtr rebound_to_;
  int64_t slice_end_micros_ = 0;
  size_t unflushed_bytes_ = 0;  // handed to connections and perhaps not yet offered to sockets
  bool awaits_flush_ = false;
  bool drain_posted_ = false;  // by DrainNextTurn
  bool interrupted_ = false;   // an exception ended DrainSlice

  bool awaits_worker_ = false;
  std::vector<LiveSession*> awaiting_memory_;  // the first has waited longest
  bool polls_memory_ = false;
  int64_t next_drop_micros_ = 0;  // of slow readers
  int64_t next_warning_micros_ = 0;
};

}  // namespace kalamdb::live
