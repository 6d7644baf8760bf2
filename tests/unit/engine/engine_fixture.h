// An engine over a real store, catalog, commit thread and workers. The thread of the test is its
// I/O thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <stdexcept>
#include <thread>

#include "../query/query_fixture.h"
#include "engine/engine.h"
#include "engine/transactions.h"

namespace kalamdb::engine {

// What a client has got for one request.
struct Reply {
  Status status;
  size_t failed_statement = 0;       // from 1
  std::string failed_text;           // of that statement
  bool running = false;              // see Failure
  std::vector<std::string> results;  // rows, counts, and the first two words of messages
  std::string transaction;           // that stays open
  bool on_worker = false;
};

class AwaitedAnswer final : public Answer {
 public:
  void Start(Pace, StopToken*) override { reply_.results.clear(); }
  Status Begin(const std::vector<query::ResultColumn>& columns) override {
    if (columns.at(0).name == "throws") throw std::runtime_error("thrown");
    return {};
  }
  Status Row(std::span<const Datum> cells) override {
    query::CollectingSink text;
    KDB_RETURN_IF_ERROR(text.Row(cells));
    reply_.results.push_back(text.rows[0]);
    return {};
  }
  void EndRows(std::string_view, bool) override {}
  void Changed(query::DmlKind, uint64_t rows, std::string_view) override {
    reply_.results.push_back("changed " + std::to_string(rows));
  }
  void Message(const Report& report, std::string_view) override {
    reply_.results.push_back(report.message.substr(0, report.message.find(" (")));
  }
  void Resume(std::function<void()> rest) override {
    const std::lock_guard lock(mutex_);
    rest_ = std::move(rest);
    changed_.notify_one();
  }
  void Fail(const Failure& failure, const Ending& ending) override {
    reply_ = {.status = failure.status,
              .failed_statement = failure.number,
              .failed_text = std::string(failure.text),
              .running = failure.running};
    End(ending);
  }
  void End(const Ending& ending) override {
    const std::lock_guard lock(mutex_);
    reply_.transaction = ending.transaction;
    reply_.on_worker = std::this_thread::get_id() != io_thread_;
    ended_ = true;
    changed_.notify_one();
  }

  Reply Await() {
    for (;;) {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [&] { return ended_ || rest_ != nullptr; });
      if (ended_) return reply_;
      const std::function<void()> rest = std::exchange(rest_, nullptr);
      lock.unlock();
      rest();
    }
  }

 private:
  const std::thread::id io_thread_ = std::this_thread::get_id();
  std::mutex mutex_;
  std::condition_variable changed_;
  std::function<void()> rest_;
  bool ended_ = false;
  Reply reply_;
};

// The commit thread, but it sends the next commands back with the codes in `refusals`.
class RefusingExecutor final : public shard::CommandExecutor {
 public:
  explicit RefusingExecutor(shard::CommandExecutor* real) : real_(real) {}
  void Submit(shard::Command command) override {
    ++submitted;
    if (refusals.empty()) return real_->Submit(std::move(command));
    const ErrorCode code = refusals.front();
    refusals.pop_front();
    command.done({Status(code, "sent back")});
  }
  void AddMetaListener(catalog::MetaListener* listener) override {
    real_->AddMetaListener(listener);
  }

  std::deque<ErrorCode> refusals;
  int submitted = 0;

 private:
  shard::CommandExecutor* const real_;
};

class EngineFixture : public query::QueryTest {
 protected:
  using Results = std::vector<std::string>;

  EngineFixture() {
    Create("CREATE TABLE app.t (id BIGINT PRIMARY KEY, n BIGINT) WITH (TYPE='USER')");
  }
  ~EngineFixture() override {
    workers_.Stop();
    executor_.reset();  // before its listeners
  }

  // The engine is made at the first request, with `sources_` and `analytics_` as they are then.
  Reply Ask(const std::string& sql, SqlRequest request = {}) {
    if (!engine_) engine_.emplace(Deps());
    request.sql = sql;
    request.ns = "app";
    request.user = user_;
    request.role = role_;
    request.has_params = !request.params.empty();
    const auto answer = std::make_shared<AwaitedAnswer>();
    engine_->Execute(std::move(request), answer);
    return answer->Await();
  }
  // The text is too long for an I/O thread.
  Reply AskWorker(const std::string& sql, SqlRequest request = {}) {
    return Ask(sql + std::string(20'000, ' '), std::move(request));
  }

  auth::Users& users() { return users_; }
  // After the first request.
  StatementCache& cache() { return engine_->cache(); }

  RefusingExecutor commits_{executor_.get()};

 private:
  EngineDeps Deps() {
    TransactionDeps t;
    t.config = &config_;
    t.clock = &clock_;
    t.store = store_.get();
    t.ids = ids_.get();
    t.memory = &memory_;
    t.expire_by = [](int64_t) {};
    EngineDeps d;
    d.config = &config_;
    d.clock = &clock_;
    d.log = log_.get();
    d.sources = sources_;
    d.analytics = analytics_;
    d.executor = &commits_;
    d.users = &users_;
    d.transactions = &transactions_.emplace(t);
    d.workers = &workers_;
    return d;
  }

  ServerConfig config_;
  MemoryBudget memory_{96 << 20};
  auth::Users users_{store_.get(), executor_.get(), &clock_};
  workers::Workers workers_{config_, 1, log_.get()};
  std::optional<TransactionBook> transactions_;
  std::optional<Engine> engine_;
};

}  // namespace kalamdb::engine
