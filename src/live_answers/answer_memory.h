// Counts the memory that the answers of live queries hold, for each account and in all. The lock of
// the AnswerBook guards it.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace kalamdb::live {

class AnswerMemory {
 public:
  enum Use {
    kAnswers,
    // Changes that wait for a run. They get only the room that answers leave, and they never take
    // room from an answer, because the table can be read instead.
    kChanges
  };

  // Points to execution.memory_limit, which outlives it.
  explicit AnswerMemory(const uint64_t* limit) : limit_(*limit) {}

  [[nodiscard]] bool PoolHasRoom(Use use, size_t more) const {
    return all_.Counted(use) + more <= limit_ / kShareOfPool;
  }
  [[nodiscard]] bool AccountHasRoom(Use use, const std::string& account, size_t more) const {
    const auto held = accounts_.find(account);
    const size_t before = held == accounts_.end() ? 0 : held->second.Counted(use);
    return before + more <= limit_ / kShareOfPool / kShareOfAccount;
  }

  void Add(Use use, const std::string& account, size_t bytes) {
    if (bytes == 0) return;
    accounts_[account].bytes[use] += bytes;
    all_.bytes[use] += bytes;
  }
  void Remove(Use use, const std::string& account, size_t bytes) {
    if (bytes == 0) return;
    const auto held = accounts_.find(account);
    held->second.bytes[use] -= bytes;
    all_.bytes[use] -= bytes;
    if (held->second.Counted(kChanges) == 0) accounts_.erase(held);
  }
  [[nodiscard]] size_t total() const { return all_.Counted(kChanges); }

 private:
  // All answers may hold half as much as statements, and those of one account a quarter of that.
  static constexpr uint64_t kShareOfPool = 2, kShareOfAccount = 4;

  struct Held {
    size_t bytes[2] = {0, 0};  // by Use
    // What counts against a request for that use.
    [[nodiscard]] size_t Counted(Use use) const {
      return bytes[kAnswers] + (use == kChanges ? bytes[kChanges] : 0);
    }
  };

  const uint64_t& limit_;
  Held all_;
  std::map<std::string, Held> accounts_;
};

}  // namespace kalamdb::live
