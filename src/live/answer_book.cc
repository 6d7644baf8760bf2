#include "live/answer_book.h"

#include <fmt/format.h>

#include <algorithm>

#include "live/loop_hub.h"

namespace kalamdb::live {

struct SharedAnswer : std::enable_shared_from_this<SharedAnswer> {
  SharedAnswer(const HubDeps* deps, Question asked, uint64_t number, LoopHub* first)
      : question(std::move(asked)), id(number), home(first), runner(deps, &question) {}

  const Question question;
  const uint64_t id;
  LoopHub* const home;
  AnswerRunner runner;             // the worker's, while `busy`
  std::atomic<bool> ended{false};  // stops a run

  // The rest is guarded by the book's lock.
  std::map<LoopHub*, size_t> loops;  // and their subscribers
  std::map<std::string, size_t> accounts;
  std::vector<FeedKey> feeds;
  AnswerPtr current;
  Committed committed;  // since the last run began
  bool keeps_changes = false;
  bool due = false;
  bool busy = false;  // waits for its pause or for a worker, or runs
  int64_t pause_end_micros = 0;
  int64_t run_micros = 0;    // of the last run
  int64_t alarm_millis = 0;  // when a timer will make it due; 0: none will
  std::string payer;         // of `charged` bytes; empty: several accounts ask
  size_t charged = 0;
};

namespace {

// From the beginning of one run to that of the next.
constexpr int64_t kRunIntervalMicros = 100'000;
// A run is followed by a pause so many times as long: one answer takes a fifth of a core at most.
constexpr int64_t kPausePerRun = 4;
// After a run failed for a reason that passes.
constexpr int64_t kRetryPauseMicros = 1'000'000;
// Answers that several accounts ask for wait in two queues, so that quick ones wait for no slow one.
constexpr int64_t kQuickRunMicros = 20'000;
constexpr std::string_view kQuickQueue = "(quick answers)", kSlowQueue = "(slow answers)";
// Of changes that wait for one run. Beyond, it reads the table.
constexpr size_t kMaxCommittedBytes = 2 << 20;
// Timers cannot be taken back, so none is set for longer.
constexpr int64_t kLongestAlarmMillis = 60'000;
// All answers may hold half as much as statements, and those of one account a quarter of that.
// Small ones are never refused.
constexpr uint64_t kMemoryShareOfAnswers = 2, kMemoryShareOfAccount = 4;
constexpr size_t kSmallAnswerBytes = 32 << 10;

template <typename Key>
void CountDown(std::map<Key, size_t>* counts, const Key& key, size_t by = 1) {
  const auto found = counts->find(key);
  if (found != counts->end() && (found->second -= by) == 0) counts->erase(found);
}

// Empty: several ask.
std::string OnlyAccount(const SharedAnswer& shared) {
  return shared.accounts.size() == 1 ? shared.accounts.begin()->first : std::string();
}

AnswerNews NewsOfFailure(const Status& why) {
  const auto ended = [&](std::string_view code, std::string_view words) {
    AnswerNews news;
    news.kind = AnswerNews::Kind::kFailed;
    news.code = code;
    news.message = fmt::format("{}: {}", words, why.message());
    return news;
  };
  switch (why.code()) {
    case ErrorCode::kTableNotFound:
      return ended("NOT_FOUND", "Not found: Table not found");
    case ErrorCode::kPermissionDenied:
      return ended("UNAUTHORIZED", "Permission denied");
    case ErrorCode::kInvalidSql:
      return ended("INVALID_SQL", "Invalid SQL");
    case ErrorCode::kInvalidOperation:
    case ErrorCode::kNotImplemented:
      return ended("UNSUPPORTED", "Invalid operation");
    default:
      return ended("SUBSCRIPTION_FAILED", "Execution error");
  }
}

}  // namespace

AnswerBook::AnswerBook(const HubDeps* deps, InterestIndex* interest)
    : deps_(*deps), interest_(*interest) {}

AnswerBook::~AnswerBook() = default;

// ---- subscribers

SharedAnswerPtr AnswerBook::Join(Question question, LoopHub* loop, const std::string& account) {
  const std::lock_guard lock(mutex_);
  auto found = answers_.find(question);
  const bool first = found == answers_.end();
  if (first) {
    auto made = std::make_shared<SharedAnswer>(&deps_, question, ++last_id_, loop);
    found = answers_.emplace(std::move(question), std::move(made)).first;
    ++count_;
  }
  SharedAnswer& shared = *found->second;
  ++shared.loops[loop];
  ++shared.accounts[account];
  if (first) MakeDue(shared);
  return found->second;
}

void AnswerBook::Leave(const SharedAnswerPtr& shared, LoopHub* loop, const std::string& account) {
  const std::lock_guard lock(mutex_);
  CountDown(&shared->loops, loop);
  CountDown(&shared->accounts, account);
  if (shared->loops.empty()) End(*shared);
}

uint64_t AnswerBook::IdOf(const SharedAnswer& shared) { return shared.id; }

AnswerPtr AnswerBook::Current(const SharedAnswer& shared) const {
  const std::lock_guard lock(mutex_);
  // Behind a DDL statement the role may have lost its right to the answer.
  const bool holds =
      shared.current != nullptr && !shared.current->query->IsStale(*deps_.sources.catalog);
  return holds ? shared.current : nullptr;
}

void AnswerBook::Tell(const SharedAnswer& shared, AnswerNews news) {
  news.answer = shared.id;
  const auto told = std::make_shared<const AnswerNews>(std::move(news));
  for (const auto& [loop, subscribers] : shared.loops) loop->Enqueue(told);
}

void AnswerBook::Fail(SharedAnswer& shared, const Status& why) {
  Tell(shared, NewsOfFailure(why));
  End(shared);
}

// The caller holds a pointer of its own.
void AnswerBook::End(SharedAnswer& shared) {
  if (shared.ended.exchange(true)) return;
  Watch(shared, {});
  Refund(shared.payer, shared.charged);
  shared.current = nullptr;
  shared.committed = {};
  answers_.erase(shared.question);
  --count_;
}

// ---- what makes an answer due

void AnswerBook::Watch(SharedAnswer& shared, std::vector<FeedKey> feeds) {
  Watchers& watchers = watchers_[shared.home];
  const int loop = shared.home->loop()->index();
  for (const FeedKey& feed : shared.feeds) {
    interest_.Remove(feed.table, feed.owner, loop);
    const auto found = watchers.find(feed);
    if (found == watchers.end()) continue;
    found->second.erase(&shared);
    if (found->second.empty()) watchers.erase(found);
  }
  shared.feeds = std::move(feeds);
  for (const FeedKey& feed : shared.feeds) {
    interest_.Add(feed.table, feed.owner, loop);
    watchers[feed].insert(&shared);
  }
  if (watchers.empty()) watchers_.erase(shared.home);
}

const std::unordered_set<SharedAnswer*>* AnswerBook::WatchersOf(const LoopHub* home,
                                                                const FeedKey& feed) const {
  const auto of_home = watchers_.find(home);
  if (of_home == watchers_.end()) return nullptr;
  const auto found = of_home->second.find(feed);
  return found == of_home->second.end() ? nullptr : &found->second;
}

void AnswerBook::OnCommit(const LoopHub* home, const shard::ChangeSetPtr& set) {
  if (count_ == 0) return;
  const std::lock_guard lock(mutex_);
  const auto* watchers = WatchersOf(home, {set->table->id, set->owner});
  if (watchers == nullptr) return;
  const size_t bytes = BytesOf(*set);
  for (SharedAnswer* shared : *watchers) {
    Committed& committed = shared->committed;
    if (shared->keeps_changes && !committed.lost) {
      committed.sets.push_back(set);
      committed.bytes += bytes;
      if (committed.bytes > kMaxCommittedBytes) committed = {{}, 0, /*lost=*/true};
    }
    MakeDue(*shared);
  }
}

void AnswerBook::OnLost(const LoopHub* home, const FeedKey& feed) {
  if (count_ == 0) return;
  const std::lock_guard lock(mutex_);
  const auto* watchers = WatchersOf(home, feed);
  if (watchers == nullptr) return;
  for (SharedAnswer* shared : *watchers) {
    shared->committed = {{}, 0, /*lost=*/true};
    MakeDue(*shared);
  }
}

// An answer that is busy looks for itself when its run ends.
void AnswerBook::OnDefinitionChanged(const LoopHub* home) {
  if (count_ == 0) return;
  const std::lock_guard lock(mutex_);
  for (const auto& [question, shared] : answers_) {
    if (shared->home == home && !shared->busy &&
        shared->runner.query()->IsStale(*deps_.sources.catalog)) {
      MakeDue(*shared);
    }
  }
}

void AnswerBook::DueAt(SharedAnswer& shared, int64_t unix_millis) {
  const int64_t now = deps_.clock->WallMillis();
  const int64_t wait = std::clamp<int64_t>(unix_millis - now, 1, kLongestAlarmMillis);
  if (shared.alarm_millis != 0 && shared.alarm_millis <= now + wait) return;
  shared.alarm_millis = now + wait;
  shared.home->loop()->CallAfter(wait, [this, weak = shared.weak_from_this(), at = now + wait] {
    const SharedAnswerPtr alive = weak.lock();
    const std::lock_guard lock(mutex_);
    if (alive == nullptr || alive->alarm_millis != at) return;
    alive->alarm_millis = 0;
    MakeDue(*alive);
  });
}

void AnswerBook::MakeDue(SharedAnswer& shared) {
  shared.due = true;
  if (!shared.busy) Schedule(shared);
}

// ---- runs

void AnswerBook::Schedule(SharedAnswer& shared) {
  if (shared.ended) return;
  shared.busy = true;
  int64_t wait_micros = shared.pause_end_micros - deps_.clock->MonotonicMicros();
  if (wait_micros <= 0) {
    std::string queue = OnlyAccount(shared);
    if (queue.empty()) queue = shared.run_micros < kQuickRunMicros ? kQuickQueue : kSlowQueue;
    const bool taken = deps_.run_answer(queue, [this, weak = shared.weak_from_this()] {
      if (const SharedAnswerPtr alive = weak.lock()) Work(alive);
    });
    if (taken) return;
    wait_micros = kRetryPauseMicros;
  }
  shared.home->loop()->CallAfter(wait_micros / 1000 + 1, [this, weak = shared.weak_from_this()] {
    const SharedAnswerPtr alive = weak.lock();
    if (alive == nullptr) return;
    const std::lock_guard lock(mutex_);
    alive->pause_end_micros = 0;
    Schedule(*alive);
  });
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
      Tell(shared, std::move(news));
      End(shared);
    }
    if (shared.ended) return std::optional<AnswerRunner::Outcome>();
    // The snapshot comes after this: what commits in between is in both, and told apart by its _seq.
    if (bound) {
      std::vector<FeedKey> feeds;
      for (const catalog::TablePtr& table : query->tables) {
        feeds.push_back({table->id, table->owned() ? shared.question.user : std::string()});
      }
      Watch(shared, std::move(feeds));
    }
    shared.keeps_changes = shared.runner.reads_changes();
    shared.due = false;
    committed = std::exchange(shared.committed, {});
    previous = shared.current;
    ++runs_;
  }
  KDB_ASSIGN_OR_RETURN(auto outcome, shared.runner.Run(committed, previous.get(), stop));
  return std::optional(std::move(outcome));
}

void AnswerBook::Work(const SharedAnswerPtr& shared) {
  if (deps_.on_activity) deps_.on_activity();
  const int64_t began = deps_.clock->MonotonicMicros();
  auto outcome = [&]() -> Result<std::optional<AnswerRunner::Outcome>> {
    try {
      return BindAndRun(*shared);
    } catch (const std::exception& e) {
      return InternalError(e.what());
    }
  }();
  const int64_t now = deps_.clock->MonotonicMicros();

  const std::lock_guard lock(mutex_);
  if (shared->ended) return;
  shared->run_micros = now - began;
  // The first run reads what later ones keep, or opens the analytical engine.
  const int64_t pause = shared->current == nullptr ? 0 : shared->run_micros * kPausePerRun;
  shared->pause_end_micros = std::max(began + kRunIntervalMicros, now + pause);
  if (outcome.ok()) {
    Finish(*shared, std::move(**outcome));
  } else if (outcome.code() == ErrorCode::kRetry) {
    shared->due = true;
  } else if (outcome.code() == ErrorCode::kUnavailable) {
    shared->due = true;
    shared->pause_end_micros = std::max(shared->pause_end_micros, now + kRetryPauseMicros);
  } else {
    Fail(*shared, outcome.status());
  }
  shared->busy = false;
  if (shared->due) Schedule(*shared);
}

void AnswerBook::Finish(SharedAnswer& shared, AnswerRunner::Outcome outcome) {
  if (outcome.answer != nullptr) shared.current = outcome.answer;
  Refund(shared.payer, std::exchange(shared.charged, 0));
  shared.payer = OnlyAccount(shared);
  const size_t bytes = sizeof shared + shared.current->memory_bytes + shared.runner.memory_bytes();
  if (!Charge(shared.payer, bytes)) {
    return Fail(shared, LimitExceeded("the answers of live queries take too much memory"));
  }
  shared.charged = bytes;
  if (outcome.answer != nullptr) {
    AnswerNews news;
    news.kind = outcome.anew ? AnswerNews::Kind::kAnew : AnswerNews::Kind::kDifferences;
    news.number = outcome.answer->number;
    news.bodies = std::move(outcome.differences);
    Tell(shared, std::move(news));
  }
  if (outcome.expires_millis) DueAt(shared, *outcome.expires_millis);
  shared.due |= shared.runner.query()->IsStale(*deps_.sources.catalog);
}

// ---- memory

bool AnswerBook::Charge(const std::string& account, size_t bytes) {
  const uint64_t of_all = deps_.config->execution.memory_limit / kMemoryShareOfAnswers;
  const uint64_t of_account = account.empty() ? of_all : of_all / kMemoryShareOfAccount;
  const auto held = bytes_of_.find(account);
  const size_t before = held == bytes_of_.end() ? 0 : held->second;
  if (bytes > kSmallAnswerBytes && (bytes_ + bytes > of_all || before + bytes > of_account)) {
    return false;
  }
  bytes_ += bytes;
  if (bytes > 0) bytes_of_[account] += bytes;
  return true;
}

void AnswerBook::Refund(const std::string& account, size_t bytes) {
  bytes_ -= bytes;
  CountDown(&bytes_of_, account, bytes);
}

bool AnswerBook::Take(const std::string& account, size_t bytes) {
  const std::lock_guard lock(mutex_);
  return Charge(account, bytes);
}

void AnswerBook::Give(const std::string& account, size_t bytes) {
  const std::lock_guard lock(mutex_);
  Refund(account, bytes);
}

AnswerBook::Counters AnswerBook::counters() const {
  const std::lock_guard lock(mutex_);
  return {answers_.size(), runs_, bytes_};
}

}  // namespace kalamdb::live
