#include "server/unread_answers.h"

#include <algorithm>

namespace kalamdb::server {

namespace {

constexpr uint64_t kSharesOfAll = 4;
constexpr uint64_t kLeastShareBytes = 2 << 20;
// An application may leave one large answer unread while it asks on another connection. So an
// account reaches its share only with this many answers.
constexpr uint64_t kLeastUnreadAnswers = 8;

}  // namespace

UnreadAnswers::UnreadAnswers(uint64_t limit, uint64_t account_limit)
    : account_limit_(account_limit), share_(std::max(kLeastShareBytes, limit / kSharesOfAll)) {}

UnreadAnswers::Charge::Charge(UnreadAnswers* all, const std::string& user, uint64_t bytes)
    : all_(all), held_{bytes, std::clamp<uint64_t>(bytes, 1, all->share_ / kLeastUnreadAnswers)} {
  const std::lock_guard lock(all_->mutex_);
  account_ = all_->accounts_.try_emplace(user, Account{{}, all_->reads_}).first;
  account_->second.bytes += held_.bytes;
  account_->second.counted += held_.counted;
  all_->bytes_ += held_.counted;
}

UnreadAnswers::Charge::~Charge() {
  const std::lock_guard lock(all_->mutex_);
  all_->bytes_ -= held_.counted;
  account_->second.bytes -= held_.bytes;
  account_->second.read = ++all_->reads_;
  if ((account_->second.counted -= held_.counted) == 0) all_->accounts_.erase(account_);
}

void UnreadAnswers::Charge::OnProgress() {
  const std::lock_guard lock(all_->mutex_);
  account_->second.read = ++all_->reads_;
}

std::optional<uint64_t> UnreadAnswers::ReadWhileFull(const std::string& user) {
  if (bytes_.load(std::memory_order_relaxed) == 0) return std::nullopt;
  const std::lock_guard lock(mutex_);
  const auto account = accounts_.find(user);
  if (account == accounts_.end() || account->second.bytes < account_limit_) return std::nullopt;
  return account->second.read;
}

bool UnreadAnswers::IsOverShare(const std::string& user) {
  const std::lock_guard lock(mutex_);
  const auto account = accounts_.find(user);
  if (account == accounts_.end()) return false;
  return account->second.counted >= share_ || bytes_ >= kSharesOfAll * share_;
}

}  // namespace kalamdb::server
