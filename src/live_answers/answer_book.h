// The live queries of the whole server that join, group or order: each question is answered once
// for all who ask it (docs/decisions/037-live-answers.md).
//
//   commit --> inbox of the home loop --> the answer is due --> a worker runs it --> inboxes of the
//   loops with subscribers
//
// The home of an answer is the loop of its first subscriber. It hears of commits as it does for any
// subscription, so the commit thread knows nothing of answers. Thread-safe. A caller may hold a
// loop's lock; the book never takes one.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_map>

#include "live_answers/answer_loop.h"
#include "live_answers/answer_memory.h"
#include "live_answers/answer_runner.h"

namespace kalamdb::live {

struct SharedAnswer;
using SharedAnswerPtr = std::shared_ptr<SharedAnswer>;

class AnswerBook {
 public:
  // `deps` outlives it.
  explicit AnswerBook(const AnswerDeps* deps);
  ~AnswerBook();

  // `loop` gets news of the answer for as long as it has a subscriber of it.
  SharedAnswerPtr Join(Question question, AnswerLoop* loop, const std::string& account);
  void Leave(const SharedAnswerPtr& shared, AnswerLoop* loop, const std::string& account);
  static uint64_t IdOf(const SharedAnswer& shared);
  // Null: no answer may be shown now; the subscriber will get news later.
  AnswerPtr Current(const SharedAnswer& shared) const;

  // --- Items that `home` has taken from its inbox.
  void OnCommit(const AnswerLoop* home, const shard::ChangeSetPtr& set);
  void OnLost(const AnswerLoop* home, const FeedKey& feed);
  // A table or a view was changed.
  void OnDefinitionChanged(const AnswerLoop* home);

  // Charges an account for an old answer that it still reads. False: it has no room for that.
  bool Take(const std::string& account, size_t bytes);
  void Give(const std::string& account, size_t bytes);

  struct Counters {
    size_t answers = 0;
    uint64_t runs = 0;
    size_t memory_bytes = 0;
  };
  [[nodiscard]] Counters counters() const;

 private:
  // What the answers of one home need of one feed. A commit costs the same however many answers are
  // due already: they are not in `idle`, and they share one list of changes.
  struct Watched {
    size_t answers = 0;
    IdleAnswers idle;
    // The changes that answers with kept groups have not read yet, each with its size.
    std::deque<std::pair<shard::ChangeSetPtr, size_t>> changes;
    uint64_t first = 0;  // the number of changes.front()
    // These answers, each with the number of the next change that it needs.
    std::set<std::pair<uint64_t, SharedAnswer*>> readers;
    size_t bytes = 0;   // of `changes`
    std::string payer;  // the account that is charged for them
  };

  // --- On a worker, without the lock.
  // `account`: in whose queue the run has waited.
  void Work(const SharedAnswerPtr& shared, uint64_t run, const std::string& account);
  // Returns nothing when the answer has ended: it has no subscriber left, or it is personal.
  Result<std::optional<AnswerRunner::Outcome>> BindAndRun(SharedAnswer& shared);

  // --- With the lock.
  void MakeDue(SharedAnswer& shared);
  // Submits a run that is due, as soon as its pause is over. After an exception the answer is not
  // busy.
  void Schedule(SharedAnswer& shared);
  // Puts the waiting run into one more queue. False: there is no other queue, or it is full.
  bool Enqueue(SharedAnswer& shared);
  void EnqueueAgainLater(SharedAnswer& shared);
  [[nodiscard]] const std::string* LeastBusyAccount(const SharedAnswer& shared) const;
  void AfterRun(SharedAnswer& shared, int64_t began_micros,
                Result<std::optional<AnswerRunner::Outcome>> outcome);
  void Finish(SharedAnswer& shared, AnswerRunner::Outcome outcome);
  // Calls `step(shared)` later, on the home loop and with the lock, if the answer still exists. An
  // exception abandons the answer.
  template <typename Step>
  void CallAfter(SharedAnswer& shared, int64_t millis, Step step);
  void DueAt(SharedAnswer& shared, int64_t unix_millis);
  void Publish(const SharedAnswer& shared, AnswerNews news) const;
  void Fail(SharedAnswer& shared, const Status& why);
  // Ends an answer after an exception. It throws none itself.
  void Abandon(SharedAnswer& shared, const std::exception& why);
  void End(SharedAnswer& shared);

  void Watch(SharedAnswer& shared, const FeedKey& feed);
  void Unwatch(SharedAnswer& shared);
  Watched* FindWatched(const AnswerLoop* home, const FeedKey& feed);
  void KeepChanges(Watched& watched, const shard::ChangeSetPtr& set);
  // Finds an account with room for the changes that wait and `more` bytes. False: there is none.
  bool FindPayer(Watched& watched, size_t more);
  // Returns the changes since the last run, and begins to keep those for the next.
  Committed TakeChanges(SharedAnswer& shared);
  // Frees the changes that no reader needs.
  void TrimChanges(Watched& watched);

  // Charges `bytes` in place of the answer's last charge. False: it has grown, and there is no
  // room.
  bool Recharge(SharedAnswer& shared, size_t bytes);

  const AnswerDeps& deps_;
  std::atomic<size_t> count_{0};  // of answers_: loops take no lock while there are none
  mutable std::mutex mutex_;
  std::map<Question, SharedAnswerPtr> answers_;
  std::map<const AnswerLoop*, std::unordered_map<FeedKey, Watched, FeedKeyHash>>
      watched_;                            // by home
  std::map<std::string, size_t> runs_of_;  // queued and running runs, by account
  AnswerMemory memory_;
  uint64_t last_id_ = 0;
  uint64_t runs_ = 0;
};

}  // namespace kalamdb::live
