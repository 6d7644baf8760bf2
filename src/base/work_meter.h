// What evaluating expressions may cost, and what it has cost so far.
//
// The unit is one byte that a function reads or makes, or one row or node that is visited: about a
// nanosecond. A function calls Spend before it begins, and again while it runs if its work grows
// faster than its input. So one rule bounds the work of every thread that others wait for.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb {

// For one thread; made for each run of a statement, or each row where others wait between rows.
class WorkMeter {
 public:
  // Work past `budget` fails with `beyond` and `message`, which must outlive the meter. `stop` may
  // be null; the meter checks it after about every millisecond of work.
  WorkMeter(const StopToken* stop, uint64_t budget, ErrorCode beyond, std::string_view message = {})
      : stop_(stop), budget_(budget), message_(message), beyond_(beyond) {
    SetNextLook();
  }
  // No budget: only `stop` ends the work.
  explicit WorkMeter(const StopToken* stop) : WorkMeter(stop, kUnbounded, ErrorCode::kOk) {}

  // False when the work has to end; status() then says why.
  [[nodiscard]] bool Spend(uint64_t units) {
    spent_ = spent_ + units < spent_ ? UINT64_MAX : spent_ + units;
    return spent_ < next_check_ || CheckLimits();
  }
  // Call it before waiting for the disk. A meter with a budget forbids that: the work ends as if
  // the budget were used up, and the call returns false.
  [[nodiscard]] bool MayWait() { return !bounded() || Spend(kUnbounded); }
  // Counts memory that was compiled for the statement and lives as long as its plan. Returns false
  // if the total exceeds kMaxCompiled.
  [[nodiscard]] bool Keep(uint64_t bytes) {
    compiled_ += bytes;
    if (compiled_ <= kMaxCompiled) return true;
    if (status_.ok()) {
      status_ = Status(ErrorCode::kLimit, "the regular expressions take too much memory");
      next_check_ = 0;
    }
    return false;
  }
  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] const StopToken* stop() const { return stop_; }
  [[nodiscard]] uint64_t spent() const { return spent_; }
  // Whether there is a budget: others wait for this thread.
  [[nodiscard]] bool bounded() const { return budget_ != kUnbounded; }

  static constexpr uint64_t kUnitsPerCheck = 1 << 20;
  static constexpr uint64_t kMaxCompiled = 4 << 20;  // bytes

 private:
  static constexpr uint64_t kUnbounded = UINT64_MAX;

  bool CheckLimits();
  void SetNextLook();

  const StopToken* stop_;
  uint64_t budget_;
  std::string_view message_;
  uint64_t spent_ = 0;
  uint64_t compiled_ = 0;
  uint64_t next_check_ = 0;
  ErrorCode beyond_;
  Status status_;
};

}  // namespace kalamdb
