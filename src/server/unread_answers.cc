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

UnreadAnswers::UnreadAnswers(uint64_t limit)
    : share_(std::max(kLeastShareBytes, limit / kSharesOfAll)) {}

UnreadAnswers::Charge::Charge(UnreadAnswers* all, const std::string& user, uint64_t bytes)
    : all_(all), bytes_(std::clamp<uint64_t>(bytes, 1, all->share_ / kLeastUnreadAnswers)) {
  const std::lock_guard lock(all_->mutex_);
  account_ = all_->accounts_.try_emplace(user).first;
  account_->second += bytes_;
  all_->bytes_ += bytes_;
}

UnreadAnswers::Charge::~Charge() {
  const std::lock_guard lock(all_->mutex_);
  all_->bytes_ -= bytes_;
  if ((account_->second -= bytes_) == 0) all_->accounts_.erase(account_);
}

bool UnreadAnswers::IsOverShare(const std::string& user) {
  const std::lock_guard lock(mutex_);
  const auto account = accounts_.find(user);
  if (account == accounts_.end()) return false;
  return account->second >= share_ || bytes_ >= kSharesOfAll * share_;
}

}  // namespace kalamdb::server
