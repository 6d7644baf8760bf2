#include "server/live_tickets.h"

#include <iterator>
#include <utility>

#include "base/id_source.h"

namespace kalamdb::server {

namespace {
constexpr size_t kMost = 10'000;
}

std::string LiveTickets::Issue(const std::string& user, std::string token, int64_t now_millis) {
  std::lock_guard lock(mutex_);
  if (held_.size() >= kMost) {
    std::erase_if(held_, [&](const auto& entry) { return entry.second.until_millis < now_millis; });
    for (auto own = by_user_.begin(); own != by_user_.end();) {
      std::erase_if(own->second, [&](const std::string& t) { return !held_.contains(t); });
      own = own->second.empty() ? by_user_.erase(own) : std::next(own);
    }
  }
  if (held_.size() >= kMost) return {};
  std::deque<std::string>& own = by_user_[user];
  if (own.size() >= kMostOfAccount) {
    held_.erase(own.front());
    own.pop_front();
  }
  std::string ticket(RandomHex32());
  own.push_back(ticket);
  held_[ticket] = {user, std::move(token), now_millis + kLifeMillis};
  return ticket;
}

std::string LiveTickets::Redeem(const std::string& ticket, int64_t now_millis) {
  std::lock_guard lock(mutex_);
  const auto found = held_.find(ticket);
  if (found == held_.end()) return {};
  const Held held = std::move(found->second);
  held_.erase(found);
  const auto own = by_user_.find(held.user);
  std::erase(own->second, ticket);
  if (own->second.empty()) by_user_.erase(own);
  return held.until_millis >= now_millis ? held.token : std::string();
}

}  // namespace kalamdb::server
