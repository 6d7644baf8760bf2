// Gives the messages of topics to consumers, and takes their acknowledgements.
//
// A fetch claims offsets under one lock and reads the messages outside of it, on a worker. A fetch
// that finds nothing waits in a list of its topic, without a thread, until a commit, an
// acknowledgement or the timer moves that list back to the workers.
//
// The commit thread takes that lock, so nobody reads the store while holding it (topic_reading.h).
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "base/background.h"
#include "base/clock.h"
#include "catalog/catalog.h"
#include "shard/executor.h"
#include "topics/requests.h"
#include "topics/topic_reading.h"
#include "topics/topic_state.h"

namespace kalamdb::topics {

// Not owned; all outlive the broker.
struct BrokerDeps {
  const storage::HotStore* store = nullptr;
  const catalog::Catalog* catalog = nullptr;
  shard::CommandExecutor* executor = nullptr;
  const Clock* clock = nullptr;
  int64_t visibility_millis = 60'000;
  uint64_t cursor_bytes = 32 << 20;  // of all groups in all partitions
  WorkerRunner run_on_worker;
  DelayedRunner call_after;
};

// One group in one partition, as far as memory knows it.
struct GroupProgress {
  std::string group;
  uint32_t partition = 0;
  int64_t floor = 0;    // the first offset that it has not acknowledged
  int64_t pending = 0;  // messages that it was given and has not acknowledged
};

// Thread-safe. Errors: kNotFound (the topic), kInvalidInput (partition, offset), kTooMany, and
// those of the store.
class Broker final : public catalog::MetaListener {
 public:
  static constexpr size_t kMaxWaiting = 10'000;
  static constexpr int kWorkers = 2;

  explicit Broker(BrokerDeps deps) : deps_(std::move(deps)), log_(deps_.store) {}

  // Does not block. `done` is called once, on a worker, or here when the broker has stopped.
  // `wanted` is asked there after each wait; false ends the fetch with an empty batch.
  // `admit`, if given, is asked there before each look for messages. False delays the fetch
  // for a moment, and an error ends it.
  void Consume(Fetch fetch, std::function<bool()> wanted, std::function<void(Result<Batch>)> done,
               std::function<Result<bool>()> admit = {});
  // Reads on this thread, and waits for no message.
  Result<Batch> ConsumeNow(const Fetch& fetch);
  // The consumer is gone: others get its claims at once. What it has claimed with this very
  // Fetch::batch was not sent, and does not count towards max_deliveries.
  void Release(const Fetch& fetch);

  // Fetches see the acknowledgement at once. `done` is called, here or on the commit thread, when
  // the group's first open offset is on the disk.
  void Acknowledge(const Acknowledgement& ack, std::function<void(const Status&)> done);
  // The same in two steps: the caller commits the command, unless it is empty.
  Result<shard::Command> BeginAcknowledge(const Acknowledgement& ack);
  // For a transaction that handles the messages from `first` up to `ack.upto`: nothing changes
  // before it commits. kConflict: another consumer holds earlier messages.
  Result<shard::TopicWrite> PrepareAcknowledgeOnce(const Acknowledgement& ack, int64_t first);
  Result<shard::TopicWrite> PrepareReset(const std::string& topic, const std::string& group,
                                         uint32_t partition, int64_t next);

  // --- the commit thread
  void OnCommit(std::span<const shard::TopicEvent> events);
  [[nodiscard]] bool Keeps(std::string_view key) const override;
  void OnRecordChanged(const catalog::MetaRecordChange& change) override;

  // Answers everybody who waits; later fetches are refused with kUnavailable.
  void Stop();
  // Drops the state that can be read from the store again; for the quiet step.
  void ReleaseMemory();
  // Ordered by group and partition.
  [[nodiscard]] std::vector<GroupProgress> GroupsOf(std::string_view topic) const;
  [[nodiscard]] size_t memory_bytes() const;

 private:
  struct Poll {
    Fetch fetch;
    std::function<bool()> wanted;
    std::function<void(Result<Batch>)> done;
    std::function<Result<bool>()> admit;
    int64_t deadline = 0;
    int64_t wake = kNoTime;               // when the timer is to try it again
    std::optional<int64_t> empty_offset;  // once it has waited
    uint64_t start_epoch = 0;             // in which it has stored its group's start
    bool was_delayed = false;
  };
  // Nodes move between lists, so that waking takes no memory.
  using Polls = std::list<Poll>;
  struct Topic {
    TopicState state;
    Polls waiting;
    // Groups (and whether they fetch in order) that have found all partitions empty since the last
    // Wake, and until when that holds. Their other waiting consumers need not look.
    std::map<std::pair<std::string, bool>, int64_t> idle;
  };

  [[nodiscard]] int64_t Now() const { return deps_.clock->MonotonicMicros() / 1000; }
  void Work();
  // False: `poll` has moved to `delayed_`.
  Result<bool> Admit(Polls* poll);
  // Nothing: `poll`, the list of this one fetch, has moved to another list.
  Result<std::optional<Batch>> Attempt(const Fetch& fetch, Polls* poll);
  // Gives back the part of the claim that it does not read. An empty result means that the messages
  // were deleted meanwhile.
  Result<std::vector<std::string>> ReadClaim(const catalog::TopicInfo& info, const Fetch& fetch,
                                             const Claims::Request& request,
                                             const Selection& selection);
  Status StoreStart(const Fetch& fetch);
  Status MoveToDeadLetters(const catalog::TopicInfo& topic, const Fetch& fetch, uint32_t partition,
                           int64_t offset, std::string_view stored);
  void OnTimer(int64_t set_for);

  // --- with the mutex held
  // Brings into memory what the fetch needs: the topic, the spans of its partitions, and the
  // cursors of its group. These two release the lock while they read, so whatever the caller has
  // seen before may have changed.
  Result<Topic*> Open(const Fetch& fetch, std::unique_lock<std::mutex>* lock);
  Status Read(TopicReading* reading, std::unique_lock<std::mutex>* lock);
  // Null: it is not in memory.
  Topic* Find(const std::string& name);
  // For the cursors that the fetch lacks. `established`: its group has an offset in the store.
  Status MakeRoom(TopicState* state, const Fetch& fetch, bool established);
  void Trim(int64_t unused_millis, const TopicState* keep);
  // Until when a fetch of any partition need not look (Topic::idle); nothing: it has to.
  std::optional<int64_t> IdleUntil(const Fetch& fetch);
  Status Wait(Topic* topic, const Selection& selection, Polls* poll);
  void Wake(Topic* topic);
  // The group's waiting fetches are tried again by then.
  void WakeBy(Topic* topic, const std::string& group, int64_t when);
  void StartWorker();
  void SetTimer(int64_t when);

  const BrokerDeps deps_;
  const shard::TopicLog log_;
  // Grows when a group or a topic changes so that a stored start may be missing. Waiting fetches
  // store it again only then, because that costs too much for each wake.
  std::atomic<uint64_t> start_epoch_{0};
  mutable std::mutex mutex_;
  std::map<TableId, Topic> topics_;
  std::map<std::string, TableId, std::less<>> ids_;
  std::vector<TopicReading*> readings_;  // under way; at most one for each thread
  Polls ready_;
  Polls delayed_;               // until the next step of the timer
  size_t waiting_ = 0;          // in all topics
  size_t cursors_at_most_ = 0;  // they are counted when this reaches the limit
  size_t cursors_at_trim_ = 0;
  int64_t next_trim_ = 0;
  int workers_ = 0;
  int64_t timer_ = kNoTime;
  bool stopped_ = false;
};

}  // namespace kalamdb::topics
