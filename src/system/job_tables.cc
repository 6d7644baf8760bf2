// system.jobs and system.job_nodes. One server does all of a job, so job_nodes has one row for each
// row of jobs.
#include "base/json_text.h"
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

constexpr ColumnSpec kJobs[] = {{"job_id", T, kKey},
                                {"job_type", T},
                                {"status", T},
                                {"leader_status", T, kNullable},
                                {"parameters", J, kNullable},
                                {"message", T, kNullable},
                                {"exception_trace", T, kNullable},
                                {"idempotency_key", T, kNullable},
                                {"queue", T, kNullable},
                                {"priority", I, kNullable},
                                {"retry_count", S},
                                {"max_retries", S},
                                {"memory_used", B, kNullable},
                                {"cpu_used", B, kNullable},
                                {"created_at", Ts},
                                {"updated_at", Ts},
                                {"started_at", Ts, kNullable},
                                {"finished_at", Ts, kNullable},
                                {"node_id", B},
                                {"leader_node_id", B, kNullable}};

Status FillJobs(const ScanContext& context, RowWriter& rows) {
  if (context.sources.jobs == nullptr) return {};
  return context.sources.jobs->ForEach([&](const jobs::JobRecord& job) {
    rows.Text(job.id).Text(job.type).Text(jobs::StatusName(job.status)).Null();
    rows.TextOrNull(job.parameters);
    if (jobs::IsFinished(job.status)) {
      rows.Owned(jobs::ResultText(job));
    } else {
      rows.TextOrNull(job.message);  // of the last failure, if it is tried again
    }
    return rows.TextOrNull(job.trace)
        .TextOrNull(job.idempotency_key)
        .Null()
        .Null()
        .Number(job.retries)
        .Number(job.max_retries)
        .Null()
        .Null()
        .Millis(job.created_millis)
        .Millis(job.updated_millis)
        .MillisOrNull(job.started_millis)
        .MillisOrNull(job.finished_millis)
        .Number(job.node_id)
        .Null()
        .Emit();
  });
}

constexpr ColumnSpec kJobNodes[] = {{"job_id", T, kKey},
                                    {"node_id", B, kKey},
                                    {"status", T},
                                    {"error_message", T, kNullable},
                                    {"created_at", Ts},
                                    {"started_at", Ts, kNullable},
                                    {"finished_at", Ts, kNullable},
                                    {"updated_at", Ts}};

Status FillJobNodes(const ScanContext& context, RowWriter& rows) {
  if (context.sources.jobs == nullptr) return {};
  return context.sources.jobs->ForEach([&](const jobs::JobRecord& job) {
    return rows.Text(job.id)
        .Number(job.node_id)
        .Text(jobs::StatusName(job.status))
        .TextOrNull(job.status == jobs::JobStatus::kFailed ? job.message : std::string_view())
        .Millis(job.created_millis)
        .MillisOrNull(job.started_millis)
        .MillisOrNull(job.finished_millis)
        .Millis(job.updated_millis)
        .Emit();
  });
}

constexpr TableSpec kJobTables[] = {{"system", "jobs", true, kJobs, FillJobs},
                                    {"system", "job_nodes", true, kJobNodes, FillJobNodes}};

}  // namespace

std::span<const TableSpec> JobTables() { return kJobTables; }

}  // namespace kalamdb::system
