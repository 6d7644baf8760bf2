// Remembers the parts of tables whose rows were too large for the memory of queries. Writing such a
// part costs much and will probably fail again, so automatic work leaves it alone for a pause that
// doubles with each failure. A restart forgets all of them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::cold {

// `scope` is a storage::OwnerPrefix. Times are Unix milliseconds.
class OversizedParts {
 public:
  // When the pause of this part ends; 0: it has none.
  [[nodiscard]] int64_t PausedUntil(std::string_view scope) const {
    const auto part = parts_.find(scope);
    return part == parts_.end() ? 0 : part->second.until;
  }

  // Call it after each attempt to write the part.
  void Record(std::string_view scope, const Status& outcome, int64_t now) {
    if (outcome.ok()) parts_.erase(std::string(scope));
    if (outcome.code() != ErrorCode::kLimit) return;
    if (parts_.size() >= kMostParts) {
      std::erase_if(parts_, [&](const auto& part) { return part.second.until <= now; });
      if (parts_.size() >= kMostParts) return;
    }
    Pause& pause = parts_[std::string(scope)];
    pause.millis = std::clamp(2 * pause.millis, kFirstPauseMillis, kLongestPauseMillis);
    pause.until = now + pause.millis;
  }

 private:
  static constexpr int64_t kFirstPauseMillis = 60'000, kLongestPauseMillis = 6 * 3'600'000;
  static constexpr size_t kMostParts = 4096;
  struct Pause {
    int64_t millis = 0, until = 0;
  };

  std::map<std::string, Pause, std::less<>> parts_;
};

}  // namespace kalamdb::cold
