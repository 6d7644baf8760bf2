// See work_meter.h.
#include "base/work_meter.h"

#include <algorithm>

namespace kalamdb {

void WorkMeter::SetNextLook() {
  const uint64_t next = spent_ > UINT64_MAX - kUnitsPerCheck ? UINT64_MAX : spent_ + kUnitsPerCheck;
  next_check_ = std::min(next, budget_);
}

bool WorkMeter::CheckLimits() {
  if (!status_.ok()) return false;
  if (spent_ >= budget_ && bounded()) {
    status_ = Status(beyond_, std::string(message_));
  } else if (stop_ != nullptr) {
    status_ = stop_->Check();
  }
  if (!status_.ok()) {
    next_check_ = 0;  // it stays ended
    return false;
  }
  SetNextLook();
  return true;
}

}  // namespace kalamdb
