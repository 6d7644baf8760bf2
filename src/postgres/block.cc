#include "postgres/block.h"

#include <fmt/format.h>

#include "base/ascii.h"

namespace kalamdb::postgres {

namespace {

constexpr size_t kMostPayloadBytes = 7999, kMostChannelBytes = 63;  // as PostgreSQL
constexpr size_t kMostNotifications = 256;                          // of one transaction

bool SetsReadOnly(const SetSetting& change) {
  return EqualsIgnoreCase(change.name, "transaction_read_only");
}

}  // namespace

bool IsLocal(const SetSetting& change) {
  return change.local || SetsReadOnly(change) ||
         EqualsIgnoreCase(change.name, "transaction_isolation");
}

Result<SettingsPtr> Changed(const SettingsPtr& from, const SetSetting& change,
                            const SettingsPtr& initial) {
  if (change.name.empty()) return initial;
  const Result<std::string> first = initial->Get(change.name);
  auto to = std::make_shared<Settings>(*from);
  KDB_RETURN_IF_ERROR(to->Set(change.name, change.value.value_or(first.ok() ? *first : "")));
  return SettingsPtr(std::move(to));
}

std::shared_ptr<TransactionKeeper> Block::Join(engine::SqlService* engine,
                                               engine::SqlRequest* request) {
  if (std::exchange(skips_next_, false)) return nullptr;
  queried_ = true;
  if (keeper_ == nullptr)
    keeper_ = std::make_shared<TransactionKeeper>(engine, account_->user, account_->role);
  request->transaction = keeper_->id;
  request->begins_transaction = request->transaction.empty();
  return keeper_;
}

Result<SettingsPtr> Block::Change(const SettingsPtr& current, const SetSetting& change,
                                  const SettingsPtr& initial) {
  KDB_ASSIGN_OR_RETURN(SettingsPtr now, Changed(current, change, initial));
  if (current->read_only() != now->read_only()) {
    if (!SetsReadOnly(change)) {
      // Defaults are for the next transaction.
      auto kept = std::make_shared<Settings>(*now);
      kept->set_read_only(current->read_only());
      now = std::move(kept);
    } else if (current->read_only() && queried_) {
      return InvalidOperation("transaction read-write mode must be set before any query",
                              Reason::kActiveTransaction);
    }
  }
  if (IsLocal(change)) {
    has_local_ = true;
  } else {
    KDB_ASSIGN_OR_RETURN(lasting_, Changed(lasting_, change, initial));
  }
  return now;
}

Status Block::Queue(Notify notification) {
  for (const auto& earlier : notifications_) {
    if (earlier.first == notification) return {};
  }
  if (notifications_.size() >= kMostNotifications)
    return LimitExceeded(
        fmt::format("a transaction may send {} notifications", kMostNotifications));
  MemoryShare memory;
  KDB_RETURN_IF_ERROR(account_->Hold(
      &memory, sizeof notification + kMostChannelBytes + notification.payload.size()));
  notifications_.emplace_back(std::move(notification), std::move(memory));
  return {};
}

Result<Block::Mark> Block::PrepareSavepoint(const std::string& name, SessionState now) const {
  Mark mark{name, std::move(now), lasting_, notifications_.size()};
  KDB_RETURN_IF_ERROR(account_->Hold(&mark.memory, name.size() + 2 * Settings::kMostBytes));
  return mark;
}

void Block::Release(const std::string& name) {
  DropSavepointsBehind(name);
  if (!savepoints_.empty()) savepoints_.pop_back();
}

std::optional<Block::SessionState> Block::RollBackTo(const std::string& name) {
  DropSavepointsBehind(name);
  if (savepoints_.empty()) return std::nullopt;
  const Mark& mark = savepoints_.back();
  failed_ = false;
  lasting_ = mark.lasting;
  notifications_.resize(mark.notifications);
  return mark.session;
}

void Block::DropSavepointsBehind(const std::string& name) {
  while (!savepoints_.empty() && savepoints_.back().savepoint != name) savepoints_.pop_back();
}

Status CheckNotification(const Notify& notification) {
  if (notification.channel.size() <= kMostChannelBytes &&
      notification.payload.size() <= kMostPayloadBytes)
    return {};
  return LimitExceeded(fmt::format("a channel may have {} bytes, and a payload {}",
                                   kMostChannelBytes, kMostPayloadBytes));
}

}  // namespace kalamdb::postgres
