// Requests that a worker runs now: system.running_statements, and what KILL STATEMENT ends.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/status.h"

namespace kalamdb::system {

// The views of running and of slow statements show this much of a text.
inline constexpr size_t kShownSqlBytes = 1000;

struct RunningStatement {
  uint64_t id = 0;
  std::string user, ns, sql;  // the beginning of the text
  int64_t began_micros = 0;   // monotonic
};

// Thread-safe. Outlives what it lists.
class RunningStatements {
 public:
  explicit RunningStatements(const Clock* clock) : clock_(clock) {}

  // Keeps a statement in the list until Leave is called or this object is destroyed.
  class Listed {
   public:
    ~Listed() { Leave(); }
    void Leave();
    Listed(const Listed&) = delete;
    Listed& operator=(const Listed&) = delete;
    // Set once somebody has asked to kill the statement.
    [[nodiscard]] const std::atomic<bool>& killed() const { return killed_; }

   private:
    friend class RunningStatements;
    explicit Listed(RunningStatements* in) : in_(in) {}
    RunningStatements* const in_;
    RunningStatement about_;
    std::atomic<bool> killed_{false};
  };
  std::unique_ptr<Listed> Begin(std::string_view user, std::string_view ns, std::string_view sql);

  // Asks a statement to end. Users may kill their own statements, administrators any.
  Status Kill(std::string_view id, std::string_view asker, bool is_admin);
  [[nodiscard]] std::vector<RunningStatement> List() const;  // the oldest first
  [[nodiscard]] int64_t SecondsOf(const RunningStatement& s) const {
    return (clock_->MonotonicMicros() - s.began_micros) / 1'000'000;
  }

 private:
  const Clock* const clock_;
  mutable std::mutex mutex_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, Listed*> all_;
};

}  // namespace kalamdb::system
