// Subscribers, the commits that make an answer due, its runs, and who pays for its memory.
#include "live_answers/answer_book.h"

#include <algorithm>

#include "base/exception_status.h"
#include "base/withheld_errors.h"

namespace kalamdb::live {

struct SharedAnswer : std::enable_shared_from_this<SharedAnswer> {
  SharedAnswer(const AnswerDeps* deps, Question asked, uint64_t number, AnswerLoop* first)
      : question(std::move(asked)), id(number), home(first), runner(deps, &question) {}

  const Question question;
  const uint64_t id;
  AnswerLoop* const home;
  AnswerRunner runner;             // the worker's, while `busy`
  std::atomic<bool> ended{false};  // stops a run

  // The rest is guarded by the book's lock.
  std::map<AnswerLoop*, size_t> loops;  // and their subscribers
  std::map<std::string, size_t> accounts;
  std::vector<FeedKey> feeds;
  Trigger trigger;  // of the first feed
  AnswerPtr current;
  uint64_t next_change = 0;  // its key among the readers of its first feed, if it is one
  bool due = false;
  bool busy = false;             // waits for its pause or for a worker, or runs
  uint64_t waiting_run = 0;      // its number, until a worker takes it
  std::set<std::string> queues;  // the accounts in whose queues that run waits
  int runs_without_memory = 0;
  int64_t pause_end_micros = 0;
  int64_t alarm_millis = 0;  // when a timer will make it due; 0: none will
  std::string payer;         // the account that is charged for it
  size_t charged = 0;

  [[nodiscard]] Trigger TriggerOf(const FeedKey& feed) const {
    return feed == feeds.front() ? trigger : Trigger();
  }
};

namespace {

// The least time from the beginning of one run to the beginning of the next.
constexpr int64_t kRunIntervalMicros = 100'000;
// The pause after a run is this many times as long as the run, so one answer takes at most a fifth
// of a core.
constexpr int64_t kPausePerRun = 4;
// The pause after a run has failed for a temporary reason.
constexpr int64_t kRetryPauseMicros = 1'000'000;
// The analytical engine refuses memory to whichever query asks next, also if another one has taken it.
// An answer that has had enough before ends only after so many such refusals in a row.
constexpr int kMostRunsWithoutMemory = 10;
// A run that waits for so long behind other runs of an account also enters the queue of another.
constexpr int64_t kPatienceMillis = 250;
// An answer for which more changes wait reads the table instead.
constexpr size_t kMaxCommittedBytes = 2 << 20;
// A timer cannot be cancelled, so none is set for longer than this.
constexpr int64_t kLongestAlarmMillis = 60'000;
// An answer up to this size is never refused.
constexpr size_t kSmallAnswerBytes = 32 << 10;

template <typename Key>
void CountDown(std::map<Key, size_t>* counts, const Key& key) {
  const auto found = counts->find(key);
  if (found != counts->end() && --found->second == 0) counts->erase(found);
}

Refusal RefusalOfRun(const Status& why, Role reader) {
  const std::string_view message = MessageFor(why, reader);
  switch (why.code()) {
    case ErrorCode::kTableNotFound:
      return Refusal::NoTable(why.message());
    case ErrorCode::kPermissionDenied:
      return Refusal::Denied(message);
    case ErrorCode::kInvalidSql:
      return Refusal::InvalidSql(message);
    case ErrorCode::kInvalidOperation:
    case ErrorCode::kNotImplemented:
      return Refusal::Unsupported(message);
    default:
      return Refusal::Failed(message);
  }
}

}  // namespace

AnswerBook::AnswerBook(const AnswerDeps* deps)
    : deps_(*deps), memory_(&deps->config->execution.memory_limit) {}

AnswerBook::~AnswerBook() = default;

// ---- subscribers

SharedAnswerPtr AnswerBook::Join(Question question, AnswerLoop* loop, const std::string& account) {
  const std::lock_guard lock(mutex_);
  auto found = answers_.find(question);
  const Answer* const kept = found == answers_.end() ? nullptr : found->second->current.get();
  if (kept != nullptr && kept->query->reads_clock) {
    question.serial = ++last_id_;
    found = answers_.end();
  }
  const bool first = found == answers_.end();
  if (first) {
    auto made = std::make_shared<SharedAnswer>(&deps_, question, ++last_id_, loop);
    found = answers_.emplace(std::move(question), std::move(made)).first;
    ++count_;
  }
  SharedAnswer& shared = *found->second;
  try {
    ++shared.loops[loop];
    ++shared.accounts[account];
    if (first) {
      shared.payer = account;
      MakeDue(shared);
    }
  } catch (const std::exception&) {
    if (first) End(*SharedAnswerPtr(found->second));  // nobody would ever run it
    throw;
  }
  return found->second;
}

void AnswerBook::Leave(const SharedAnswerPtr& shared, AnswerLoop* loop,
                       const std::string& account) {
  const std::lock_guard lock(mutex_);
  CountDown(&shared->loops, loop);
  CountDown(&shared->accounts, account);
  if (shared->loops.empty()) End(*shared);
  if (shared->ended || shared->payer != account) return;
  try {
    Recharge(*shared, shared->charged);
  } catch (const std::exception&) {
    // The next run looks for another payer again.
  }
}

uint64_t AnswerBook::IdOf(const SharedAnswer& shared) { return shared.id; }

AnswerPtr AnswerBook::Current(const SharedAnswer& shared) const {
  const std::lock_guard lock(mutex_);
  // After a DDL statement the role may have lost its right to the answer.
  const bool holds =
      shared.current != nullptr && !shared.current->query->IsStale(*deps_.sources.catalog);
  return holds ? shared.current : nullptr;
}

void AnswerBook::Publish(const SharedAnswer& shared, AnswerNews news) const {
  news.answer = shared.id;
  news.published_micros = deps_.clock->MonotonicMicros();
  const auto told = std::make_shared<const AnswerNews>(std::move(news));
  for (const auto& [loop, subscribers] : shared.loops) loop->Tell(told);
}

void AnswerBook::Fail(SharedAnswer& shared, const Status& why) {
  Publish(shared,
          {.kind = AnswerNews::Kind::kFailed, .failure = RefusalOfRun(why, shared.question.role)});
  End(shared);
}

void AnswerBook::Abandon(SharedAnswer& shared, const std::exception& why) {
  try {
    Fail(shared, StatusOf(why));
  } catch (const std::exception&) {
    End(shared);  // there is no memory even to tell the subscribers
  }
}

// The caller must hold a pointer to `shared`, because the book drops its own.
void AnswerBook::End(SharedAnswer& shared) {
  if (shared.ended.exchange(true)) return;
  Unwatch(shared);
  memory_.Remove(AnswerMemory::kAnswers, shared.payer, std::exchange(shared.charged, 0));
  shared.current = nullptr;
  answers_.erase(shared.question);
  --count_;
}

// ---- what makes an answer due

void AnswerBook::Watch(SharedAnswer& shared, const FeedKey& feed) {
  FeedKey copy = feed;
  shared.feeds.reserve(shared.feeds.size() + 1);
  Watched& watched = watched_[shared.home][feed];
  shared.home->AddInterest(feed);
  // Nothing throws from here on, so Unwatch undoes exactly what was done.
  ++watched.answers;
  shared.feeds.push_back(std::move(copy));
}

void AnswerBook::Unwatch(SharedAnswer& shared) {
  for (const FeedKey& feed : shared.feeds) {
    shared.home->RemoveInterest(feed);
    Watched& watched = *FindWatched(shared.home, feed);
    watched.idle.Remove(shared.TriggerOf(feed), &shared);
    watched.readers.erase({shared.next_change, &shared});
    TrimChanges(watched);
    if (--watched.answers > 0) continue;
    const auto of_home = watched_.find(shared.home);
    of_home->second.erase(feed);
    if (of_home->second.empty()) watched_.erase(of_home);
  }
  shared.feeds.clear();
}

AnswerBook::Watched* AnswerBook::FindWatched(const AnswerLoop* home, const FeedKey& feed) {
  const auto of_home = watched_.find(home);
  if (of_home == watched_.end()) return nullptr;
  const auto found = of_home->second.find(feed);
  return found == of_home->second.end() ? nullptr : &found->second;
}

void AnswerBook::OnCommit(const AnswerLoop* home, const shard::ChangeSetPtr& set) {
  if (count_ == 0) return;
  const std::lock_guard lock(mutex_);
  Watched* const watched = FindWatched(home, {set->table->id, set->owner});
  if (watched == nullptr) return;
  if (!watched->readers.empty()) KeepChanges(*watched, set);
  watched->idle.WakeFor(*set, [this](SharedAnswer& shared) { MakeDue(shared); });
}

void AnswerBook::OnLost(const AnswerLoop* home, const FeedKey& feed) {
  if (count_ == 0) return;
  const std::lock_guard lock(mutex_);
  Watched* const watched = FindWatched(home, feed);
  if (watched == nullptr) return;
  watched->readers.clear();
  TrimChanges(*watched);
  watched->idle.WakeAll([this](SharedAnswer& shared) { MakeDue(shared); });
}

// An answer that is taken out of `readers` reads the table in its next run.
void AnswerBook::KeepChanges(Watched& watched, const shard::ChangeSetPtr& set) {
  const size_t bytes = BytesOf(*set);
  while (!watched.readers.empty() && watched.bytes + bytes > kMaxCommittedBytes) {
    watched.readers.erase(watched.readers.begin());  // the one that is furthest behind
    TrimChanges(watched);
  }
  try {
    if (!watched.readers.empty() && FindPayer(watched, bytes)) {
      memory_.Add(AnswerMemory::kChanges, watched.payer, bytes);
      watched.bytes += bytes;
      watched.changes.emplace_back(set, bytes);
      return;
    }
  } catch (const std::bad_alloc&) {
    // The changes are dropped, as when there is no room for them.
  }
  watched.readers.clear();
  TrimChanges(watched);
}

bool AnswerBook::FindPayer(Watched& watched, size_t more) {
  constexpr auto kUse = AnswerMemory::kChanges;
  if (!memory_.PoolHasRoom(kUse, more)) return false;
  if (watched.bytes > 0 && memory_.AccountHasRoom(kUse, watched.payer, more)) return true;
  for (const auto& [next, reader] : watched.readers) {
    for (const auto& [account, subscribers] : reader->accounts) {
      if (!memory_.AccountHasRoom(kUse, account, watched.bytes + more)) continue;
      std::string payer = account;
      memory_.Add(kUse, payer, watched.bytes);
      memory_.Remove(kUse, std::exchange(watched.payer, std::move(payer)), watched.bytes);
      return true;
    }
  }
  return false;
}

void AnswerBook::TrimChanges(Watched& watched) {
  size_t freed = 0;
  if (watched.readers.empty()) {
    freed = watched.bytes;
    watched.changes.clear();
  } else {
    for (; watched.first < watched.readers.begin()->first; ++watched.first) {
      freed += watched.changes.front().second;
      watched.changes.pop_front();
    }
  }
  watched.bytes -= freed;
  memory_.Remove(AnswerMemory::kChanges, watched.payer, freed);
}

Committed AnswerBook::TakeChanges(SharedAnswer& shared) {
  // Groups are kept of one table only, and that is the first of the query.
  Watched& watched = *FindWatched(shared.home, shared.feeds.front());
  Committed committed;
  committed.lost = watched.readers.erase({shared.next_change, &shared}) == 0;
  if (shared.runner.reads_changes()) {
    if (!committed.lost) {
      for (size_t i = shared.next_change - watched.first; i < watched.changes.size(); ++i) {
        committed.sets.push_back(watched.changes[i].first);
      }
    }
    shared.next_change = watched.first + watched.changes.size();
    watched.readers.emplace(shared.next_change, &shared);
  }
  TrimChanges(watched);
  return committed;
}

// A busy answer is skipped: it checks its definitions when its run ends.
void AnswerBook::OnDefinitionChanged(const AnswerLoop* home) {
  if (count_ == 0) return;
  const std::lock_guard lock(mutex_);
  for (const auto& [question, shared] : answers_) {
    if (shared->home != home || shared->busy) continue;
    if (shared->due || shared->runner.query()->IsStale(*deps_.sources.catalog)) MakeDue(*shared);
  }
}

template <typename Step>
void AnswerBook::CallAfter(SharedAnswer& shared, int64_t millis, Step step) {
  shared.home->CallAfter(millis, [this, weak = shared.weak_from_this(), step] {
    const SharedAnswerPtr alive = weak.lock();
    if (alive == nullptr) return;
    const std::lock_guard lock(mutex_);
    try {
      step(*alive);
    } catch (const std::exception& e) {
      Abandon(*alive, e);
    }
  });
}

void AnswerBook::DueAt(SharedAnswer& shared, int64_t unix_millis) {
  const int64_t now = deps_.clock->WallMillis();
  const int64_t wait = std::clamp<int64_t>(unix_millis - now, 1, kLongestAlarmMillis);
  if (shared.alarm_millis != 0 && shared.alarm_millis <= now + wait) return;
  shared.alarm_millis = now + wait;
  CallAfter(shared, wait, [this, at = now + wait](SharedAnswer& alive) {
    if (alive.alarm_millis != at) return;
    alive.alarm_millis = 0;
    MakeDue(alive);
  });
}

void AnswerBook::MakeDue(SharedAnswer& shared) {
  shared.due = true;
  if (!shared.busy) Schedule(shared);
}

// ---- runs

// Among the subscribers in whose queues the run does not wait yet. Null: there is none.
const std::string* AnswerBook::LeastBusyAccount(const SharedAnswer& shared) const {
  const std::string* best = nullptr;
  size_t fewest = SIZE_MAX;
  for (const auto& [account, subscribers] : shared.accounts) {
    if (shared.queues.contains(account)) continue;
    const auto runs = runs_of_.find(account);
    if (runs == runs_of_.end()) return &account;
    if (runs->second < fewest) {
      fewest = runs->second;
      best = &account;
    }
  }
  return best;
}

// One subscriber's slow queries must not delay the answer for the others, also not for those who
// subscribe while the run waits. The first worker that reaches the run in any queue takes it.
bool AnswerBook::Enqueue(SharedAnswer& shared) {
  const std::string* const account = LeastBusyAccount(shared);
  if (account == nullptr) return false;
  const auto queue = shared.queues.insert(*account).first;
  size_t& runs = runs_of_[*account];
  if (!deps_.run_answer(*account, [this, weak = shared.weak_from_this(), run = shared.waiting_run,
                                   owner = *account] { Work(weak.lock(), run, owner); })) {
    if (runs == 0) runs_of_.erase(*account);
    shared.queues.erase(queue);
    return false;
  }
  try {
    if (++runs > 1) EnqueueAgainLater(shared);
  } catch (const std::bad_alloc&) {
    // The run is queued, so the caller must count the answer as busy.
  }
  return true;
}

void AnswerBook::EnqueueAgainLater(SharedAnswer& shared) {
  if (!shared.question.user.empty()) return;  // it has no other subscribers
  CallAfter(shared, kPatienceMillis, [this, run = shared.waiting_run](SharedAnswer& alive) {
    if (!alive.ended && alive.waiting_run == run && !Enqueue(alive)) EnqueueAgainLater(alive);
  });
}

void AnswerBook::Schedule(SharedAnswer& shared) {
  shared.busy = false;
  if (shared.ended) return;
  int64_t wait_micros = shared.pause_end_micros - deps_.clock->MonotonicMicros();
  if (wait_micros <= 0) {
    shared.waiting_run = ++last_id_;
    shared.queues.clear();
    shared.busy = Enqueue(shared);
    if (shared.busy) return;
    wait_micros = kRetryPauseMicros;
  }
  CallAfter(shared, wait_micros / 1000 + 1, [this](SharedAnswer& alive) {
    alive.pause_end_micros = 0;
    Schedule(alive);
  });
  shared.busy = true;
}

Result<std::optional<AnswerRunner::Outcome>> AnswerBook::BindAndRun(SharedAnswer& shared) {
  StopToken stop;
  stop.LimitTime(deps_.clock, deps_.config->execution.handler_timeout_seconds);
  stop.Join(deps_.sources.stop);
  stop.WatchClient(&shared.ended);
  KDB_RETURN_IF_ERROR(stop.Check());
  KDB_ASSIGN_OR_RETURN(const bool bound, shared.runner.Bind(stop));
  const AnswerQueryPtr query = shared.runner.query();
  Committed committed;
  AnswerPtr previous;
  {
    const std::lock_guard lock(mutex_);
    if (query->personal && shared.question.user.empty()) {
      AnswerNews news;
      news.kind = AnswerNews::Kind::kPersonal;
      Publish(shared, std::move(news));
      End(shared);
    }
    if (shared.ended) return std::optional<AnswerRunner::Outcome>();
    // The snapshot is taken later. A commit in between is in the snapshot and among the next
    // changes; the runner recognises it by its _seq.
    if (bound) {
      Unwatch(shared);
      shared.trigger = query->trigger;
      for (const catalog::TablePtr& table : query->tables) {
        Watch(shared, {table->id, table->owned() ? shared.question.user : std::string()});
      }
    }
    shared.due = false;
    for (const FeedKey& feed : shared.feeds)
      FindWatched(shared.home, feed)->idle.Add(shared.TriggerOf(feed), &shared);
    committed = TakeChanges(shared);
    previous = shared.current;
    ++runs_;
  }
  KDB_ASSIGN_OR_RETURN(auto outcome, shared.runner.Run(committed, previous.get(), stop));
  return std::optional(std::move(outcome));
}

// `shared` is null when the answer has ended while the run waited.
void AnswerBook::Work(const SharedAnswerPtr& shared, uint64_t run, const std::string& account) {
  const int64_t began = deps_.clock->MonotonicMicros();
  std::unique_lock lock(mutex_);
  try {
    if (shared != nullptr && shared->waiting_run == run) {
      shared->waiting_run = 0;
      shared->queues.clear();
      lock.unlock();
      if (deps_.on_activity) deps_.on_activity();
      auto outcome = BindAndRun(*shared);
      lock.lock();
      if (!shared->ended) AfterRun(*shared, began, std::move(outcome));
    }
  } catch (const std::exception& e) {
    if (!lock.owns_lock()) lock.lock();
    if (!shared->ended) Abandon(*shared, e);
  }
  if (!lock.owns_lock()) lock.lock();
  CountDown(&runs_of_, account);
}

void AnswerBook::AfterRun(SharedAnswer& shared, int64_t began_micros,
                          Result<std::optional<AnswerRunner::Outcome>> outcome) {
  const int64_t now = deps_.clock->MonotonicMicros();
  // The first run earns no pause: it loads the groups or the analytical engine, and later ones do
  // not.
  const int64_t pause = shared.current == nullptr ? 0 : (now - began_micros) * kPausePerRun;
  shared.pause_end_micros = std::max(began_micros + kRunIntervalMicros, now + pause);
  const bool lacks_memory =
      outcome.status().reason() == Reason::kQueryMemory && shared.current != nullptr;
  shared.runs_without_memory = lacks_memory ? shared.runs_without_memory + 1 : 0;
  if (outcome.ok()) {
    Finish(shared, std::move(**outcome));
  } else if (outcome.code() == ErrorCode::kRetry) {
    shared.due = true;
  } else if (outcome.code() == ErrorCode::kUnavailable ||
             (lacks_memory && shared.runs_without_memory < kMostRunsWithoutMemory)) {
    shared.due = true;
    shared.pause_end_micros = std::max(shared.pause_end_micros, now + kRetryPauseMicros);
  } else {
    Fail(shared, outcome.status());
  }
  shared.busy = false;
  if (shared.due) Schedule(shared);
}

void AnswerBook::Finish(SharedAnswer& shared, AnswerRunner::Outcome outcome) {
  if (outcome.answer != nullptr) shared.current = outcome.answer;
  if (!Recharge(shared,
                sizeof shared + shared.current->memory_bytes + shared.runner.memory_bytes())) {
    return Fail(shared, LimitExceeded("the answers of live queries take too much memory"));
  }
  if (outcome.answer != nullptr) {
    AnswerNews news;
    news.kind = outcome.anew ? AnswerNews::Kind::kAnew : AnswerNews::Kind::kDifferences;
    news.number = outcome.answer->number;
    for (DifferenceBody& body : outcome.differences) {
      news.changes.push_back({body.seq, deps_.send_memory->Share(std::move(body.bytes))});
    }
    Publish(shared, std::move(news));
  }
  if (outcome.expires_millis) DueAt(shared, *outcome.expires_millis);
  shared.due |= shared.runner.query()->IsStale(*deps_.sources.catalog);
}

// ---- memory

// The payer changes when it has left, or has no room for the growth. If no subscriber has room for
// an answer that has not grown, the account that has left stays the payer. Otherwise two accounts
// could fill the pool by handing answers to each other.
bool AnswerBook::Recharge(SharedAnswer& shared, size_t bytes) {
  constexpr auto kUse = AnswerMemory::kAnswers;
  const bool small = bytes <= kSmallAnswerBytes;
  const size_t growth = small || bytes < shared.charged ? 0 : bytes - shared.charged;
  if (growth > 0 && !memory_.PoolHasRoom(kUse, growth)) return false;
  std::string payer = shared.payer;
  if (!shared.accounts.contains(payer) ||
      (growth > 0 && !memory_.AccountHasRoom(kUse, payer, growth))) {
    const auto other = std::find_if(
        shared.accounts.begin(), shared.accounts.end(),
        [&](const auto& a) { return small || memory_.AccountHasRoom(kUse, a.first, bytes); });
    if (other != shared.accounts.end()) {
      payer = other->first;
    } else if (growth > 0) {
      return false;
    }
  }
  memory_.Add(kUse, payer, bytes);
  memory_.Remove(kUse, shared.payer, std::exchange(shared.charged, bytes));
  shared.payer = std::move(payer);
  return true;
}

bool AnswerBook::Take(const std::string& account, size_t bytes) {
  constexpr auto kUse = AnswerMemory::kAnswers;
  const std::lock_guard lock(mutex_);
  const bool fits = bytes <= kSmallAnswerBytes || (memory_.PoolHasRoom(kUse, bytes) &&
                                                   memory_.AccountHasRoom(kUse, account, bytes));
  if (fits) memory_.Add(kUse, account, bytes);
  return fits;
}

void AnswerBook::Give(const std::string& account, size_t bytes) {
  const std::lock_guard lock(mutex_);
  memory_.Remove(AnswerMemory::kAnswers, account, bytes);
}

AnswerBook::Counters AnswerBook::counters() const {
  const std::lock_guard lock(mutex_);
  return {answers_.size(), runs_, memory_.total()};
}

}  // namespace kalamdb::live
