#include "cold/flush_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "cold/manifest_writer.h"
#include "jobs/parameters.h"
#include "jobs/reclaim.h"

namespace kalamdb::cold {
namespace {

constexpr std::string_view kFlush = "flush";
constexpr std::string_view kCompact = "compact";
// The pause after a table was altered under a job, and between two runs that give way to others.
constexpr int64_t kPauseMillis = 100;
// The pause before the next check of a file that somebody still reads.
constexpr int64_t kReaderPauseMillis = 1000;
// The pause before the next attempt to flush rows whose storage has failed.
constexpr int64_t kStoragePauseMillis = 60'000;
// For manifests that pause doubles up to this: while a store hangs, each attempt holds up all work
// on files.
constexpr int64_t kLongestManifestPauseMillis = 3'600'000;
// An owner's part with fewer rows is not flushed by time. Otherwise ten thousand users who write
// now and then would produce a hundred thousand tiny files.
constexpr uint64_t kLeastRowsOfOwner = 100;

// `option` and its JSON `value` have no effect. They are part of the shape of system.jobs.
jobs::JobRequest RequestFor(std::string_view type, const catalog::TableInfo& table,
                            std::string_view option, std::string_view value) {
  std::string parameters = jobs::Parameters()
                               .Text("table_id", table.qualified())
                               .Text("table_type", TableKindTitle(table.kind))
                               .Json(option, value)
                               .Number("id", table.id)
                               .Finish();
  return {type, std::move(parameters), fmt::format("{}-{}-{}", type, table.ns, table.name)};
}

// OK when nothing failed.
Status FailureOf(const catalog::TableInfo& table, const Flushed& flushed) {
  if (flushed.failed_parts == 0) return {};
  return {
      flushed.first_failure.code(),
      fmt::format("Flush of {}:{} is not complete: {} parts failed, {} rows were flushed. First "
                  "error: {}",
                  table.ns, table.name, flushed.failed_parts, flushed.rows,
                  flushed.first_failure.message())};
}

}  // namespace

jobs::JobRequest FlushJobs::FlushOf(const catalog::TableInfo& table) {
  return RequestFor(kFlush, table, "flush_threshold", "null");
}

jobs::JobRequest FlushJobs::CompactionOf(const catalog::TableInfo& table) {
  return RequestFor(kCompact, table, "target_file_size_mb", "128");
}

void FlushJobs::Register(jobs::Jobs* jobs, catalog::Catalog* catalog) {
  jobs::JobType flush;
  flush.name = kFlush;
  flush.prefix = "FL";
  flush.run = [this, catalog](jobs::JobContext& context) {
    return Run(catalog, &context,
               [&](const catalog::TablePtr& table) { return Flush(table, &context); });
  };
  jobs->Register(std::move(flush));
  jobs::JobType compact;
  compact.name = kCompact;
  compact.prefix = "CO";
  compact.run = [this, catalog](jobs::JobContext& context) {
    return Run(catalog, &context,
               [&](const catalog::TablePtr& table) { return Compact(table, context.stop); });
  };
  jobs->Register(std::move(compact));
  jobs::RecurringType due;
  due.name = kFlush;
  due.prefix = "FL";
  due.parameters = "{\"flush_policy\":true}";
  due.round_millis = 1000;
  due.run = [this, catalog](jobs::JobContext& context) { return RunDue(catalog, &context); };
  recurring_ = jobs->Register(std::move(due));
}

Status FlushJobs::RenewManifests(const StopToken& stop) {
  KDB_RETURN_IF_ERROR(MarkAllManifestsStale(deps_, stop));
  DueBy(deps_.clock->WallMillis());
  return {};
}

Result<jobs::JobOutcome> FlushJobs::Run(catalog::Catalog* catalog, jobs::JobContext* context,
                                        const Work& work) {
  KDB_ASSIGN_OR_RETURN(const uint64_t id, jobs::NumberParameter(context->parameters, "id"));
  const auto table_id = static_cast<TableId>(id);
  if (!context->files->TryTake()) return jobs::JobOutcome::AwaitFiles();
  Result<catalog::TablePtr> table = catalog->FindTableById(table_id);
  if (table.code() == ErrorCode::kTableNotFound) {
    // TRUNCATE gives a table another id, so the job goes on with the table that has the name now.
    KDB_ASSIGN_OR_RETURN(const std::string name,
                         jobs::TextParameter(context->parameters, "table_id"));
    const size_t dot = name.find('.');
    table = catalog->FindTable(name.substr(0, dot), name.substr(dot + 1));
    if (table.ok() && (*table)->kind == TableKind::kStream)
      return jobs::JobOutcome::Skipped("The table was dropped");
  }
  if (table.code() == ErrorCode::kTableNotFound) {
    return jobs::JobOutcome::Skipped("The table was dropped");
  }
  KDB_RETURN_IF_ERROR(table.status());
  Result<std::string> message = work(*table);
  // It may have left stale manifests, or files that no segment names.
  if (!message.ok()) recurring_->DueBy(deps_.clock->WallMillis() + kReaderPauseMillis);
  // The table was altered meanwhile.
  if (message.code() == ErrorCode::kRetry) return jobs::JobOutcome::Again(kPauseMillis);
  KDB_RETURN_IF_ERROR(message.status());
  return jobs::JobOutcome::Completed(message.Take());
}

Result<std::string> FlushJobs::Flush(const catalog::TablePtr& table, jobs::JobContext* context) {
  KDB_ASSIGN_OR_RETURN(const Flushed flushed, flusher_.Flush(table, {}, context->stop));
  const Status merged = AfterFlush(table, flushed, context);
  KDB_RETURN_IF_ERROR(FailureOf(*table, flushed));
  KDB_RETURN_IF_ERROR(merged);
  // An earlier attempt of this job may have left some.
  KDB_RETURN_IF_ERROR(
      WriteStaleManifests(deps_, storage::TablePrefix(table->id), context->stop).status());
  return fmt::format("Flushed {}:{} successfully ({} rows, {} files)", table->ns, table->name,
                     flushed.rows, flushed.files);
}

Result<std::string> FlushJobs::Compact(const catalog::TablePtr& table, const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const Compacted done, compactor_.Compact(table, 0, stop));
  if (done.before != 0) recurring_->DueBy(deps_.clock->WallMillis());
  KDB_RETURN_IF_ERROR(done.first_failure);
  if (done.before == 0)
    return fmt::format("Compaction completed for {}:{} (nothing to merge)", table->ns, table->name);
  return fmt::format(
      "Compaction completed for {}:{} ({} segments became {}, {} former rows dropped)", table->ns,
      table->name, done.before, done.after, done.dropped_rows);
}

Status FlushJobs::AfterFlush(const catalog::TablePtr& table, const Flushed& flushed,
                             jobs::JobContext* context) {
  if (flushed.files == 0) return {};
  KDB_RETURN_IF_ERROR(
      jobs::ReclaimTableSpace(deps_.store, {{table->id, flushed.moved_bytes}}, *context));
  if (max_segments_ == 0) return {};
  KDB_ASSIGN_OR_RETURN(const Compacted done,
                       compactor_.Compact(table, max_segments_, context->stop));
  if (done.before != 0) recurring_->DueBy(deps_.clock->WallMillis());
  return done.first_failure;
}

Status FlushJobs::FlushDue(const catalog::TablePtr& table, jobs::JobContext* context, Flushed* all,
                           int64_t* next_due_millis) {
  const catalog::TableOptions& options = table->options;
  const int64_t now = deps_.clock->WallMillis();
  const int64_t interval_millis = int64_t{options.flush_interval_seconds} * 1000;
  FlushRule rule;
  rule.rows = options.flush_rows != 0 ? options.flush_rows : UINT64_MAX;
  rule.changed_before_millis = interval_millis != 0 ? now - interval_millis + 1 : 0;
  rule.least_rows = table->owned() ? kLeastRowsOfOwner : 1;
  rule.automatic = true;
  const auto flushed = flusher_.Flush(table, rule, context->stop);
  if (flushed.code() == ErrorCode::kRetry) {
    *next_due_millis = std::min(*next_due_millis, now + kPauseMillis);
    return {};
  }
  KDB_RETURN_IF_ERROR(flushed.status());
  all->rows += flushed->rows;
  all->files += flushed->files;
  *next_due_millis = std::min(*next_due_millis, flushed->paused_until_millis);
  if (interval_millis != 0 && flushed->oldest_left_millis != INT64_MAX) {
    *next_due_millis = std::min(*next_due_millis, flushed->oldest_left_millis + interval_millis);
  }
  Status merged = AfterFlush(table, *flushed, context);
  KDB_RETURN_IF_ERROR(FailureOf(*table, *flushed));
  // The table was altered meanwhile. Its next flush merges.
  return merged.code() == ErrorCode::kRetry ? Status() : merged;
}

void FlushJobs::DueIn(int64_t millis, jobs::RecurringOutcome* outcome) const {
  outcome->next_due_millis = std::min(outcome->next_due_millis, deps_.clock->WallMillis() + millis);
}

void FlushJobs::RetryIn(int64_t millis, const Status& failure,
                        jobs::RecurringOutcome* outcome) const {
  if (outcome->failed.ok()) outcome->failed = failure;
  DueIn(millis, outcome);
}

void FlushJobs::WriteDueManifests(jobs::JobContext* context, jobs::RecurringOutcome* outcome) {
  const int64_t left = manifests_paused_until_ - deps_.clock->MonotonicMicros() / 1000;
  if (left > 0) return DueIn(left, outcome);
  const Result<bool> done =
      WriteStaleManifests(deps_, "", context->stop, [context] { return context->files->wanted(); });
  if (done.ok()) {
    manifest_pause_millis_ = 0;
    if (!*done) DueIn(2 * kPauseMillis, outcome);
    return;
  }
  manifest_pause_millis_ =
      std::clamp(2 * manifest_pause_millis_, kStoragePauseMillis, kLongestManifestPauseMillis);
  manifests_paused_until_ = deps_.clock->MonotonicMicros() / 1000 + manifest_pause_millis_;
  RetryIn(manifest_pause_millis_, done.status(), outcome);
}

Result<jobs::RecurringOutcome> FlushJobs::RunDue(catalog::Catalog* catalog,
                                                 jobs::JobContext* context) {
  if (!context->files->TryTake()) return jobs::RecurringOutcome::AwaitFiles();
  jobs::RecurringOutcome outcome;
  std::vector<TableId> ids;
  KDB_RETURN_IF_ERROR(catalog->ForEachOutline("", [&](const catalog::TableOutline& table) {
    const bool flushes = table.options.flush_rows != 0 || table.options.flush_interval_seconds != 0;
    if (flushes && table.kind != TableKind::kStream) ids.push_back(table.id);
    return true;
  }));
  // Resume after the table at which the last run stopped.
  std::sort(ids.begin(), ids.end());
  std::rotate(ids.begin(), std::upper_bound(ids.begin(), ids.end(), last_due_), ids.end());
  Flushed all;
  for (const TableId id : ids) {
    // Yield between two tables when an explicit flush, an export or a backup is waiting.
    const bool has_worked = all.files != 0 || !outcome.failed.ok();
    if (has_worked && context->files->wanted()) {
      DueIn(2 * kPauseMillis, &outcome);
      break;
    }
    last_due_ = id;
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog->FindTableOrNull(id));
    if (table == nullptr) continue;  // dropped meanwhile
    const Status failed = FlushDue(table, context, &all, &outcome.next_due_millis);
    if (failed.ok()) continue;
    KDB_RETURN_IF_ERROR(context->stop.Check());
    // The other tables may have another storage, and this one may come back.
    RetryIn(kStoragePauseMillis, failed, &outcome);
  }
  if (all.files != 0) {
    outcome.message = fmt::format("Flushed {} rows into {} files", all.rows, all.files);
  }
  KDB_ASSIGN_OR_RETURN(const Collected old_files, collector_.Collect(context->stop));
  if (!old_files.failed.ok()) RetryIn(kStoragePauseMillis, old_files.failed, &outcome);
  WriteDueManifests(context, &outcome);
  if (old_files.left != 0) DueIn(kReaderPauseMillis, &outcome);
  return outcome;
}

}  // namespace kalamdb::cold
