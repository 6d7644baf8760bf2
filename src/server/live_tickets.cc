#include "server/live_tickets.h"

#include <fmt/format.h>

#include <iterator>
#include <utility>

#include "base/bytes.h"
#include "base/id_source.h"
#include "base/sha256.h"
#include "base/whole_number.h"

namespace kalamdb::server {
namespace {

constexpr size_t kSealBytes = 16;

std::string SealOf(std::string_view text, std::string_view key) {
  const auto digest = HmacSha256(key, fmt::format("live ticket {}", text));
  return HexEncode(AsBytes(digest).substr(0, kSealBytes));
}

}  // namespace

std::string ClusterLiveTicket::Seal(std::string_view cluster_key, int64_t now_seconds) const {
  // The issuer enforces the real life. This one allows for clocks that differ.
  constexpr int64_t kLifeSeconds = LiveTickets::kLifeMillis / 1000 + 60;
  const std::string text = fmt::format("{}.{}.{}.", ticket, node, now_seconds + kLifeSeconds);
  return text + SealOf(text, cluster_key);
}

std::optional<ClusterLiveTicket> ClusterLiveTicket::Open(std::string_view text,
                                                         std::string_view cluster_key,
                                                         int64_t now_seconds) {
  if (text.size() <= 2 * kSealBytes) return std::nullopt;
  std::string_view rest = text.substr(0, text.size() - 2 * kSealBytes);
  if (!SameBytes(text.substr(rest.size()), SealOf(rest, cluster_key))) return std::nullopt;
  const auto next = [&rest] {
    const std::string_view part = rest.substr(0, rest.find('.'));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    return part;
  };
  ClusterLiveTicket opened{std::string(next()), ParseWhole<uint64_t>(next()).value_or(0)};
  if (ParseWhole<int64_t>(next()).value_or(0) < now_seconds) return std::nullopt;
  return opened;
}

void LiveTickets::Trim(int64_t now_millis) {
  const std::lock_guard lock(mutex_);
  KeepNewest(kMostOfAccount, now_millis);
}

void LiveTickets::KeepNewest(size_t keep, int64_t now_millis) {
  std::erase_if(held_, [&](const auto& entry) { return entry.second.until_millis < now_millis; });
  for (auto own = by_user_.begin(); own != by_user_.end();) {
    std::deque<std::string>& tickets = own->second;
    std::erase_if(tickets, [&](const std::string& t) { return !held_.contains(t); });
    for (; tickets.size() > keep; tickets.pop_front()) held_.erase(tickets.front());
    own = tickets.empty() ? by_user_.erase(own) : std::next(own);
  }
}

std::string LiveTickets::Issue(const std::string& user, std::string token, int64_t now_millis) {
  std::lock_guard lock(mutex_);
  if (held_.size() >= kMost && now_millis >= next_trim_millis_) {
    // This walks all tickets on an I/O thread, so it makes room for many.
    constexpr size_t kEnough = kMost - kMost / 10;
    for (size_t keep = kMostOfAccount; held_.size() > kEnough && keep > 0; keep /= 2)
      KeepNewest(keep, now_millis);
    if (held_.size() > kEnough) next_trim_millis_ = now_millis + 1000;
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
