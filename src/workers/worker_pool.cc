#include "workers/worker_pool.h"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <list>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <utility>

#include "base/thread_priority.h"

namespace kalamdb::workers {

namespace {
// How long a worker waits for another job before it ends.
constexpr std::chrono::seconds kIdleLife(5);
// This many jobs may wait in TakeTurns even in a pool of fewer threads.
constexpr int kLeastYielded = 4;
}  // namespace

struct WorkerPool::Impl : std::enable_shared_from_this<Impl> {
  explicit Impl(const PoolOptions& o) : options(o) {}

  struct Account;
  using Entry = std::pair<const std::string, Account>;
  struct Account {
    std::list<Job> jobs;
    size_t bytes = 0;     // of `jobs`
    int threads = 0;      // that work for it
    int running = 0;      // of these, without those whose job is paused or waits
    int awaiting = 0;     // jobs in AwaitShare
    int yielded = 0;      // jobs in TakeTurns that wait for a turn
    int resumed = 0;      // jobs in TakeTurns that have got one, and have not woken yet
    bool listed = false;  // among the turns
    Entry* next_turn = nullptr;
  };

  // A job in the hands of a thread; lives on the thread's stack.
  struct Current {
    Impl* pool;
    Entry* entry;
    std::string_view what;
    std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
    std::chrono::steady_clock::time_point turn_since = since;
  };
  inline static thread_local Current* current = nullptr;

  const PoolOptions options;
  std::mutex mutex;  // guards all below
  std::condition_variable work;
  std::condition_variable share_free;
  std::condition_variable ended;
  std::unordered_map<std::string, Account> accounts;  // those with a job that waits or runs
  // Accounts whose next job may begin, in the order of their turns.
  Entry* first_turn = nullptr;
  Entry* last_turn = nullptr;
  std::vector<Current*> running;  // has room for every thread
  std::vector<std::function<void()>> waiting_for_room;
  size_t queued = 0;
  size_t queued_bytes = 0;
  int threads = 0;
  int paused = 0;   // of `threads`: their jobs are paused, or wait for their share or a turn
  int yielded = 0;  // of `paused`: their jobs wait for a turn
  int idle = 0;
  bool stopping = false;

  [[nodiscard]] bool Busy() const { return queued >= options.max_queued / 4 * 3; }

  [[nodiscard]] bool MayBegin(const Account& a) const {
    return (a.yielded > 0 || !a.jobs.empty()) && a.awaiting == 0 && a.running < options.share;
  }

  // After something changed that lets a job of the account begin, or ends the account's last one.
  void Reschedule(Entry* entry) {
    Account& a = entry->second;
    if (a.awaiting > 0 && a.running < options.share) share_free.notify_all();
    if (!a.listed && MayBegin(a)) {
      (last_turn == nullptr ? first_turn : last_turn->second.next_turn) = entry;
      last_turn = entry;
      a.listed = true;
    }
    if (!a.listed && a.jobs.empty() && a.threads == 0) accounts.erase(accounts.find(entry->first));
  }

  // The account loses its place among the turns.
  void Unlist(Entry* entry) {
    if (!std::exchange(entry->second.listed, false)) return;
    Entry* before = nullptr;
    for (Entry* e = first_turn; e != entry; e = e->second.next_turn) before = e;
    (before == nullptr ? first_turn : before->second.next_turn) =
        std::exchange(entry->second.next_turn, nullptr);
    if (last_turn == entry) last_turn = before;
  }

  Entry* NextTurn() {
    while (first_turn != nullptr) {
      Entry* entry = first_turn;
      Unlist(entry);
      if (MayBegin(entry->second)) return entry;
      Reschedule(entry);
    }
    return nullptr;
  }

  // Provides a thread for the account whose turn it is. False when there is no thread at all.
  bool Wake() {
    if (first_turn == nullptr) return true;
    if (idle > 0) {
      work.notify_one();
      return true;
    }
    if (threads - paused >= options.max_threads) return true;
    ++threads;
    try {
      running.reserve(static_cast<size_t>(threads));
      // The thread shares the state, so that it may outlive this call but never the wait in Stop.
      std::thread([self = shared_from_this()] { self->Loop(); }).detach();
      return true;
    } catch (const std::exception&) {
      // No new thread is available. Existing threads will take the job; without any it would wait
      // forever.
      return --threads > 0;
    }
  }

  void Loop() {
    pthread_setname_np(pthread_self(), options.name);
    if (options.niceness > 0) LowerThreadPriority(options.niceness);
    if (!options.waits_for_log) Logger::NeverBlockThisThread();
    std::unique_lock lock(mutex);
    // A paused job that went on can leave one thread too many.
    while (threads - paused <= options.max_threads) {
      if (Entry* entry = NextTurn(); entry != nullptr) {
        entry->second.yielded > 0 ? Resume(entry) : RunNext(entry, &lock);
        continue;
      }
      if (stopping) break;
      ++idle;
      const bool signalled =
          work.wait_for(lock, kIdleLife, [this] { return stopping || first_turn != nullptr; });
      --idle;
      if (!signalled) break;
    }
    --threads;
    Wake();
    ended.notify_all();
  }

  // The next account other than `own` that could begin, but finds no thread free; null: none.
  [[nodiscard]] Entry* KeptWaiting(const Entry* own) const {
    if (idle > 0 || threads - paused < options.max_threads) return nullptr;
    Entry* other = first_turn;
    while (other != nullptr && (other == own || !MayBegin(other->second)))
      other = other->second.next_turn;
    return other;
  }

  // Gives the turn to a job that waits in TakeTurns.
  void Resume(Entry* entry) {
    Account& a = entry->second;
    --a.yielded;
    ++a.resumed;
    ++a.running;
    --paused;
    --yielded;
    Reschedule(entry);
    share_free.notify_all();
  }

  void RunNext(Entry* entry, std::unique_lock<std::mutex>* lock) {
    Account& a = entry->second;
    Job job = std::move(a.jobs.front());
    a.jobs.pop_front();
    a.bytes -= job.bytes;
    --queued;
    queued_bytes -= job.bytes;
    ++a.threads;
    ++a.running;
    Reschedule(entry);
    Wake();
    Current self{this, entry, job.what};
    running.push_back(&self);
    const std::vector<std::function<void()>> told = std::exchange(waiting_for_room, {});
    lock->unlock();
    for (const auto& f : told) Run(f);
    current = &self;
    Run(job.run);
    current = nullptr;
    lock->lock();
    std::erase(running, &self);
    lock->unlock();
    job.run = nullptr;  // what it captured dies outside the lock
    lock->lock();
    --a.threads;
    --a.running;
    Reschedule(entry);
  }

  void Run(const std::function<void()>& f) const {
    try {
      f();
    } catch (const std::exception& e) {
      Report(e.what());
    } catch (...) {
      Report("unknown exception");
    }
  }

  void Report(const char* what) const {
    if (options.log == nullptr) return;
    options.log->Error("workers", "a job of {} ended with an exception: {}", options.name, what);
  }
};

WorkerPool::WorkerPool(const PoolOptions& options) : impl_(std::make_shared<Impl>(options)) {}

WorkerPool::~WorkerPool() { Stop(); }

void WorkerPool::Stop() {
  std::list<Job> dropped;  // dies outside the lock
  std::unique_lock lock(impl_->mutex);
  impl_->stopping = true;
  for (auto& [name, account] : impl_->accounts) {
    dropped.splice(dropped.end(), account.jobs);
    account.bytes = 0;
  }
  impl_->queued = impl_->queued_bytes = 0;
  impl_->waiting_for_room.clear();
  impl_->work.notify_all();
  impl_->share_free.notify_all();
  impl_->ended.wait(lock, [this] { return impl_->threads == 0; });
  lock.unlock();
}

WorkerPool::Admission WorkerPool::Submit(Job job) {
  Impl& p = *impl_;
  std::lock_guard lock(p.mutex);
  if (p.stopping || p.queued >= p.options.max_queued ||
      (p.queued > 0 && p.queued_bytes + job.bytes > p.options.max_queued_bytes)) {
    return Admission::kFull;
  }
  if (p.queued > 0 && p.queued_bytes + job.bytes > p.options.max_queued_bytes / 4 * 3) {
    const auto known = p.accounts.find(job.account);
    const size_t held = known == p.accounts.end() ? 0 : known->second.bytes;
    if (held + job.bytes > p.options.max_queued_bytes_of_account_when_busy)
      return held == 0 ? Admission::kFull : Admission::kAccountFull;
  }
  Impl::Entry* entry = &*p.accounts.try_emplace(job.account).first;
  Impl::Account& a = entry->second;
  if (a.jobs.size() >= p.options.max_queued_of_account ||
      (p.Busy() && a.jobs.size() >= p.options.max_queued_of_account_when_busy) ||
      (!a.jobs.empty() && a.bytes + job.bytes > p.options.max_queued_bytes_of_account)) {
    return Admission::kAccountFull;
  }
  const size_t bytes = job.bytes;
  a.jobs.push_back(std::move(job));
  a.bytes += bytes;
  ++p.queued;
  p.queued_bytes += bytes;
  p.Reschedule(entry);
  if (p.Wake()) return Admission::kTaken;
  a.jobs.pop_back();
  a.bytes -= bytes;
  --p.queued;
  p.queued_bytes -= bytes;
  return Admission::kFull;
}

bool WorkerPool::TryRun(std::string account, std::function<void()> run) {
  Job job;
  job.account = std::move(account);
  job.run = std::move(run);
  return Submit(std::move(job)) == Admission::kTaken;
}

bool WorkerPool::WhenRoom(std::function<void()> f) {
  std::unique_lock lock(impl_->mutex);
  if (impl_->stopping || impl_->threads == 0) return false;
  // Otherwise a caller whose account is full would be refused and called again without a pause.
  const bool may_refuse = impl_->Busy() || impl_->queued >= impl_->options.max_queued_of_account;
  if (impl_->queued > 0 && may_refuse) {
    impl_->waiting_for_room.push_back(std::move(f));
  } else {
    lock.unlock();
    f();
  }
  return true;
}

WorkerPool::Pause::Pause(int allowance) {
  Impl::Current* const job = Impl::current;
  if (job == nullptr) return;
  Impl& p = *job->pool;
  std::lock_guard lock(p.mutex);
  Impl::Account& a = job->entry->second;
  if (a.threads - a.running - a.yielded >= allowance ||
      p.paused - p.yielded >= p.options.max_threads)
    return;
  paused_ = true;
  --a.running;
  ++p.paused;
  p.Reschedule(job->entry);
  p.Wake();
}

WorkerPool::Pause::~Pause() {
  if (!paused_) return;
  Impl& p = *Impl::current->pool;
  std::lock_guard lock(p.mutex);
  ++Impl::current->entry->second.running;
  --p.paused;
}

void WorkerPool::AwaitShare() {
  Impl::Current* const job = Impl::current;
  if (job == nullptr) return;
  Impl& p = *job->pool;
  std::unique_lock lock(p.mutex);
  Impl::Account& a = job->entry->second;
  if (a.running <= p.options.share) return;
  --a.running;
  ++a.awaiting;
  ++p.paused;
  p.Wake();
  p.share_free.wait(lock, [&] { return p.stopping || a.running < p.options.share; });
  --p.paused;
  --a.awaiting;
  ++a.running;
  p.Reschedule(job->entry);
  p.Wake();
}

bool WorkerPool::TakeTurns() {
  Impl::Current* const job = Impl::current;
  if (job == nullptr) return true;
  Impl& p = *job->pool;
  if (std::chrono::steady_clock::now() - job->turn_since < p.options.turn) return true;
  std::unique_lock lock(p.mutex);
  Impl::Entry* const next = p.stopping ? nullptr : p.KeptWaiting(job->entry);
  if (next == nullptr) return true;
  if (next->second.yielded > 0) {  // that job has its thread
    p.Unlist(next);
    p.Resume(next);
    ++p.paused;
  } else {
    if (p.yielded >= std::max(p.options.max_threads, kLeastYielded)) return false;
    ++p.paused;
    p.Wake();
    if (p.threads == p.paused) {  // the system gives no thread, so nobody would hand the turn back
      --p.paused;
      return false;
    }
  }
  ++p.yielded;
  Impl::Account& a = job->entry->second;
  --a.running;
  ++a.yielded;
  p.Unlist(job->entry);
  p.Reschedule(job->entry);
  p.share_free.wait(lock, [&] { return p.stopping || a.resumed > 0; });
  if (a.resumed == 0) p.Resume(job->entry);
  --a.resumed;
  job->turn_since = std::chrono::steady_clock::now();
  return true;
}

int WorkerPool::threads() const {
  std::lock_guard lock(impl_->mutex);
  return impl_->threads;
}

std::vector<RunningJob> WorkerPool::Running() const {
  std::vector<RunningJob> out;
  const auto now = std::chrono::steady_clock::now();
  std::lock_guard lock(impl_->mutex);
  for (const Impl::Current* job : impl_->running) {
    out.push_back({job->entry->first, std::string(job->what),
                   std::chrono::duration_cast<std::chrono::seconds>(now - job->since).count(),
                   impl_->options.name});
  }
  return out;
}

}  // namespace kalamdb::workers
