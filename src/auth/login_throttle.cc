#include "auth/login_throttle.h"

#include <algorithm>
#include <cmath>

namespace kalamdb::auth {

namespace {

// Of one account. Together at most 20 wrong passwords in any minute, from all addresses that are
// new to the account and one that is not.
constexpr double kMostOfAccount = 8;
constexpr double kAccountPerMinute = 2;
// An address that is new to the account gets less than all new ones together: others have a chance.
constexpr double kMostOfNewAddress = 6;
constexpr double kNewAddressPerMinute = 0.5;

constexpr int64_t kMinuteMicros = 60'000'000;
// Every allowance refills within this time, and a full one can be dropped.
constexpr int64_t kFullAgainMicros = 15 * kMinuteMicros;
constexpr size_t kMaxAllowances = 65536;

std::string Key(char kind, std::string_view a, std::string_view b = {}) {
  std::string key(1, kind);
  key.append(a);
  key.push_back('\0');
  key.append(b);
  return key;
}

}  // namespace

std::vector<LoginThrottle::Limit> LoginThrottle::LimitsOf(const Attempt& attempt) const {
  if (attempt.known) {
    return {{Key('k', attempt.account, attempt.network), kMostOfAccount, kAccountPerMinute}};
  }
  return {{Key('a', attempt.account), kMostOfAccount, kAccountPerMinute},
          {Key('n', attempt.account, attempt.network), kMostOfNewAddress, kNewAddressPerMinute},
          {Key('i', attempt.network), address_per_minute_, address_per_minute_}};
}

double LoginThrottle::Allowance::TokensAt(int64_t now_micros) const {
  const double minutes = static_cast<double>(now_micros - at_micros) / kMinuteMicros;
  return std::min(double{most} - in_use, tokens + minutes * per_minute);
}

int LoginThrottle::Refill(const Limit& limit, Allowance** allowance) {
  const int64_t now = clock_->MonotonicMicros();
  auto it = allowances_.find(limit.key);
  if (it == allowances_.end()) {
    it = allowances_
             .emplace(limit.key, Allowance{limit.most, now, 0, static_cast<float>(limit.most),
                                           static_cast<float>(limit.per_minute)})
             .first;
  }
  Allowance& a = it->second;
  a.tokens = a.TokensAt(now);
  a.at_micros = now;
  *allowance = &a;
  // Many tiny refills can leave a rounding error just below a whole token.
  const double seconds = (1 - a.tokens) * 60 / limit.per_minute - 1e-3;
  return seconds <= 0 ? 0 : static_cast<int>(std::ceil(seconds));
}

int LoginThrottle::SecondsToWait(const Attempt& attempt) {
  const std::lock_guard lock(mutex_);
  int seconds = 0;
  for (const Limit& limit : LimitsOf(attempt)) {
    if (!allowances_.contains(limit.key)) continue;
    Allowance* allowance = nullptr;
    const int wait = Refill(limit, &allowance);
    if (allowance->in_use == 0) seconds = std::max(seconds, wait);
  }
  return seconds;
}

std::optional<LoginThrottle::Turn> LoginThrottle::Begin(const Attempt& attempt) {
  const std::vector<Limit> limits = LimitsOf(attempt);
  std::vector<std::string> keys;
  for (const Limit& limit : limits) keys.push_back(limit.key);
  std::unique_lock lock(mutex_);
  if (allowances_.size() >= sweep_at_) Sweep();
  std::vector<Allowance*> taken;
  while (true) {
    taken.clear();
    bool empty = false;
    bool may_come_back = true;
    for (const Limit& limit : limits) {
      Allowance* allowance = nullptr;
      if (Refill(limit, &allowance) != 0) {
        empty = true;
        may_come_back = may_come_back && allowance->in_use > 0;
      }
      taken.push_back(allowance);
    }
    if (!empty) break;
    if (!may_come_back) return std::nullopt;
    ended_.wait(lock);
  }
  for (Allowance* allowance : taken) {
    allowance->tokens -= 1;
    ++allowance->in_use;
  }
  return Turn(this, std::move(keys));
}

void LoginThrottle::Turn::End(bool right) {
  LoginThrottle* throttle = std::exchange(throttle_, nullptr);
  if (throttle == nullptr) return;
  {
    const std::lock_guard lock(throttle->mutex_);
    for (const std::string& key : keys_) {
      const auto it = throttle->allowances_.find(key);
      if (it == throttle->allowances_.end()) continue;
      --it->second.in_use;
      if (right) it->second.tokens += 1;
    }
  }
  throttle->ended_.notify_all();
}

void LoginThrottle::Sweep() {
  const int64_t now = clock_->MonotonicMicros();
  std::erase_if(allowances_, [&](const auto& entry) {
    return entry.second.in_use == 0 && now - entry.second.at_micros >= kFullAgainMicros;
  });
  if (allowances_.size() >= kMaxAllowances) ForgetFullest(now);
  sweep_at_ = std::min(kMaxAllowances, std::max<size_t>(256, allowances_.size() * 2));
}

// An evicted allowance starts full again, so the fullest are evicted: a flood of invented names
// must not buy new guesses at an account. Evicting a quarter makes room for many attempts.
void LoginThrottle::ForgetFullest(int64_t now_micros) {
  std::vector<std::pair<double, decltype(allowances_)::iterator>> by_fill;
  by_fill.reserve(allowances_.size());
  for (auto it = allowances_.begin(); it != allowances_.end(); ++it) {
    const Allowance& a = it->second;
    if (a.in_use == 0) by_fill.emplace_back(a.TokensAt(now_micros) / a.most, it);
  }
  const auto kept = by_fill.begin() + static_cast<ptrdiff_t>(by_fill.size() / 4);
  std::nth_element(by_fill.begin(), kept, by_fill.end(),
                   [](const auto& a, const auto& b) { return a.first > b.first; });
  for (auto it = by_fill.begin(); it != kept; ++it) allowances_.erase(it->second);
}

void LoginThrottle::Trim() {
  const std::lock_guard lock(mutex_);
  Sweep();
  if (allowances_.empty()) decltype(allowances_)().swap(allowances_);
}

}  // namespace kalamdb::auth
