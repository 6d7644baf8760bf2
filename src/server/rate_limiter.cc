// Token buckets and the address guard.
#include "server/rate_limiter.h"

#include <algorithm>

namespace kalamdb::server {

namespace {

constexpr uint32_t kLeastRefusalsOfFlood = 10;
constexpr uint32_t kMaxBanFactor = 6;
constexpr int64_t kFullAgainMillis = 1000;

}  // namespace

void TokenBucket::Refill(uint32_t rate, int64_t now_millis, int64_t period_millis) {
  if (at_millis == 0) {
    tokens = rate;
  } else if (now_millis > at_millis) {
    tokens = std::min<double>(rate, tokens + static_cast<double>(now_millis - at_millis) * rate /
                                                 static_cast<double>(period_millis));
  }
  // Threads read the time before they take the lock, so it may seem to go back.
  at_millis = std::max<int64_t>({at_millis, now_millis, 1});
}

bool TokenBucket::Take(uint32_t rate, int64_t now_millis, int64_t period_millis) {
  Refill(rate, now_millis, period_millis);
  if (tokens < 1.0) return false;
  tokens -= 1.0;
  return true;
}

TokenBucket& KeyedLimiter::BucketOf(std::string_view key, int64_t now_millis) {
  auto it = buckets_.find(key);
  if (it == buckets_.end()) {
    if (buckets_.size() >= sweep_at_) Sweep(now_millis);
    it = buckets_.emplace(std::string(key), TokenBucket{}).first;
  }
  return it->second;
}

bool KeyedLimiter::Allow(std::string_view key, int64_t now_millis) {
  std::lock_guard lock(mutex_);
  return BucketOf(key, now_millis).Take(rate_, now_millis, period_millis_);
}

bool KeyedLimiter::AllowOnCredit(std::string_view key, size_t tokens, int64_t now_millis) {
  std::lock_guard lock(mutex_);
  TokenBucket& bucket = BucketOf(key, now_millis);
  bucket.Refill(rate_, now_millis, period_millis_);
  if (bucket.tokens < -static_cast<double>(rate_)) return false;
  bucket.tokens -= static_cast<double>(tokens);
  return true;
}

void KeyedLimiter::Sweep(int64_t now_millis) {
  std::erase_if(buckets_, [&](const auto& entry) {
    const double periods = 1 + std::max(0.0, -entry.second.tokens) / rate_;  // until it is full
    return static_cast<double>(now_millis - entry.second.at_millis) >=
           periods * static_cast<double>(period_millis_);
  });
  // More keys than this within one period: start afresh rather than grow.
  if (buckets_.size() >= kMaxEntries) buckets_.clear();
  sweep_at_ = std::min(kMaxEntries, std::max<size_t>(64, buckets_.size() * 2));
}

size_t KeyedLimiter::entries() const {
  std::lock_guard lock(mutex_);
  return buckets_.size();
}

void KeyedLimiter::Trim(int64_t now_millis) {
  std::lock_guard lock(mutex_);
  Sweep(now_millis);
  if (buckets_.empty()) decltype(buckets_)().swap(buckets_);
}

AddressGuard::Entry* AddressGuard::Find(const IpAddress& address, int64_t now_millis) {
  const IpAddress network = address.Network();
  auto it = entries_.find(network);
  if (it == entries_.end()) {
    if (entries_.size() >= config_.cache_max_entries) MakeRoom(now_millis);
    it = entries_.emplace(network, Entry{}).first;
  }
  it->second.seen = now_millis;
  return &it->second;
}

void AddressGuard::EraseExpired(int64_t now_millis) {
  const auto ttl = static_cast<int64_t>(config_.cache_ttl_seconds) * 1000;
  std::erase_if(entries_, [&](const auto& e) {
    return e.second.banned_until <= now_millis &&
           (now_millis - e.second.seen >= ttl ||
            (e.second.bans == 0 && now_millis - e.second.seen >= kFullAgainMillis));
  });
}

void AddressGuard::MakeRoom(int64_t now_millis) {
  EraseExpired(now_millis);
  if (entries_.empty() || entries_.size() < config_.cache_max_entries) return;
  // Bans are forgotten last.
  entries_.erase(std::ranges::min_element(entries_, {}, [&](const auto& e) {
    return std::pair(e.second.banned_until > now_millis, e.second.seen);
  }));
}

AddressGuard::Verdict AddressGuard::OnRequest(const IpAddress& address, int64_t now_millis) {
  std::lock_guard lock(mutex_);
  Entry* e = Find(address, now_millis);
  if (e->banned_until > now_millis) return Verdict::kBanned;
  const uint32_t rate = config_.max_requests_per_ip_per_sec;
  if (e->bucket.Take(rate, now_millis)) return Verdict::kAllowed;
  // Only a flood is banned. Clients that wait as they are told still get some refusals: for their
  // requests in flight, and because they share the address.
  if (now_millis - e->counted_since >= kFullAgainMillis) {
    e->counted_since = now_millis;
    e->refusals = 0;
  }
  if (++e->refusals >= std::max(kLeastRefusalsOfFlood, rate)) {
    e->refusals = 0;
    e->bans = std::min(e->bans + 1, kMaxBanFactor);
    e->banned_until =
        now_millis + static_cast<int64_t>(config_.ban_duration_seconds) * 1000 * e->bans;
  }
  return Verdict::kTooManyRequests;
}

int64_t AddressGuard::BanSeconds(const IpAddress& address, int64_t now_millis) {
  std::lock_guard lock(mutex_);
  const auto it = entries_.find(address.Network());
  return it == entries_.end()
             ? 0
             : std::max<int64_t>(0, (it->second.banned_until - now_millis + 999) / 1000);
}

size_t AddressGuard::entries() const {
  std::lock_guard lock(mutex_);
  return entries_.size();
}

void AddressGuard::Trim(int64_t now_millis) {
  std::lock_guard lock(mutex_);
  EraseExpired(now_millis);
  if (entries_.empty()) decltype(entries_)().swap(entries_);
}

bool ConnectionCounts::Limits(const IpAddress& peer) const {
  return config_.enable_connection_protection && config_.max_http_connections_per_ip != 0 &&
         (!peer.loopback() || config_.limit_loopback_connections);
}

bool OpenCounts::Open(const IpAddress& address, size_t limit, uint32_t* current) {
  std::lock_guard lock(mutex_);
  const auto it = counts_.find(address.Network());
  *current = it == counts_.end() ? 0 : it->second;
  if (*current >= limit) return false;
  ++counts_[address.Network()];
  return true;
}

void OpenCounts::Close(const IpAddress& address) {
  std::lock_guard lock(mutex_);
  const auto it = counts_.find(address.Network());
  if (it != counts_.end() && --it->second == 0) counts_.erase(it);
}

}  // namespace kalamdb::server
