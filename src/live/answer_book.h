// The live queries of the whole server that join, group or order: each question is answered once for
// all who ask it (docs/decisions/037-live-answers.md).
//
//   commit --> inbox of the home loop --> the answer is due --> a worker runs it --> inboxes of the
//   loops with subscribers
//
// The home of an answer is the loop of its first subscriber. It hears of commits as it does for any
// subscription, so the commit thread knows nothing of answers. Thread-safe; a loop's lock may be held
// in a call, and none is taken in one.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "live/answer_runner.h"
#include "live/inbox.h"
#include "live/interest.h"

namespace kalamdb::live {

class LoopHub;
struct SharedAnswer;
using SharedAnswerPtr = std::shared_ptr<SharedAnswer>;

class AnswerBook {
 public:
  // Both outlive it.
  AnswerBook(const HubDeps* deps, InterestIndex* interest);
  ~AnswerBook();

  // `loop` gets news of the answer until as many have left as have joined.
  SharedAnswerPtr Join(Question question, LoopHub* loop, const std::string& account);
  void Leave(const SharedAnswerPtr& shared, LoopHub* loop, const std::string& account);
  static uint64_t IdOf(const SharedAnswer& shared);
  // Null: there is none that may be shown now, and news will come.
  AnswerPtr Current(const SharedAnswer& shared) const;

  // --- What `home` has taken from its inbox.
  void OnCommit(const LoopHub* home, const shard::ChangeSetPtr& set);
  void OnLost(const LoopHub* home, const FeedKey& feed);
  // A table or a view was changed.
  void OnDefinitionChanged(const LoopHub* home);

  // Memory that an account holds beside its answers. False, and nothing taken: it has too much.
  bool Take(const std::string& account, size_t bytes);
  void Give(const std::string& account, size_t bytes);

  struct Counters {
    size_t answers = 0;
    uint64_t runs = 0;
    size_t memory_bytes = 0;
  };
  [[nodiscard]] Counters counters() const;

 private:
  // --- On a worker, without the lock.
  void Work(const SharedAnswerPtr& shared);
  // None: nobody asks any more, or everybody has to ask for themselves.
  Result<std::optional<AnswerRunner::Outcome>> BindAndRun(SharedAnswer& shared);

  // --- With the lock.
  void MakeDue(SharedAnswer& shared);
  // Submits a run that is due, as soon as its pause is over.
  void Schedule(SharedAnswer& shared);
  void Finish(SharedAnswer& shared, AnswerRunner::Outcome outcome);
  void DueAt(SharedAnswer& shared, int64_t unix_millis);
  void Watch(SharedAnswer& shared, std::vector<FeedKey> feeds);
  static void Tell(const SharedAnswer& shared, AnswerNews news);
  void Fail(SharedAnswer& shared, const Status& why);
  void End(SharedAnswer& shared);
  bool Charge(const std::string& account, size_t bytes);
  void Refund(const std::string& account, size_t bytes);

  using Watchers = std::unordered_map<FeedKey, std::unordered_set<SharedAnswer*>, FeedKeyHash>;
  const std::unordered_set<SharedAnswer*>* WatchersOf(const LoopHub* home,
                                                      const FeedKey& feed) const;

  const HubDeps& deps_;
  InterestIndex& interest_;
  std::atomic<size_t> count_{0};  // of answers_: loops take no lock while there are none
  mutable std::mutex mutex_;
  std::map<Question, SharedAnswerPtr> answers_;
  std::map<const LoopHub*, Watchers> watchers_;  // by home
  std::map<std::string, size_t> bytes_of_;       // by account
  size_t bytes_ = 0;
  uint64_t last_id_ = 0;
  uint64_t runs_ = 0;
};

}  // namespace kalamdb::live
