// The audit log: rows of system.audit_log.
#pragma once

#include <functional>
#include <string>

#include "base/clock.h"
#include "base/status.h"
#include "base/stop_token.h"
#include "shard/executor.h"

namespace kalamdb::auth {

struct AuditEntry {
  std::string audit_id;  // set by AuditLog
  int64_t millis = 0;    // set by AuditLog
  std::string actor, action, target;
  std::string details, ip_address, subject_user;  // empty: NULL
};

// An entry about what happened to the account `user`.
AuditEntry AccountAuditEntry(std::string action, std::string_view actor, std::string_view user,
                             std::string ip);

class AuditLog {
 public:
  AuditLog(storage::HotStore* store, shard::CommandExecutor* executor, const Clock* clock);
  // Adds the entry to `change`, so that a DDL statement and its audit row are one commit.
  void AddTo(catalog::MetaChange* change, AuditEntry entry);
  // Does not wait; a failure is logged by the caller's `done`.
  void RecordAsync(AuditEntry entry, std::function<void(const Status&)> done);
  // In the order of time.
  Status ForEach(const std::function<bool(const AuditEntry&)>& visit);
  // Removes entries older than `millis` (Unix ms), in commits of at most 1000. Returns how many it
  // removed.
  Result<size_t> RemoveBefore(int64_t millis, const StopToken& stop);

 private:
  storage::HotStore* store_;
  shard::CommandExecutor* executor_;
  const Clock* clock_;
};

}  // namespace kalamdb::auth
