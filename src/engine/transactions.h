// The open transactions: who owns each, whether a request is using it, and how long it has been
// idle.
//
// A transaction that BEGIN opens in a request ends with that request. A multi-request transaction
// is kept here between requests, and is rolled back after transaction_timeout_secs of idleness.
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
  TransactionDdl(const EngineDeps& committed, Role caller, shard::Transaction* work,
                 MemoryBudget* memory)
      : tables(committed, caller, work, memory), deps(committed) {
    static_cast<ddl::Deps&>(deps) = tables.deps();
  }
  ddl::TransactionTables tables;
  EngineDeps deps;
};

struct OpenTransaction {
  enum class End : uint8_t { kNone, kTimedOut, kKilled };

  std::string id;
  std::string owner;                 // the account that began it
  Role role = Role::kAnonymous;      // the account's role at that time
  bool lasting = false;              // over several requests
  int64_t begun_micros = 0;          // monotonic
  std::atomic<End> end{End::kNone};  // why it was aborted without a ROLLBACK

  std::shared_ptr<MemoryBudget> memory;  // shared by the account's transactions; null: no bound

  // --- owned by the request that holds the transaction, otherwise by the book
  std::unique_ptr<shard::Transaction> work;  // null once it has ended
  std::unique_ptr<TransactionDdl> ddl;       // null: it has no DDL
  bool read_only = false;                    // BEGIN READ ONLY
  bool failed = false;                       // a statement failed: only ROLLBACK is allowed

  // Freeing many rows takes long, so the book does it after it has released its lock.
  struct Remains {
    std::unique_ptr<shard::Transaction> work;
    std::unique_ptr<TransactionDdl> ddl;  // refers to `work`, and so ends first
  };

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
  IdSource* ids = nullptr;
  MemoryBudget* memory = nullptr;
  // Schedules ExpireIdle for that time (Unix ms) at the latest. May be called with any later time.
  std::function<void(int64_t unix_millis)> expire_by;
};

// Thread-safe.
class TransactionBook {
 public:
  // Limits on multi-request transactions: per account, and in total. The last kMaxOfService
  // places are not for the role `user`.
  static constexpr size_t kMaxOfAccount = 32;
  static constexpr size_t kMaxOfService = 256;  // service and higher roles use connection pools
  static constexpr size_t kMaxLasting = 1024;
  // The longest life of a transaction, in multiples of transaction_timeout_secs. Its snapshot keeps
  // old rows on the disk.
  static constexpr int64_t kMaxTimeouts = 12;

  explicit TransactionBook(TransactionDeps deps) : deps_(std::move(deps)) {}

  [[nodiscard]] std::string NewId() const { return FormatUuid(deps_.ids->UuidV7().data()); }
  // The caller holds the transaction until Leave or Forget. kTooMany: one of the limits above is
  // reached.
  Result<TransactionPtr> Begin(const std::string& owner, Role role, bool lasting);
  // Finds only the account's own transactions. kConflict: another request holds it. An aborted
  // transaction is returned too, so that its next statement can report why; see `end`. A
  // transaction is aborted if the account's role has changed since it began.
  Result<TransactionPtr> Take(const std::string& id, const std::string& owner, Role role);
  // The request is over, the transaction goes on.
  void Leave(const TransactionPtr& transaction);
  // The transaction was committed or rolled back, or ends with its request.
  void Forget(const TransactionPtr& transaction);
  // Only the owner may kill a transaction, unless `anybody` is set. Otherwise kNotFound.
  Status Kill(const std::string& id, const std::string& owner, bool anybody);
  // Aborts the multi-request transactions of an account that has lost its rights. The commit thread
  // calls it, so it leaves it to ExpireIdle to free their rows.
  void AbortAllOf(std::string_view owner);

  // Rolls back transactions that were idle for too long. Returns their number, and when to check
  // again (Unix ms; INT64_MAX: not before expire_by).
  struct Expired {
    size_t transactions = 0;
    int64_t next_millis = INT64_MAX;
  };
  Expired ExpireIdle();
  [[nodiscard]] int64_t timeout_micros() const {
    return static_cast<int64_t>(deps_.config->transaction_timeout_secs) * 1'000'000;
  }

  struct Info {
    std::string id, owner;
    bool lasting;
    std::string_view state;  // as system.transactions names it
    int64_t age_millis, idle_millis;
    size_t rows, bytes, tables;
    int64_t snapshot_seq;
  };
  // A copy, so that a slow reader does not hold the lock.
  [[nodiscard]] std::vector<Info> List() const;

 private:
  // Checks the limits on multi-request transactions and gives `t` its memory budget. The caller
  // holds the lock.
  Status TakePlace(OpenTransaction* t);
  // Forgets the aborted transactions of `owner`, or of all accounts if it is null. They are kept
  // only to tell their owners why, so they give way to new ones. Returns their number.
  size_t ForgetAborted(const std::string* owner);
  // The time until `t` has been idle, or open, for too long.
  [[nodiscard]] int64_t LeftMicros(const OpenTransaction& t, int64_t now) const;
  // Marks `t` as aborted, unless it has ended already.
  static void Abort(OpenTransaction* t, OpenTransaction::End why);
  // Takes the rows out of an aborted transaction that no request holds.
  static OpenTransaction::Remains TakeRemains(OpenTransaction* t);

  const TransactionDeps deps_;
  mutable std::mutex mutex_;
  std::map<std::string, TransactionPtr> open_;  // by id
  size_t lasting_ = 0;
};

// ExpireIdle as background work.
jobs::RecurringType TransactionTimeouts(TransactionBook* book);

// A request holds the transaction for as long as this object lives.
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
  // Removes the transaction from the book, whatever its outcome.
  void End() {
    if (transaction_ != nullptr) book_->Forget(std::exchange(transaction_, nullptr));
  }

 private:
  TransactionBook* book_ = nullptr;
  TransactionPtr transaction_;
};

}  // namespace kalamdb::engine
