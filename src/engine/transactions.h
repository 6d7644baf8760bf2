// The transactions that are open: whose they are, who has them at the moment, and for how long
// nobody did.
//
// One that BEGIN opens in a request ends with that request. One over several requests lies here
// between them, and is rolled back when it was left alone for transaction_timeout_secs.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/id_source.h"
#include "config/config.h"
#include "ddl/transaction_tables.h"
#include "engine/deps.h"
#include "jobs/job.h"
#include "shard/transaction.h"

namespace kalamdb::engine {

// The DDL of a transaction, and what its later statements run with.
struct TransactionDdl {
  TransactionDdl(const EngineDeps& committed, shard::Transaction* work, MemoryBudget* memory)
      : tables(committed, work, memory), deps(committed) {
    static_cast<ddl::Deps&>(deps) = tables.deps();
  }
  ddl::TransactionTables tables;
  EngineDeps deps;
};

struct OpenTransaction {
  enum class End : uint8_t { kNone, kTimedOut, kKilled };

  std::string id;
  std::string owner;                 // the account that began it
  Role role = Role::kAnonymous;      // that it had then
  bool lasting = false;              // over several requests
  int64_t begun_micros = 0;          // monotonic
  std::atomic<End> end{End::kNone};  // why it came to nothing, although nobody rolled it back

  std::shared_ptr<MemoryBudget>
      memory;  // of all that the account has open; null: there is no bound

  // --- of the request that has it; of the book while none does
  std::unique_ptr<shard::Transaction> work;  // null once it has ended
  std::unique_ptr<TransactionDdl> ddl;       // null: it has no DDL
  bool failed = false;                       // a statement did: only ROLLBACK is left

  void GiveUpWork() {
    work = nullptr;
    ddl = nullptr;
  }

  // --- guarded by the book
  bool taken = true;  // by a request
  int64_t used_micros = 0;
  size_t rows = 0, bytes = 0, tables = 0;  // as the last request left it
};
using TransactionPtr = std::shared_ptr<OpenTransaction>;

// Not owned; all outlive the book.
struct TransactionDeps {
  const ServerConfig* config = nullptr;
  const Clock* clock = nullptr;
  const storage::HotStore* store = nullptr;
  shard::ShardMap shards;
  IdSource* ids = nullptr;
  MemoryBudget* memory = nullptr;
  // Has ExpireIdle called by that time, Unix ms; may be called with any later one.
  std::function<void(int64_t unix_millis)> expire_by;
};

// Thread-safe.
class TransactionBook {
 public:
  // Over several requests, of one account and of all.
  static constexpr size_t kMaxOfAccount = 32;
  static constexpr size_t kMaxOfService =
      256;  // and of roles above: they have pools of connections
  static constexpr size_t kMaxLasting = 1024;
  // How often transaction_timeout_secs one may take in all: its snapshot keeps old rows on the
  // disk.
  static constexpr int64_t kMaxTimeouts = 12;

  explicit TransactionBook(TransactionDeps deps) : deps_(std::move(deps)) {}

  [[nodiscard]] std::string NewId() const { return FormatUuid(deps_.ids->UuidV7().data()); }
  // The caller has it until Leave or Forget. kTooMany: the account has kMaxOfAccount already.
  Result<TransactionPtr> Begin(const std::string& owner, Role role, bool lasting);
  // Of the account's own only. kConflict: another request has it. One that has ended is given out
  // too, so that its next statement is told why; see `end`. With another role than at its beginning
  // it has ended.
  Result<TransactionPtr> Take(const std::string& id, const std::string& owner, Role role);
  // The request is over, the transaction goes on.
  void Leave(const TransactionPtr& transaction);
  // It was committed or rolled back, or goes with its request.
  void Forget(const TransactionPtr& transaction);
  // By its owner, or by `anybody`. kNotFound.
  Status Kill(const std::string& id, const std::string& owner, bool anybody);

  // Rolls back what was left alone for too long. How many, and when to look again (Unix ms;
  // INT64_MAX: not before expire_by).
  struct Expired {
    size_t transactions = 0;
    int64_t next_millis = INT64_MAX;
  };
  Expired ExpireIdle();

  struct Info {
    std::string_view id, owner;
    bool lasting;
    std::string_view state;  // as system.transactions names it
    int64_t age_millis, idle_millis;
    size_t rows, bytes, tables;
    int64_t snapshot_seq;
  };
  void ForEach(const std::function<bool(const Info&)>& visit) const;

 private:
  [[nodiscard]] int64_t timeout_micros() const {
    return static_cast<int64_t>(deps_.config->transaction_timeout_secs) * 1'000'000;
  }
  // With the lock held: whether it may be open between requests, and from which memory.
  Status TakePlace(OpenTransaction* t);
  // Until it has been left alone, or open, for too long.
  [[nodiscard]] int64_t LeftMicros(const OpenTransaction& t, int64_t now) const;
  // `t` is given up; its memory too, unless a request has it.
  static void Abort(OpenTransaction* t, OpenTransaction::End why);

  const TransactionDeps deps_;
  mutable std::mutex mutex_;
  std::map<std::string, TransactionPtr> open_;  // by id
  size_t lasting_ = 0;
};

// ExpireIdle as background work.
jobs::RecurringType TransactionTimeouts(TransactionBook* book);

// While it lives, a request has the transaction.
class TransactionLease {
 public:
  TransactionLease() = default;
  TransactionLease(TransactionBook* book, TransactionPtr transaction)
      : book_(book), transaction_(std::move(transaction)) {}
  TransactionLease(TransactionLease&& other) noexcept = default;
  TransactionLease& operator=(TransactionLease&& other) noexcept {
    std::swap(book_, other.book_);
    std::swap(transaction_, other.transaction_);
    return *this;
  }
  ~TransactionLease() {
    if (transaction_ == nullptr) return;
    transaction_->lasting ? book_->Leave(transaction_) : book_->Forget(transaction_);
  }

  explicit operator bool() const { return transaction_ != nullptr; }
  OpenTransaction* operator->() const { return transaction_.get(); }
  OpenTransaction& operator*() const { return *transaction_; }
  // It is over, whatever became of it.
  void End() {
    if (transaction_ != nullptr) book_->Forget(std::exchange(transaction_, nullptr));
  }

 private:
  TransactionBook* book_ = nullptr;
  TransactionPtr transaction_;
};

}  // namespace kalamdb::engine
