// Counts the complete answers that wait for their clients, by account. Such an answer no longer
// holds a thread or a statement's memory, so nothing else bounds how many there are. It cannot be
// refused any more, either: instead the account gets no further answers until it has read some.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/ids.h"

namespace kalamdb::server {

// Thread-safe. It outlives its charges.
class UnreadAnswers {
  using Accounts = std::map<std::string, uint64_t, std::less<>>;

 public:
  // The destructor gives the bytes back.
  class Charge {
   public:
    Charge(UnreadAnswers* all, const std::string& user, uint64_t bytes);
    ~Charge();
    Charge(const Charge&) = delete;
    Charge& operator=(const Charge&) = delete;

   private:
    UnreadAnswers* const all_;
    const uint64_t bytes_;
    Accounts::iterator account_;
  };

  // `limit`: bytes of all accounts together. One account gets a quarter.
  explicit UnreadAnswers(uint64_t limit);

  // Whether the account has to read before it asks again. Trusted roles never have to.
  [[nodiscard]] bool HoldsTooMuch(const std::string& user, Role role) {
    return bytes_.load(std::memory_order_relaxed) >= share_ && !IsTrusted(role) &&
           IsOverShare(user);
  }

 private:
  bool IsOverShare(const std::string& user);

  const uint64_t share_;
  std::atomic<uint64_t> bytes_{0};
  std::mutex mutex_;
  Accounts accounts_;  // under mutex_; only those with a charge
};

}  // namespace kalamdb::server
