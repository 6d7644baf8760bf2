#include "engine/transactions.h"
#include "shard/shard_map.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kalamdb::engine {

namespace {

// As system.transactions names it.
std::string_view StateOf(const OpenTransaction& t) {
  switch (t.end.load()) {
    case OpenTransaction::End::kTimedOut:
      return "timed_out";
    case OpenTransaction::End::kKilled:
      return "aborted";
    case OpenTransaction::End::kNone:
      break;
  }
  return t.rows == 0 ? "open_read" : "open_write";
}

}  // namespace

Result<TransactionPtr> TransactionBook::Begin(const std::string& owner, Role role, bool lasting) {
  auto t = std::make_shared<OpenTransaction>();
  t->id = NewId();
  t->owner = owner;
  t->role = role;
  t->lasting = lasting;
  t->begun_micros = t->used_micros = deps_.clock->MonotonicMicros();
  std::unique_lock lock(mutex_, std::defer_lock);
  if (lasting) {
    lock.lock();
    KDB_RETURN_IF_ERROR(TakePlace(t.get()));
  }
  t->work = std::make_unique<shard::Transaction>(
      deps_.store,
      std::min(deps_.config->max_transaction_buffer_bytes, deps_.config->execution.max_write_bytes),
      lasting ? t->memory.get() : deps_.memory);
  if (!lasting) lock.lock();
  open_.emplace(t->id, t);
  if (lasting) ++lasting_;
  return t;
}

// Idle transactions must not take the memory that running statements need.
Status TransactionBook::TakePlace(OpenTransaction* t) {
  size_t theirs = 0;
  for (const auto& [id, other] : open_) {
    if (!other->lasting || other->owner != t->owner) continue;
    ++theirs;
    t->memory = other->memory;
  }
  const bool trusted = IsTrusted(t->role);
  const size_t most_theirs = trusted ? kMaxOfService : kMaxOfAccount;
  const size_t most = trusted ? kMaxLasting : kMaxLasting - kMaxOfService;
  if (theirs >= most_theirs) theirs -= ForgetAborted(&t->owner);
  if (lasting_ >= most) ForgetAborted(nullptr);
  if (theirs >= most_theirs || lasting_ >= most) {
    return {ErrorCode::kTooMany, "Too many transactions are open. Commit them, or roll them back."};
  }
  if (t->memory == nullptr && deps_.memory != nullptr) {
    const uint64_t all = deps_.memory->limit();
    // Administrators load dumps.
    const uint64_t own = IsAdmin(t->role) ? all / 2 : all / 4;
    t->memory = std::make_shared<MemoryBudget>(own, deps_.memory, all / 2);
  }
  return {};
}

size_t TransactionBook::ForgetAborted(const std::string* owner) {
  const size_t forgotten = std::erase_if(open_, [owner](const auto& entry) {
    const OpenTransaction& t = *entry.second;
    return t.lasting && !t.taken && t.end != OpenTransaction::End::kNone &&
           (owner == nullptr || t.owner == *owner);
  });
  lasting_ -= forgotten;
  return forgotten;
}

Result<TransactionPtr> TransactionBook::Take(const std::string& id, const std::string& owner,
                                             Role role) {
  const int64_t now = deps_.clock->MonotonicMicros();
  OpenTransaction::Remains remains;
  const std::lock_guard lock(mutex_);
  const auto found = open_.find(id);
  if (found == open_.end() || !found->second->lasting || found->second->owner != owner) {
    return Status(
        ErrorCode::kNotFound,
        fmt::format("Transaction '{}' not found: it has ended, perhaps by a timeout, a restart or "
                    "a change of the leader",
                    id),
        Reason::kTransactionExpired);
  }
  OpenTransaction& t = *found->second;
  if (t.taken) {
    return Status(ErrorCode::kConflict,
                  fmt::format("another request is at work in transaction '{}'", id));
  }
  if (LeftMicros(t, now) < 0) Abort(&t, OpenTransaction::End::kTimedOut);
  // The transaction may have done something that the account's new role does not allow.
  if (t.role != role) Abort(&t, OpenTransaction::End::kKilled);
  remains = TakeRemains(&t);
  t.taken = true;
  return found->second;
}

int64_t TransactionBook::LeftMicros(const OpenTransaction& t, int64_t now) const {
  const int64_t until =
      std::min(t.used_micros + timeout_micros(), t.begun_micros + kMaxTimeouts * timeout_micros());
  return until - now;
}

void TransactionBook::Leave(const TransactionPtr& transaction) {
  OpenTransaction& t = *transaction;
  {
    OpenTransaction::Remains remains;
    const std::lock_guard lock(mutex_);
    t.taken = false;
    t.used_micros = deps_.clock->MonotonicMicros();
    remains = TakeRemains(&t);  // it may have been killed meanwhile
    t.rows = t.work == nullptr ? 0 : t.work->rows();
    t.bytes = t.work == nullptr ? 0 : t.work->bytes();
    t.tables = t.work == nullptr ? 0 : t.work->tables();
  }
  if (deps_.expire_by) deps_.expire_by(deps_.clock->WallMillis() + timeout_micros() / 1000);
}

void TransactionBook::Forget(const TransactionPtr& transaction) {
  const std::lock_guard lock(mutex_);
  if (open_.erase(transaction->id) != 0 && transaction->lasting) --lasting_;
}

Status TransactionBook::Kill(const std::string& id, const std::string& owner, bool anybody) {
  OpenTransaction::Remains remains;
  const std::lock_guard lock(mutex_);
  const auto found = open_.find(id);
  if (found == open_.end() || (!anybody && found->second->owner != owner)) {
    return NotFound(fmt::format("Transaction '{}' not found", id));
  }
  Abort(found->second.get(), OpenTransaction::End::kKilled);
  remains = TakeRemains(found->second.get());
  return {};
}

void TransactionBook::AbortAllOf(std::string_view owner) {
  bool any = false;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, t] : open_) {
      if (!t->lasting || t->owner != owner) continue;
      Abort(t.get(), OpenTransaction::End::kKilled);
      any = true;
    }
  }
  if (any && deps_.expire_by) deps_.expire_by(deps_.clock->WallMillis());
}

void TransactionBook::Abort(OpenTransaction* t, OpenTransaction::End why) {
  OpenTransaction::End none = OpenTransaction::End::kNone;
  t->end.compare_exchange_strong(none, why);
}

OpenTransaction::Remains TransactionBook::TakeRemains(OpenTransaction* t) {
  if (t->taken || t->end == OpenTransaction::End::kNone) return {};
  t->rows = t->bytes = t->tables = 0;
  return {std::move(t->work), std::move(t->ddl)};
}

TransactionBook::Expired TransactionBook::ExpireIdle() {
  Expired expired;
  const int64_t now = deps_.clock->MonotonicMicros();
  std::vector<OpenTransaction::Remains> remains;
  const std::lock_guard lock(mutex_);
  for (auto it = open_.begin(); it != open_.end();) {
    OpenTransaction& t = *it->second;
    const bool ended = t.end != OpenTransaction::End::kNone;
    if (!t.lasting || t.taken) {
      ++it;
      continue;
    }
    // An aborted transaction is kept for one more timeout, so that its owner learns why.
    const int64_t left = ended ? t.used_micros + 2 * timeout_micros() - now : LeftMicros(t, now);
    if (left <= 0 && !ended) {
      Abort(&t, OpenTransaction::End::kTimedOut);
      ++expired.transactions;
    }
    if (OpenTransaction::Remains r = TakeRemains(&t); r.work) remains.push_back(std::move(r));
    if (left <= 0 && ended) {
      it = open_.erase(it);
      --lasting_;
      continue;
    }
    const int64_t next = left <= 0 ? timeout_micros() : left;
    expired.next_millis =
        std::min(expired.next_millis, deps_.clock->WallMillis() + next / 1000 + 1);
    ++it;
  }
  return expired;
}

jobs::RecurringType TransactionTimeouts(TransactionBook* book) {
  jobs::RecurringType type;
  type.name = "transaction_timeout";
  type.prefix = "TT";
  type.parameters = "{}";
  type.round_millis = std::clamp<int64_t>(book->timeout_micros() / 1000, 1, type.round_millis);
  type.run = [book](jobs::JobContext&) -> Result<jobs::RecurringOutcome> {
    const TransactionBook::Expired expired = book->ExpireIdle();
    jobs::RecurringOutcome outcome;
    outcome.next_due_millis = expired.next_millis;
    if (expired.transactions != 0) {
      outcome.message = fmt::format("Rolled back {} abandoned transactions", expired.transactions);
    }
    return outcome;
  };
  return type;
}

std::vector<TransactionBook::Info> TransactionBook::List() const {
  std::vector<Info> all;
  const int64_t now = deps_.clock->MonotonicMicros();
  std::vector<storage::ReadView> views;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, t] : open_) {
      const int64_t idle = t->taken ? 0 : now - t->used_micros;
      views.push_back(t->work != nullptr ? t->work->FirstView() : storage::ReadView());
      all.push_back({id, t->owner, t->lasting, StateOf(*t), (now - t->begun_micros) / 1000,
                     idle / 1000, t->rows, t->bytes, t->tables, 0});
    }
  }
  // Without the lock: I/O threads and the commit thread wait for it, and this reads the store.
  for (size_t i = 0; i < all.size(); ++i) {
    if (views[i].snapshot() == nullptr) continue;
    const Result<int64_t> seq = shard::NewestSeq(*deps_.store, views[i].snapshot());
    if (seq.ok()) all[i].snapshot_seq = *seq;
  }
  return all;
}

}  // namespace kalamdb::engine
