// The interface through which code that caches records of Family::kMeta learns of changes.
#pragma once

#include <optional>
#include <string_view>

namespace kalamdb::catalog {

// A record that a commit changed. Views are good during the call.
struct MetaRecordChange {
  std::string_view key;
  std::optional<std::string_view> before;  // none: it was not there
  std::optional<std::string_view> after;   // none: it is gone
};

class MetaListener {
 public:
  virtual ~MetaListener() = default;
  // Whether what is stored under `key` may be in its memory. Thread-safe.
  [[nodiscard]] virtual bool Keeps(std::string_view key) const = 0;
  // For records that it keeps: on the commit thread, once the change is durable and before any
  // later command is looked at.
  virtual void OnRecordChanged(const MetaRecordChange& change) = 0;
};

}  // namespace kalamdb::catalog
