// Holds the messages of one connection to rate_limit.max_messages_per_sec, with a bucket of tokens
// for one second.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace kalamdb::live {

class MessageRate {
 public:
  // Times are those of the monotonic clock.
  MessageRate(double per_second, int64_t now_micros)
      : filled_micros_(now_micros), tokens_(static_cast<float>(per_second)) {}

  // Charges a message; a long one counts as several. False: it is refused.
  bool Admit(size_t bytes, double per_second, int64_t now_micros) {
    tokens_ = std::min(
        per_second, tokens_ + static_cast<double>(now_micros - filled_micros_) * per_second / 1e6);
    filled_micros_ = now_micros;
    const double cost = std::min(per_second, 1 + TokensFor(bytes));
    if (tokens_ < cost) {
      ++refusals_;
      return false;
    }
    if (refusals_ > 0) --refusals_;
    tokens_ -= cost;
    return true;
  }
  // For work that is done already, so the balance may become negative.
  void Charge(size_t bytes) { tokens_ -= TokensFor(bytes); }
  // Whether the client is to be disconnected.
  [[nodiscard]] bool ignored() const { return refusals_ >= kMostRefusals; }

 private:
  // The client is disconnected when its refused messages outnumber its accepted ones by this many.
  static constexpr uint16_t kMostRefusals = 1000;
  // This many bytes count as one message.
  static constexpr size_t kBytesPerToken = 16 << 10;
  static double TokensFor(size_t bytes) { return static_cast<double>(bytes / kBytesPerToken); }

  int64_t filled_micros_;
  float tokens_;
  uint16_t refusals_ = 0;
};

}  // namespace kalamdb::live
