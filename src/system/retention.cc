#include "system/retention.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "jobs/parameters.h"
#include "system/dba_stats.h"

namespace kalamdb::system {

namespace {

constexpr int64_t kDayMillis = 86'400'000;
// Entries that expire close together are removed in one run, because each run wakes an idle server.
constexpr int64_t kPauseMillis = 3'600'000;
constexpr uint64_t kJobDays = 30;
constexpr size_t kMaxFinishedJobs = 10'000, kJobsBetweenRemovals = 500;

struct Expired {
  size_t removed = 0;
  int64_t oldest_millis = 0;  // of what stays; 0: nothing does
};
// Removes what is older than `before_millis`.
using Remove = std::function<Result<Expired>(int64_t before_millis, const StopToken& stop)>;

// `what`: "entries of system.audit_log".
jobs::RecurringType Retention(const Clock* clock, uint64_t days, std::string what, Remove remove) {
  jobs::RecurringType type;
  type.run = [=](jobs::JobContext& context) -> Result<jobs::RecurringOutcome> {
    const int64_t keep = static_cast<int64_t>(days) * kDayMillis;
    const int64_t now = clock->WallMillis();
    KDB_ASSIGN_OR_RETURN(const Expired expired, remove(now - keep, context.stop));
    jobs::RecurringOutcome outcome;
    if (expired.removed > 0) {
      outcome.message = fmt::format("Removed {} {} after {} days", expired.removed, what, days);
    }
    const int64_t oldest = expired.oldest_millis == 0 ? now : expired.oldest_millis;
    outcome.next_due_millis = std::max(oldest + keep + 1, now + kPauseMillis);
    return outcome;
  };
  return type;
}

void RegisterTable(jobs::Jobs* jobs, const Clock* clock, std::string_view table, uint64_t days,
                   Remove remove) {
  if (days == 0) return;
  jobs::RecurringType type =
      Retention(clock, days, fmt::format("rows of {}", table), std::move(remove));
  type.name = "retention";
  type.prefix = "RT";
  type.parameters =
      jobs::Parameters().Text("table_id", table).Number("retention_hours", days * 24).Finish();
  jobs->Register(std::move(type));
}

}  // namespace

void RegisterRetention(const SystemSources& sources, shard::CommandExecutor* executor,
                       jobs::Jobs* jobs) {
  const RetentionSection& days = sources.config->retention;
  RegisterTable(jobs, sources.clock, "system.audit_log", days.audit_log_retention_days,
                [audit = sources.audit](int64_t before, const StopToken& stop) -> Result<Expired> {
                  Expired expired;
                  KDB_ASSIGN_OR_RETURN(expired.removed, audit->RemoveBefore(before, stop));
                  KDB_RETURN_IF_ERROR(audit->ForEach([&](const auth::AuditEntry& oldest) {
                    expired.oldest_millis = oldest.millis;
                    return false;
                  }));
                  return expired;
                });
  RegisterTable(jobs, sources.clock, "dba.stats", days.dba_stats_retention_days,
                [&sources, executor](int64_t before, const StopToken& stop) -> Result<Expired> {
                  Expired expired;
                  KDB_ASSIGN_OR_RETURN(expired.removed,
                                       PruneStats(sources, executor, before, stop));
                  KDB_ASSIGN_OR_RETURN(expired.oldest_millis, OldestStats(sources));
                  return expired;
                });
  jobs::RecurringType finished =
      Retention(sources.clock, kJobDays, "finished jobs",
                [book = jobs::JobBook(sources.store, executor)](
                    int64_t before, const StopToken&) mutable -> Result<Expired> {
                  KDB_ASSIGN_OR_RETURN(const jobs::JobBook::Removed removed,
                                       book.RemoveFinished(before, kMaxFinishedJobs));
                  return Expired{removed.jobs, removed.oldest_millis};
                });
  finished.name = "job_cleanup";
  finished.prefix = "JC";
  finished.every_jobs = kJobsBetweenRemovals;
  finished.parameters = jobs::Parameters().Number("retention_days", kJobDays).Finish();
  jobs->Register(std::move(finished));
}

}  // namespace kalamdb::system
