// A job as it is stored and as system.jobs shows it.
//
//   JobRecord   the key holds its id (catalog/meta_keys.h)
//     byte version 1 | byte status | varints retries, most retries, node
//     | varints created, updated, started, finished, ms; 0: not yet
//     | texts type, parameters, idempotency key, progress, message, trace: varint length and bytes
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::jobs {

enum class JobStatus : uint8_t {
  kQueued = 1,
  kRunning = 2,   // also between two runs of a job that has more to do
  kRetrying = 3,  // failed, and will be tried again
  kCompleted = 4,
  kFailed = 5,
  kCancelled = 6,
  kSkipped = 7,  // there was nothing to do
};
std::string_view StatusName(JobStatus status);   // "queued"
std::string_view StatusTitle(JobStatus status);  // "Queued", as in messages
inline bool IsFinished(JobStatus status) { return status >= JobStatus::kCompleted; }

struct JobRecord {
  std::string id;  // "CL-0193d5f2a7c1": prefix of the type and 12 hex digits, which rise with time
  std::string type;
  JobStatus status = JobStatus::kQueued;
  std::string parameters;       // JSON object
  std::string idempotency_key;  // empty: none
  std::string progress;         // what the handler left for its next run
  std::string message;          // result or error
  std::string trace;            // more about the error
  uint32_t retries = 0, max_retries = 0;
  int64_t node_id = 1;
  // Unix milliseconds.
  int64_t created_millis = 0, updated_millis = 0, started_millis = 0, finished_millis = 0;
};

// The outcome of the job, as clients read it: results are JSON, errors plain text.
std::string ResultText(const JobRecord& job);

std::string EncodeJob(const JobRecord& job);
Result<JobRecord> DecodeJob(std::string_view id, std::string_view record);
// The status alone; kFailed when the record is damaged.
JobStatus StatusOf(std::string_view record);

}  // namespace kalamdb::jobs
