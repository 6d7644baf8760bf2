// Counts the complete answers that wait for their clients, by account. Such an answer no longer
// holds a thread or a statement's memory, so nothing else bounds how many there are. It cannot be
// refused any more, either: instead the account gets no further answers until it has read some.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/ids.h"

namespace kalamdb::server {

// Thread-safe. It outlives its charges.
class UnreadAnswers {
  struct Held {
    uint64_t bytes = 0;
    uint64_t counted = 0;  // towards the share, where a long answer counts less
  };
  struct Account : Held {
    uint64_t read = 0;  // `reads_` when it last read
  };
  using Accounts = std::map<std::string, Account, std::less<>>;

 public:
  static constexpr const char* kRefusal =
      "This account has too many unread answers; read them first";

  // The destructor gives the bytes back.
  class Charge {
   public:
    Charge(UnreadAnswers* all, const std::string& user, uint64_t bytes);
    ~Charge();
    // The client has read a part.
    void OnProgress();
    Charge(const Charge&) = delete;
    Charge& operator=(const Charge&) = delete;

   private:
    UnreadAnswers* const all_;
    const Held held_;
    Accounts::iterator account_;
  };

  // `limit`: bytes of all accounts together. One account gets a quarter.
  UnreadAnswers(uint64_t limit, uint64_t account_limit);

  // Whether the account has to read before it asks again. Trusted roles never have to.
  [[nodiscard]] bool HoldsTooMuch(const std::string& user, Role role) {
    return bytes_.load(std::memory_order_relaxed) >= share_ && !IsTrusted(role) &&
           IsOverShare(user);
  }
  // Nothing if the account, in whatever role, holds less than `account_limit`. Otherwise a number
  // that changes whenever it has read something.
  [[nodiscard]] std::optional<uint64_t> ReadWhileFull(const std::string& user);

 private:
  bool IsOverShare(const std::string& user);

  const uint64_t account_limit_, share_;
  std::atomic<uint64_t> bytes_{0};
  std::mutex mutex_;
  uint64_t reads_ = 0;  // under mutex_
  Accounts accounts_;   // under mutex_; only those with a charge
};

}  // namespace kalamdb::server
